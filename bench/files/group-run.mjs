/**
 * `seedling-ctl run` on a group of all members, in groves of several sizes on loopback. The leader is a
 * daemon. The members run in one process, and share real root helpers.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileOf } from '../lib/builds.mjs';
import { Child, serve } from '../lib/child.mjs';
import { median } from '../lib/statistics.mjs';
import { sleep } from '../lib/time.mjs';
import { Machine } from '../scale/daily/machine.mjs';
import { Kiosk, limitMs, newFolder } from './kiosk.mjs';
import { costSoFar, startHelper } from './many.mjs';

/** A helper takes eight connections, and a node may open one while its last one is still closing. */
const membersPerHelper = 4;
/** The members of a new grove still exchange addresses and reports. */
const calmMs = 20_000;

/** By size: the wall time and the processor times of one `run`, each the median of `rounds`. */
export async function measureGroupRun(_machine, { sizes, rounds }) {
  const figures = {};
  for (const size of sizes) {
    // A part is process 1 of its namespace. A node in it would reap the bench's children, and stop them.
    const child = new Child(import.meta.filename);
    figures[size] = await child.call('measureGrove', { size, rounds }, 2 * limitMs);
    await child.stop();
  }
  return figures;
}

async function measureGrove({ size, rounds }) {
  const grove = await startGrove(size);
  // The first run loads code, and remembers the members' keys.
  await timeRun(grove, 'first');
  const samples = [];
  for (let round = 0; round < rounds; round += 1) samples.push(await timeRun(grove, `round-${round}`));
  await grove.leader.stop();
  for (const helper of grove.helpers) helper.kill();
  const medianOf = (name) => [name, median(samples.map((sample) => sample[name]))];
  return Object.fromEntries(Object.keys(samples[0]).map(medianOf));
}

async function startGrove(size) {
  const { startNode } = await import(fileOf('grove', 'src/daemon/index.js'));
  const { key, commands } = new Kiosk();
  const leader = new Machine(newFolder(), 'grove', ['env', `XDG_STATE_HOME=${newFolder()}`]);
  const site = new Machine(newFolder(), 'grove');
  await site.ctl(...commands.trust);
  writeFileSync(join(site.directory, 'allow-run'), '');
  await leader.start();
  await leader.ctl('init');
  const [members, helpers, labels, invites] = [[], [], [], []];
  let helper;
  for (let index = 0; index < size; index += 1) {
    if (index % membersPerHelper === 0) {
      helper = join(newFolder(), 'helper');
      helpers.push(await startHelper('grove', helper, site));
    }
    const member = await startNode({ dataDir: newFolder(), listen: ['127.0.0.1:0'], tcp: false, helper });
    const invited = { fingerprint: member.endpoint.fingerprint, label: `site-${index}`, groups: ['sites'] };
    invites.push((await leader.ask('/grove/invite', invited)).invite);
    members.push(member);
    labels.push(invited.label);
  }
  // They join after the last invite, because each invite is a version that all members would have to store.
  for (const [index, member] of members.entries()) {
    const answer = await member.request('/grove/join', { invite: invites[index] });
    assert(answer.ok, answer.reason?.message);
  }
  await leader.ctl('set', 'greeting', 'hello', '--wait', '--all', '--timeout', `${limitMs / 1_000}s`);
  await sleep(calmMs);
  return { leader, helpers, labels, key };
}

/** Throws unless the word comes back exactly once from each member. */
async function timeRun({ leader, helpers, labels, key }, word) {
  const used = () => ({
    'wall time': performance.now(),
    leader: leader.usedMs,
    members: (process.cpuUsage().user + process.cpuUsage().system) / 1_000,
    helpers: helpers.reduce((sum, { pid }) => sum + costSoFar(pid).processorMs, 0),
  });
  const before = used();
  const { answer, commandMs } = await leader.ctl('run', '--on', 'sites', '--key', key, '--', 'echo', word);
  const spent = Object.entries(used()).map(([name, ms]) => [name, ms - before[name]]);
  assert.deepEqual(
    answer.members.map(({ label, stdout }) => `${label}: ${stdout}`).sort(),
    labels.map((label) => `${label}: ${word}\n`).sort(),
  );
  return { ...Object.fromEntries(spent), 'command line': commandMs };
}

if (import.meta.main) serve({ measureGrove });
