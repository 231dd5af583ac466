/**
 * The star of the manual: one hub, and every other node behind a NAT of its own. Further sites run the last
 * release.
 */
import { readFileSync } from 'node:fs';
import { mean, median } from '../lib/statistics.mjs';
import { sleep, until } from '../lib/time.mjs';
import { FieldNode } from './field-node.mjs';
import { countBytes, listening, untilJoined, waitMsMax } from './groves.mjs';

const manual = new URL('../../docs/operating/network.md', import.meta.url);
const hubAddress = '203.0.113.7';
const patterns = { HUB_FINGERPRINT: /\b[0-9a-f]{64}\b/, INVITE: /grove1:\S+/, TOKEN: /grovetoken1:\S+/ };

export async function measureStar(machine, { starSize, releasedSites, windowMs, busyMs, changes }) {
  const behindNat = (index) => machine({ nat: { hasRandomPorts: index % 2 === 1 }, isFar: true });
  const office = new FieldNode(behindNat(0));
  const hub = new FieldNode(machine({ address: hubAddress, isFar: true }));
  const sites = Array.from({ length: starSize - 2 }, (_, index) => siteOf(behindNat(index), index));
  const startMs = Date.now();
  await followManual({ office: [office], hub: [hub], site: sites });
  await untilJoined(sites);
  const setUpSeconds = (Date.now() - startMs) / 1_000;
  const released = Array.from({ length: releasedSites }, (_, index) => new FieldNode(behindNat(index), true));
  for (const [index, node] of released.entries()) await invite(office, node, index);

  const fromMs = Date.now();
  await sleep(busyMs);
  const idleRate = countBytes(sites);
  await sleep(windowMs - busyMs);
  const toMs = Date.now();
  const idleOf = (kind) => idleRate(sites.filter((site) => site.kind === kind));
  const hidden = [office, ...sites];
  const linksLost = (nodes) => nodes.flatMap(({ gaps }) => gaps.filter((gap) => gap.toMs > fromMs)).length;
  return {
    setUpSeconds,
    idle: { QUIC: idleOf('quic'), TCP: idleOf('tcp'), metered: idleOf('metered') },
    unlinkedPercent: (100 * mean(hidden.map((node) => node.unlinkedMs(fromMs, toMs)))) / (toMs - fromMs),
    linksLost: linksLost(hidden),
    releasedLinksLost: linksLost(released),
    changeMs: await timeChanges(office, [hub, ...sites, ...released], changes),
    relinkSeconds: await restartHub(hub, hidden),
    offSeconds: await vanish(office, sites.slice(0, 4)),
  };
}

function siteOf(machine, index) {
  const isTcp = index % 4 >= 2;
  const isMetered = index % 10 === 4;
  const flags = [...(isTcp ? ['--no-quic'] : []), ...(isMetered ? ['--metered'] : [])];
  return Object.assign(new FieldNode(machine), {
    flags,
    kind: isMetered ? 'metered' : isTcp ? 'tcp' : 'quic',
  });
}

/**
 * Runs the manual's lines `MACHINE$ COMMAND` as they stand, with what earlier commands printed in place of
 * the capitals.
 */
async function followManual(machines) {
  const [, block] = /```\n(hub\$ [^`]*)```/.exec(readFileSync(manual, 'utf8'));
  let printed = '';
  for (const [, where, line] of block.matchAll(/^(\w+)\$ (.*)$/gm)) {
    const words = line.split(' ').map((word) => patterns[word]?.exec(printed)[0] ?? word.replaceAll("'", ''));
    for (const node of machines[where]) {
      if (words[0] === 'seedlingd') await node.start([...words, ...(node.flags ?? [])]);
      else printed = await node.run(...words);
    }
  }
}

async function invite(office, node, index) {
  await node.start([...listening, ...(index % 4 >= 2 ? ['--no-quic'] : [])]);
  const [fingerprint] = patterns.HUB_FINGERPRINT.exec(await node.run('seedling-ctl', 'fingerprint'));
  const { invite: text } = await office.ask('grove', 'invite', fingerprint, `released-${index}`);
  await node.run('seedling-ctl', 'grove', 'join', text);
  await until(() => node.links > 0, { limitMs: waitMsMax, what: 'the released node has a link' });
}

async function timeChanges(office, members, count) {
  const changes = await office.operate('publish', count, 1_000, 16);
  const { seq: last } = changes.at(-1);
  const what = 'all have the last change';
  await until(() => members.every(({ applied }) => applied.has(last)), { limitMs: waitMsMax, what });
  // A member that skipped a version has its change with the next one.
  const arrivalMs = ({ applied }, seq) => [...applied].find(([held]) => held >= seq)[1];
  return median(
    changes.map(({ seq, atMs }) => Math.max(...members.map((node) => arrivalMs(node, seq))) - atMs),
  );
}

async function restartHub(hub, members) {
  await hub.stop('SIGKILL');
  const startMs = Date.now();
  await hub.start();
  const isBack = ({ links, lastLinkedMs }) => links > 0 && lastLinkedMs > startMs;
  await until(() => members.every(isBack), { limitMs: waitMsMax, what: 'all are linked again' });
  return (Date.now() - startMs) / 1_000;
}

/** Pulls the cables of these sites, and resolves with the seconds until the leader calls them all off. */
async function vanish(office, sites) {
  // The leader's verdicts have to settle after the restart of the hub.
  await sleep(15_000);
  for (const { machine } of sites) machine.unplug();
  const startMs = Date.now();
  return ((await office.operate('await-off', sites.length)) - startMs) / 1_000;
}
