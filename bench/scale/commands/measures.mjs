/** Runs each command on a copy of a grove. Times are processor times in milliseconds. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { figure } from '../../lib/report.mjs';
import { median } from '../../lib/statistics.mjs';
import { sleep } from '../../lib/time.mjs';
import { startLinked } from '../daily/fleet.mjs';
import { Machine } from '../daily/machine.mjs';
import { until } from '../leaders.mjs';
import { meetConflict, openView, readTimeline, views } from './page.mjs';

const idleMs = 10_000;
const pollMs = 8_000;
/** The versions that colleagues publish while a dialog is open. */
const versionsMissed = 4;

/** Returns the time of each row by its name. */
export async function measureCommands(fleet, repeats, log) {
  const times = {};
  const note = (name, ms) => {
    times[name] = ms;
    log(`scale: ${name}: ${figure(ms)} ms`);
  };
  /** `work` may resolve with the result of a command, whose time is added to that of `nodes`. */
  const timed = async (name, work, { nodes = [fleet.leader], rounds = repeats } = {}) => {
    const usedMs = () => nodes.reduce((sum, node) => sum + (node.daemon === null ? 0 : node.usedMs), 0);
    let spentMs = -usedMs();
    for (let round = 0; round < rounds; round += 1) spentMs += (await work(round))?.commandMs ?? 0;
    await Promise.all(nodes.map((node) => node.rest()));
    note(name, (spentMs + usedMs()) / rounds);
  };
  /**
   * The median of the leader's time, for work that costs less than the full garbage collection which follows
   * a start or a burst. `work` gets the result of `prepare`, which is not timed.
   */
  const sampled = async (name, work, prepare) => {
    const samplesMs = [];
    for (let round = 0; round < repeats; round += 1) {
      const prepared = await prepare?.();
      const beforeMs = fleet.leader.usedMs;
      await work(prepared);
      samplesMs.push(fleet.leader.usedMs - beforeMs);
    }
    note(name, median(samplesMs));
  };
  const run = { ...fleet, timed, sampled };
  for (const measure of [firstLooks, changes, tables, programs, trial, recovery]) await measure(run);
  return times;
}

const once = { rounds: 1 };
const seqOf = async (leader) => (await leader.ask('/grove/status')).current_seq;

async function firstLooks({ leader, member, timed }) {
  await startLinked({ leader, member }, ['--inspect', '127.0.0.1:0']);
  await timed('the first `trial` after a start', () => leader.ctl('trial'), once);
  for (const [name, view] of Object.entries(views))
    await timed(`the page: the first view of ${name}`, () => openView(leader, view), once);
  await timed('`status`', () => leader.ctl('status'));
  await timed('`members`', () => leader.ctl('members'));
  await timed('`members --machines`', () => leader.ctl('members', '--machines'));
}

async function changes({ leader, member, paramsFile, timed, sampled }) {
  const before = await seqOf(leader);
  const set = (...words) => leader.ctl('set', ...words);
  await timed('`set`', (round) => set('note', `set ${round}`));
  await timed('`set` of a value that an app follows', (round) =>
    set('ntp-server', `ntp-${round}.example.org`),
  );
  await timed('`set --on`', (round) => set('site-name', `set-${round}.example.org`, '--on', 'site-1'));
  await timed('`set --on --wait`', (round) =>
    set('site-name', `waited-${round}.example.org`, '--on', 'site-1', '--wait'),
  );
  await timed('the same by `grove-node/client`', (round) =>
    leader.publishAsClient(`client-${round}.example.org`),
  );
  await timed('the first `history PARAM`', () => leader.ctl('history', 'ntp-server'), once);
  await timed('`history PARAM`', () => leader.ctl('history', 'ntp-server'));
  await timed("the page: a param's history", () => readTimeline(leader, 'ntp-server'));
  await conflicts({ leader, sampled });
  const last = await seqOf(leader);
  await timed('`undo`', (round) => leader.ctl('undo', `${last + round}`));
  const backAndForth = (round) => `${round % 2 === 0 ? before : last}`;
  await timed('`revert`', (round) => leader.ctl('revert', backAndForth(round)));
  await timed('`revert --on`', (round) => leader.ctl('revert', backAndForth(round + 1), '--on', 'site-1'));
  await timed('`apply`', (round) => {
    const text = readFileSync(paramsFile, 'utf8');
    writeFileSync(paramsFile, text.replace(/site-name: .*/, `site-name: applied-${round}.example.org`));
    return leader.ctl('apply', paramsFile);
  });
  await timed('`apply --prune --dry-run`', () => leader.ctl('apply', paramsFile, '--prune', '--dry-run'));
  await timed('`unset --dry-run` of a value that an app follows', () =>
    leader.ctl('unset', 'ntp-server', '--dry-run'),
  );
  await timed('`apps resume --on`', async () => {
    await member.ctl('apps', 'hold', 'chrony');
    return leader.ctl('apps', 'resume', 'chrony', '--on', 'site-1');
  });
}

