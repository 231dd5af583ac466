/**
 * `groves.mjs SETTINGS`, as the first process of its own namespaces: sets up a star behind NATs and groves where all reach
 * all, measures them at the same time, and prints the figures as JSON. All that it started ends with it.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { mean, median } from '../lib/statistics.mjs';
import { sleep, until } from '../lib/time.mjs';
import { FieldNode } from './field-node.mjs';
import { openInternet } from './internet.mjs';

const manual = new URL('../../docs/operating/nat.md', import.meta.url);
const hubAddress = '203.0.113.7';
const listening = ['seedlingd', '--listen', '[::]:7891'];
const dayMs = 86_400_000;
const waitMsMax = 180_000;
const crowdWaitMsMax = 600_000;
const paramCharacters = 2_000;

const settings = JSON.parse(process.argv[2]);
const log = (text) => process.stderr.write(`field: ${text}\n`);
const failures = [];
const machine = await openInternet(settings.delayMs);
const figures = await measure();
process.stdout.write(JSON.stringify({ ...figures, failures }), () => process.exit(0));

async function measure() {
  const { meshSizes, settleMs, windowMs, busyMs } = settings;
  log('setting up the star by the manual');
  const star = await setUpStar();
  const meshes = [];
  for (const size of meshSizes) meshes.push(await setUpMesh(size));
  log(`all nodes are members: measuring for ${(settleMs + windowMs) / 1_000} s`);
  await sleep(settleMs);

  const fromMs = Date.now();
  const [changeMs] = await Promise.all([attempt('changes', () => timeChanges(star)), sleep(busyMs)]);
  const idleRate = countBytes([
    ...star.sites,
    ...meshes.flatMap(({ members, metered }) => [...members, metered]),
  ]);
  const crowd = attempt('many links', crowdAtHub);
  await sleep(fromMs + windowMs - Date.now());
  const toMs = Date.now();
  const sitesOf = (kind) => idleRate(star.sites.filter((site) => site.kind === kind));
  const idle = {
    quic: sitesOf('quic'),
    tcp: sitesOf('tcp'),
    meteredBehindNat: sitesOf('metered'),
    meteredInMesh: idleRate(meshes.map(({ metered }) => metered)),
    meshes: meshes.map(({ members }) => idleRate(members)),
  };
  const unlinkedMs = mean([star.office, ...star.sites].map((node) => node.unlinkedMs(fromMs, toMs)));
  const hubMebibytes = await crowd;

  log('killing the hub, and catching up over a slow line');
  const [relinkSeconds, catchUp] = await Promise.all([
    attempt('restart of the hub', () => restartHub(star)),
    attempt('catching up', () => catchUpSlowly(meshes[0])),
  ]);
  const unlinkedPercent = (100 * unlinkedMs) / (toMs - fromMs);
  return {
    setUpSeconds: star.setUpSeconds,
    unlinkedPercent,
    changeMs,
    idle,
    relinkSeconds,
    catchUp,
    hubMebibytes,
  };
}

/** A row that fails is reported, and does not cost the others. */
async function attempt(what, work) {
  try {
    return await work();
  } catch (error) {
    failures.push(`${what}: ${error.message}`);
    return null;
  }
}

