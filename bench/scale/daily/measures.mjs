/** An operator's daily commands on a copy of the fleet. Times are processor times in milliseconds. */
import { execFileSync } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { median } from '../../lib/statistics.mjs';
import { sleep } from '../../lib/time.mjs';
import { openNamespace } from '../../network/namespace.mjs';
import { until } from '../leaders.mjs';
import { startLinked, withFleet } from './fleet.mjs';
import { Machine } from './machine.mjs';

/** The leader stores its record and hears the member's report within this time. */
const afterAnswerMs = 3_000;
const slowLineMsMax = 10 * 60_000;

/** The leader has just started, so the first `apply` finds nothing in its caches. */
export function measureChanges(root, build, repeats) {
  return withFleet(root, { build }, async (fleet) => {
    await startLinked(fleet);
    const applies = await inRounds(1 + repeats, (round) => costOf(fleet, applyOne(fleet, round)));
    const [firstApplyMs, ...laterMs] = applies.map(({ commandMs, leaderMs }) => commandMs + leaderMs);
    return { firstApplyMs, applyMs: median(laterMs) };
  });
}

/** Apart from the processor times, because the probe's timer costs some. */
export function measureBlocks(root, repeats) {
  return withFleet(root, { build: 'grove' }, async (fleet) => {
    const { leader } = fleet;
    await startLinked(fleet);
    const blockOf = async (words) => {
      await leader.daemon.call('watch');
      await leader.ctl(...words);
      await sleep(afterAnswerMs);
      return (await leader.daemon.call('watched')).blockMs;
    };
    return {
      set: median(await inRounds(repeats, (round) => blockOf(setShared(round)))),
      apply: await blockOf(applyOne(fleet, 0)),
      revoke: await blockOf(['revoke', 'site-9', '--accept=holding,last-hub']),
      'standby add': await blockOf(['standby', 'add', 'site-2', '--accept=holding,never-linked']),
      history: await blockOf(['history']),
      'hand-over': await blockOf(['hand-over', 'site-1', '--accept=holding,never-linked,standby-away']),
    };
  });
}

/** Until the member rests, so that work after its ready line counts too. */
export function measureStart(root, state, repeats) {
  return withFleet(root, { build: 'grove', state }, async ({ member }) => {
    // The first start migrates the release's database.
    const [, ...startsMs] = await inRounds(1 + repeats, async () => {
      await member.start();
      await member.rest();
      const { usedMs } = member;
      await member.stop();
      return usedMs;
    });
    return median(startsMs);
  });
}

/** Of the running leader, plain and encrypted. */
export function measureBackups(root) {
  return withFleet(root, { build: 'grove' }, async ({ leader, place }) => {
    const passphrase = join(place, 'passphrase');
    writeFileSync(passphrase, 'the passphrase of the bench', { mode: 0o600 });
    await leader.start();
    const measure = async (name, ...options) => {
      const file = join(place, `${name}.backup`);
      const made = await leader.ctl('backup', file, ...options);
      const restored = await new Machine(join(place, name), 'grove').ctl('restore', file, ...options);
      return { fileBytes: statSync(file).size, backupMiB: made.peakMiB, restoreMiB: restored.peakMiB };
    };
    return {
      plain: await measure('plain'),
      encrypted: await measure('encrypted', '--passphrase-file', passphrase),
    };
  });
}

/**
 * After a hand-over the former leader is the hub that has the reports of all sites, and sends them over its
 * slow line.
 */
export async function measureSlowLine(root, { sites, kbits }) {
  const { enter, close } = await openNamespace();
  execFileSync(enter[0], [...enter.slice(1), 'ip', 'link', 'set', 'lo', 'mtu', '1500']);
  return withFleet(root, { build: 'grove', enter }, async (fleet) => {
    const { leader: hub, member: office } = fleet;
    await startLinked(fleet);
    await hub.ctl('standby', 'add', 'site-1', '--accept=holding,never-linked');
    await office.rest();
    slowDown(enter, hub, office, kbits);
    const database = new Database(join(office.directory, 'grove.db'), { readonly: true });
    try {
      const count = (rows) => database.prepare(`SELECT count(*) FROM ${rows}`).pluck().get();
      const linksEnded = () => count("node_events WHERE type = 'grove.peer-disconnected'");
      const [endedBefore, startedMs] = [linksEnded(), performance.now()];
      await hub.ctl('hand-over', 'site-1', '--accept=holding,never-linked');
      await until(
        'the new leader has all reports',
        () => count('grove_reports') === sites || linksEnded() > endedBefore,
        slowLineMsMax,
      );
      const seconds = (performance.now() - startedMs) / 1_000;
      return { reports: count('grove_reports'), linksLost: linksEnded() - endedBefore, seconds };
    } finally {
      database.close();
    }
  }).finally(close);
}

function slowDown([command, ...enter], from, to, kbits) {
  const [source, target] = [from, to].map(({ address }) => address.split(':')[1]);
  const input = `qdisc add dev lo root handle 1: htb
class add dev lo parent 1: classid 1:1 htb rate ${kbits}kbit quantum 1500
qdisc add dev lo parent 1:1 pfifo limit 30
filter add dev lo parent 1: protocol ip u32 match ip sport ${source} 0xffff match ip dport ${target} 0xffff flowid 1:1
`;
  execFileSync(command, [...enter, 'tc', '-batch', '-'], { input });
}

export const setShared = (round) => ['set', 'ntp-server', `ntp-${round}.example.org`, '--accept=holding'];
export const setOwn = (round) => [
  'set',
  'site-name',
  `set-${round}.example.org`,
  '--on',
  'site-1',
  '--accept=holding',
];

/** Changes the first site's name in the file, and returns the command that applies it. */
export function applyOne({ paramsFile }, round) {
  const text = readFileSync(paramsFile, 'utf8');
  writeFileSync(paramsFile, text.replace(/site-name: .*/, `site-name: applied-${round}.example.org`));
  return ['apply', paramsFile, '--accept=holding'];
}

async function costOf({ leader }, words) {
  const beforeMs = leader.usedMs;
  const { commandMs } = await leader.ctl(...words);
  await leader.rest();
  return { commandMs, leaderMs: leader.usedMs - beforeMs };
}

async function inRounds(count, measure) {
  const results = [];
  for (let round = 0; round < count; round += 1) results.push(await measure(round));
  return results;
}
