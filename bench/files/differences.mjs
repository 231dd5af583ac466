/**
 * What a release or a changed value costs a site's line. `machine(options)` makes one more machine, and
 * `releases` are two folders.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, lstatSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FieldNode } from '../field/field-node.mjs';
import { listening } from '../field/groves.mjs';
import { builds } from '../lib/builds.mjs';
import { Kiosk, limitMs, newFolder, rootOf, startLeader } from './kiosk.mjs';
import { startBehindHub } from './measures.mjs';
import { expectValue, startAnsible, startRsync } from './over-ssh.mjs';

const waiting = ['--wait', '--timeout', `${limitMs / 1_000}`];
const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

/** The seconds of some work, and its IP bytes in both directions for each of these machines. */
async function costOf(machines, work) {
  const count = () => sum(machines.flatMap((machine) => Object.values(machine.bytes())));
  const [before, startMs] = [count(), Date.now()];
  await work();
  return { seconds: (Date.now() - startMs) / 1_000, bytes: (count() - before) / machines.length };
}

async function startSites(near, machines, build = 'grove') {
  const [kiosk, leader] = [new Kiosk(), await startLeader(near, rootOf(build))];
  return grouped({
    kiosk,
    leader,
    sites: await kiosk.startSites(leader, machines, ['--metered'], rootOf(build)),
  });
}

async function grouped(grove) {
  await grove.leader.ask('group', 'add', 'sites', ...grove.sites.map(({ fingerprint }) => fingerprint));
  return grove;
}

/** A machine whose command line may publish on the leader. */
async function startLaptop(machine, leader) {
  const laptop = new FieldNode(machine, false, {
    env: {
      XDG_STATE_HOME: newFolder(),
      SEEDLING_DATA_DIR: undefined,
      SEEDLING_HOST: `${leader.machine.address}:${listening.at(-1).split(':').at(-1)}`,
      SEEDLING_FINGERPRINT: leader.fingerprint,
    },
  });
  const { fingerprint } = await laptop.ask('fingerprint', '--own');
  await leader.ask('keys', 'authorise', fingerprint, 'laptop', '--role', 'publish');
  return laptop;
}

/**
 * Publishes the kiosk's source, or this folder in its place. The cost lasts until the leader knows that the
 * sites run it.
 */
async function release({ kiosk, leader, sites, laptop = leader }, folder) {
  if (folder !== undefined) {
    rmSync(kiosk.source, { recursive: true });
    cpSync(folder, kiosk.source, { recursive: true, verbatimSymlinks: true });
  }
  await leader.ask(...kiosk.commands.sign);
  const upload = await costOf([laptop.machine], () => laptop.ask(...kiosk.commands.upload));
  const cost = await costOf(
    sites.map(({ machine }) => machine),
    () => leader.ask(...kiosk.commands.set, '--on', 'sites', ...waiting),
  );
  for (const { placed } of sites)
    execFileSync('diff', ['-rq', '--no-dereference', kiosk.source, placed], { stdio: ['ignore', 2, 2] });
  return { ...cost, upload };
}

/** For each release, in bytes. */
export async function measureReleases(machine, { releases }) {
  const [near, far] = [machine(), machine()];
  const [grove, copy] = await Promise.all([startSites(near, [machine()]), startRsync(near, far)]);
  grove.laptop = await startLaptop(machine(), grove.leader);
  const figures = [];
  for (const folder of releases) {
    const [ours, theirs] = await Promise.all([release(grove, folder), costOf([far], () => copy(folder))]);
    const files = readdirSync(folder, { recursive: true })
      .map((path) => lstatSync(join(folder, path)))
      .filter((entry) => entry.isFile());
    figures.push({
      files: files.length,
      size: sum(files.map(({ size }) => size)),
      grove: ours.bytes,
      upload: ours.upload.bytes,
      rsync: theirs.bytes,
    });
  }
  return figures;
}

/** By build, the longest block of the hub's event loop in milliseconds. */
export async function measureHubTurns(machine, { releases, sites }) {
  const figures = {};
  for (const build of builds) {
    const grove = await grouped(await startBehindHub(machine, sites, rootOf(build)));
    await release(grove, releases[0]);
    await grove.hub.probe('watch');
    await release(grove, releases[1]);
    figures[build] = (await grove.hub.probe('watched')).blockMs;
    await Promise.all([grove.leader, grove.hub, ...grove.sites].map((node) => node.stop('SIGKILL')));
  }
  return figures;
}

/**
 * By build, behind a hub: each node's longest block in a first release, and the site's bytes for both
 * releases.
 */
export async function measureBatches(machine, { releases }) {
  const figures = {};
  for (const build of builds) {
    const grove = await grouped(await startBehindHub(machine, 1, rootOf(build), { probesAll: true }));
    const nodes = Object.entries({ leader: grove.leader, hub: grove.hub, site: grove.sites[0] });
    for (const [, node] of nodes) await node.probe('watch');
    const first = await release(grove, releases[0]);
    const blockMs = {};
    for (const [name, node] of nodes) blockMs[name] = (await node.probe('watched')).blockMs;
    const second = await release(grove, releases[1]);
    figures[build] = { blockMs, firstBytes: first.bytes, secondBytes: second.bytes };
    await Promise.all(nodes.map(([, node]) => node.stop('SIGKILL')));
  }
  return figures;
}

/**
 * Both write a value into a file, run a check, and report. Ansible finds the connections of its first run
 * open, as Grove has its links.
 */
export async function measureValue(machine, { sites: length }) {
  const far = () => machine({ isFar: true });
  const [ours, theirs] = [Array.from({ length }, far), Array.from({ length }, far)];
  const [{ kiosk, leader, sites }, play] = await Promise.all([
    startSites(far(), ours),
    startAnsible(far(), theirs),
  ]);
  const definition = {
    app: 'kiosk',
    user: 'root',
    params: [{ name: 'text' }],
    follow: { text: 'greeting' },
    render: [{ template: '{{text}}', target: join(kiosk.target, 'value') }],
    confirm: { command: ['true'] },
  };
  writeFileSync(kiosk.definition, JSON.stringify(definition));
  await leader.ask('set', 'greeting', 'first');
  await leader.ask(...kiosk.commands.sign);
  await leader.ask(...kiosk.commands.set, '--on', 'sites', ...waiting);
  await play('first');
  const Ansible = await costOf(theirs, () => play('second'));
  const grove = await costOf(ours, () => leader.ask('set', 'greeting', 'second', ...waiting));
  expectValue(
    sites.map(({ placed }) => placed),
    'second',
  );
  return { grove, Ansible };
}