/** Runs the manual's lines `MACHINE$ COMMAND` as they stand, with what earlier commands printed in place of the capitals. */
async function setUpStar() {
  const behindNat = (index) =>
    new FieldNode(machine({ nat: { hasRandomPorts: index % 2 === 1 }, isFar: true }));
  const sites = Array.from({ length: settings.starSize - 2 }, (_, index) => {
    const isTcp = index % 4 >= 2;
    const isMetered = index % 10 === 4;
    const flags = [...(isTcp ? ['--no-quic'] : []), ...(isMetered ? ['--metered'] : [])];
    return Object.assign(behindNat(index), { flags, kind: isMetered ? 'metered' : isTcp ? 'tcp' : 'quic' });
  });
  const [office, hub] = [behindNat(0), new FieldNode(machine({ address: hubAddress, isFar: true }))];
  const machines = { office: [office], hub: [hub], site: sites };
  const patterns = { HUB_FINGERPRINT: /\b[0-9a-f]{64}\b/, INVITE: /grove1:\S+/, TOKEN: /grovetoken1:\S+/ };
  const [, block] = /```\n(hub\$ [^`]*)```/.exec(readFileSync(manual, 'utf8'));
  const startMs = Date.now();
  let printed = '';
  for (const [, where, line] of block.matchAll(/^(\w+)\$ (.*)$/gm)) {
    const words = line.split(' ').map((word) => patterns[word]?.exec(printed)[0] ?? word.replaceAll("'", ''));
    for (const node of machines[where]) {
      if (words[0] === 'seedlingd') await node.start([...words, ...(node.flags ?? [])]);
      else printed = await node.run(...words);
    }
  }
  await untilJoined(sites);
  return { office, hub, sites, setUpSeconds: (Date.now() - startMs) / 1_000 };
}

/** Public machines, the last of them metered. */
async function setUpMesh(size) {
  const [leader, ...others] = Array.from({ length: size }, () => new FieldNode(machine()));
  const token = await found(leader, size);
  for (const [index, node] of others.entries()) {
    const flags = [
      ...(index % 2 === 1 ? ['--no-quic'] : []),
      ...(node === others.at(-1) ? ['--metered'] : []),
    ];
    await node.start([...listening, '--join', token, ...flags]);
  }
  await untilJoined(others);
  return { leader, members: others.slice(0, -1), metered: others.at(-1) };
}

/** Resolves with a token. */
async function found(leader, uses) {
  await leader.start(listening);
  await leader.run('seedling-ctl', 'grove', 'init');
  return JSON.parse(
    await leader.run('seedling-ctl', '--json', 'grove', 'token', 'create', '--uses', `${uses}`),
  ).token;
}

async function untilJoined(nodes) {
  const outside = () => nodes.filter(({ applied }) => applied.size === 0);
  await until(() => outside().length === 0, { limitMs: waitMsMax, what: 'all have joined' }).catch(
    (cause) => {
      throw new Error(`${outside().length} nodes did not join: ${outside()[0]?.complaint}`, { cause });
    },
  );
}

async function timeChanges({ office, hub, sites }) {
  const members = [hub, ...sites];
  const changes = JSON.parse(await office.run('publish', `${settings.changes}`, '1000', '16'));
  const { seq: last } = changes.at(-1);
  const what = 'all have the last change';
  await until(() => members.every(({ applied }) => applied.has(last)), { limitMs: waitMsMax, what });
  // A member that skipped a version has its change with the next one.
  const arrivalMs = ({ applied }, seq) => [...applied].find(([held]) => held >= seq)[1];
  return median(
    changes.map(({ seq, atMs }) => Math.max(...members.map((node) => arrivalMs(node, seq))) - atMs),
  );
}

/** Returns a function that gives the mean megabytes a day of some of the nodes, from now until its call. */
function countBytes(nodes) {
  const read = ({ machine: { bytes } }) => {
    const { received, sent } = bytes();
    return { total: received + sent, atMs: Date.now() };
  };
  const before = new Map(nodes.map((node) => [node, read(node)]));
  const rate = (node) => {
    const [from, to] = [before.get(node), read(node)];
    return ((to.total - from.total) * dayMs) / (to.atMs - from.atMs) / 1e6;
  };
  return (some) => mean(some.map(rate));
}

async function restartHub({ office, hub, sites }) {
  await hub.stop('SIGKILL');
  const startMs = Date.now();
  await hub.start();
  const members = [office, ...sites];
  const isBack = ({ links, lastLinkedMs }) => links > 0 && lastLinkedMs > startMs;
  await until(() => members.every(isBack), { limitMs: waitMsMax, what: 'all are linked again' });
  return (Date.now() - startMs) / 1_000;
}

async function catchUpSlowly({ leader, members: [member] }) {
  const { kilobytes, kbits, afterMs } = settings.catchUp;
  await member.stop('SIGTERM');
  const count = Math.floor((kilobytes * 1_000) / (paramCharacters + 50));
  const { seq } = JSON.parse(await leader.run('publish', `${count}`, '0', `${paramCharacters}`)).at(-1);
  const { room } = JSON.parse(await leader.run('seedling-ctl', '--json', 'grove', 'status'));
  member.machine.slowDown(kbits);
  const before = member.machine.bytes().received;
  const startMs = Date.now();
  await member.start();
  await until(() => member.applied.has(seq), { limitMs: waitMsMax, what: 'the member has caught up' });
  // Further copies may still be on their way.
  await sleep(afterMs);
  const copies = (member.machine.bytes().received - before) / (room.bytes_max - room.bytes_left);
  return { copies, peers: member.links, seconds: (member.applied.get(seq) - startMs) / 1_000 };
}

/** The members run at a low priority, so that the other groves keep their times. */
async function crowdAtHub() {
  const { crowdSize } = settings;
  const hub = new FieldNode(machine());
  const token = await found(hub, crowdSize);
  const site = machine({ nat: { hasRandomPorts: true } });
  site.cutLoopback();
  const program = [process.execPath, fileURLToPath(new URL('crowd.mjs', import.meta.url))];
  const halves = [Math.floor(crowdSize / 2), Math.ceil(crowdSize / 2)].map((count) =>
    spawn('nice', [...site.enter, ...program, `${count}`, token], { stdio: ['ignore', 'ignore', 'inherit'] }),
  );
  try {
    await until(() => hub.links >= crowdSize, { limitMs: crowdWaitMsMax, what: 'the hub has all links' });
    await hub.run('publish', '5', '1000', `${paramCharacters}`);
    return Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${hub.pid}/status`, 'utf8'))[1]) / 1_024;
  } finally {
    for (const half of halves) half.kill('SIGKILL');
    await hub.stop('SIGKILL');
  }
}