/** The node caches what it has read of a version, so each conflict gets versions that no request has read. */
function conflicts({ leader, sampled }) {
  const publishUnseen = async () => {
    const seen = await seqOf(leader);
    for (let version = 1; version <= versionsMissed; version += 1)
      await leader.ask('/grove/params/set', { name: 'note', value: `version ${seen + version}` });
    await leader.rest();
    return seen;
  };
  const meet = (seen) => meetConflict(leader, seen).then(() => leader.rest());
  return sampled(`the page: a conflict with ${versionsMissed} new versions`, meet, publishUnseen);
}

async function tables({ leader, place, timed }) {
  const apply = (round, members) => {
    const file = join(place, 'table.yaml');
    writeFileSync(file, `set: {note: table ${round}}\nmembers: ${members}\n`);
    return leader.ctl('apply', file);
  };
  await apply('first', 'sites.csv');
  await leader.rest();
  await timed('`apply` of a table', (round) => apply(round, 'sites.csv'));
  await timed('`apply` of a table with YAML', (round) =>
    apply(round, '[sites.csv, {site-1: {set: {tills: [{name: front}]}}}]'),
  );
}

/** A program takes the place of the member's daemon. */
async function programs({ leader, member, timed }) {
  const nodes = [member];
  for (const way of ['watch', 'config']) {
    await member.stop();
    await timed(`\`node.${way}\`: a start`, () => member.startProgram(way), { nodes, ...once });
    await until(
      'the program is linked',
      async () => (await leader.ask('/grove/status')).connected_peers === 1,
    );
    await member.rest();
    await timed(
      `\`node.${way}\`: a change, in the program`,
      async (round) => void (await leader.ctl('set', 'note', `${way} ${round}`)),
      { nodes },
    );
  }
  await Promise.all([leader.stop(), member.stop()]);
  await startLinked({ leader, member });
}

async function trial({ leader, timed, sampled }) {
  const idle = () => sleep(idleMs);
  await sampled(`${idleMs / 1_000} s without a trial`, idle);
  const words = ['ntp-server', 'tried.example.org', '--try-on', 'site-1', '--bake', '1h'];
  await timed('the first `set --try-on`', () => leader.ctl('set', ...words), once);
  await sampled(`${idleMs / 1_000} s of a running trial`, idle);
  await timed('`trial` while it runs', () => leader.ctl('trial'));
  await timed('`set` beside a trial', (round) => leader.ctl('set', 'note', `beside ${round}`));
  await timed('`trial abort`', () => leader.ctl('trial', 'abort'), once);
}

async function recovery({ leader, member, place, build, timed }) {
  await timed('`revoke`', () => leader.ctl('revoke', 'site-2', '--accept=last-hub'), once);
  const file = join(place, 'leader.backup');
  await timed('`backup`', () => leader.ctl('backup', file), once);
  await leader.ctl('standby', 'add', 'site-1');
  await Promise.all([leader.rest(), member.rest()]);
  const both = { nodes: [leader, member], ...once };
  const handOver = async () => {
    const command = await leader.ctl('hand-over', 'site-1');
    await untilLeads(member, leader);
    return command;
  };
  await timed('`hand-over`, with both nodes', handOver, both);
  await member.stop();
  await leader.rest();
  const takeOver = async () => {
    const command = await leader.ctl('take-over', '--yes');
    await untilLeads(leader, leader);
    return command;
  };
  await timed('`take-over`', takeOver, once);
  await leader.stop();
  const restored = new Machine(join(place, 'restored'), build);
  try {
    await timed('`restore`', () => restored.ctl('restore', file), { nodes: [], ...once });
    await timed('the first start after it', () => restored.start(), { nodes: [restored], ...once });
  } finally {
    await restored.stop();
  }
}

/**
 * A new leader may first wait half a minute for members. The witness is seldom asked, because each answer
 * adds to its time.
 */
async function untilLeads({ fingerprint }, witness) {
  await until('the new leader leads', async () => {
    await sleep(pollMs);
    return (await witness.ask('/grove/status')).leader_fp === fingerprint;
  });
}
