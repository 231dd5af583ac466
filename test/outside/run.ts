/**
 * `run.ts DIRECTORY FILE SEED SECONDS [FAULT...]` plays one run, and writes its history to FILE. It forms a
 * grove, lets clients write among faults, ends the faults, and waits until the grove has come to rest. The
 * seed fixes the choices, and not the timing. scripts/test-outside.mjs starts it in namespaces of its own,
 * whose processes and disks end with it.
 */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { check } from './checker/check.ts';
import { Clients } from './clients.ts';
import { type FaultName, Faults, faultNames } from './faults.ts';
import type { History } from './history.ts';
import { Grove, type RealNode } from './nodes.ts';
import { Chance, nowMs, until } from './time.ts';

/** Ends a wait for a grove that is stuck. A busy machine alone must never reach it. */
const deadlineMs = 180_000;
const stepsPerSecond = 5;

const [directory = '', file = '', seed, seconds, ...named] = process.argv.slice(2);
const chance = new Chance(`${seed}`);
const kinds = named.length > 0 ? named.map(faultOf) : faultNames.filter(() => chance.below(2) === 0);
const grove = new Grove(directory);
const clients = new Clients(grove, new Chance(`${seed} clients`));
const history: History = { seed: Number(seed), faults: kinds, entries: grove.entries };

// Also after an error, so that the history shows what led to it.
process.on('exit', () => writeFileSync(file, JSON.stringify(history)));
// The parent holds the other end, so an interrupted command leaves no run behind.
process.stdin.on('end', () => process.exit(1)).resume();
await form();
await play();
await settle();
process.exit(0);

function faultOf(name: string): FaultName {
  const known = faultNames.find((fault) => fault === name);
  if (known === undefined) throw new Error(`${name} is no fault. The faults are ${faultNames.join(',')}`);
  return known;
}

/** Five members, of which two are standbys, with a recovery key and backups. */
async function form(): Promise<void> {
  const [founder, ...members] = grove.nodes;
  await Promise.all(grove.nodes.map((node) => node.start()));
  await insist('init', () => founder.ask('/grove/init', { label: 'n0' }));
  await insist('the recovery key', () => founder.ctl('recovery-key', 'create', grove.recoveryKey));
  // Most members join after the first standby, so a leader that compares with too early a version overlooks
  // their removal.
  for (const [index, node] of members.entries()) {
    await insist('a join', () => node.lists(node) || grove.admit(founder, node));
    if (index < 2)
      await insist('a standby', () => founder.ask('/grove/standby/add', { member: node.fingerprint }));
  }
  await insist('the first spares', () => clients.writeSpares(founder, 20));
  await insist('the first write', () => clients.writeAll(founder));
  await insist('the first rollout', () => isFollowed(founder));
  // A member that has just joined gets its key later. A recovery before that could not open the secret.
  await insist('the key of the secret', () => grove.nodes.every(hasOpenedSecret));
  if (!kinds.some((kind) => kind.startsWith('restore'))) return;
  for (const node of grove.nodes) await insist('a backup', () => node.ctl('backup', node.backup));
}

/** Repeats a step, which a time-out on a busy machine or a member's late report can make fail. */
async function insist(what: string, step: () => unknown): Promise<void> {
  if (!(await until(async () => Boolean(await step()), deadlineMs)))
    throw new Error(`the grove did not form: ${what} failed`);
}

async function play(): Promise<void> {
  const faults = new Faults(grove);
  const running: Promise<void>[] = [];
  let faultStep = 0;
  for (let step = 0; step < Number(seconds) * stepsPerSecond; step += 1) {
    running.push(clients.step());
    const kind = step === faultStep ? chance.of(kinds) : undefined;
    if (kind !== undefined) {
      running.push(faults.inject(kind, new Chance(`${seed} fault ${step}`)));
      faultStep += 8 + chance.below(20);
    }
    await sleep(chance.below(2_000 / stepsPerSecond));
  }
  faults.isOver = true;
  await Promise.all(running);
}

/** A wait that reaches the deadline is no error here: the checker names what is missing. */
async function settle(): Promise<void> {
  const endMs = nowMs() + deadlineMs;
  const wait = (isTrue: () => boolean | Promise<boolean>) => until(isTrue, endMs - nowMs(), 1_000);
  await wait(async () => {
    const leader = grove.newestLeader();
    if (leader === undefined) return false;
    // A node that holds an undone removal asks only every ten minutes whether it is a member again, so the
    // operator lets it join.
    for (const node of grove.membersOf(leader)) if (!node.lists(node)) await grove.admit(leader, node);
    if (!isFollowed(leader)) return false;
    const leaders = grove.leaders();
    const answers = await Promise.all(leaders.map((node) => clients.writePair(node, { isLast: true })));
    return leaders.every((node, index) => answers[index] === (node === leader));
  });
  await wait(() => check(history).breaches.every(({ canHeal }) => !canHeal));
}

function hasOpenedSecret({ index }: RealNode): boolean {
  return grove.entries.some(
    (entry) => entry.node === index && entry.kind === 'watched' && entry.name === 'host' && entry.values[1],
  );
}

function isFollowed(leader: RealNode): boolean {
  const { signature, payload } = leader.signed ?? {};
  return !payload?.now && grove.membersOf(leader).every(({ signed }) => signed?.signature === signature);
}
