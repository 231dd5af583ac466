/**
 * When a leader publishes the key of the secrets for members that lack it, and how seldom nodes check for
 * that.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import { shareKeys } from '../../../actors/index.ts';
import type { Clock } from '../../../src/node/ports/index.ts';
import { assert, groveKeyOf, openReserve, reserveOf } from '../../../src/node/protocol/index.ts';
import { TestGrove, type TestNode } from '../test-grove.ts';

const grove = new TestGrove({ isBare: true });
const cleanups: (() => void)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) close();
  await grove.close();
});

const password = { kind: 'secret', name: 'smtp-password', secretKind: 'password', for: null } as const;

/** Lets the node share keys as in the daemon. Returns how many timers it set for that. */
function watch({ system, clock, fingerprint: ownFingerprint }: TestNode): () => number {
  let timers = 0;
  const counted: Clock = {
    setTimeout: (callback, delayMs) => {
      timers += 1;
      return clock.setTimeout(callback, delayMs);
    },
    clearTimeout: (handle) => clock.clearTimeout(handle),
    now: () => clock.now(),
    monotonicMs: () => clock.monotonicMs(),
  };
  const { close } = shareKeys({ system, clock: counted, ownFingerprint });
  cleanups.push(close);
  return () => timers;
}

function lackKey({ system, context }: TestNode): boolean {
  const current = context.membership === null ? null : system.cache.get(context.membership.version);
  return current !== null && groveKeyOf(current.payload)?.keys.includes(null) === true;
}

it('a node sets no timer while every member has the key of the secrets', async () => {
  const nodes = await grove.formed(3);
  const [leader] = nodes as [TestNode];
  const timers = nodes.map(watch);
  await leader.set('greeting', 'kia ora');
  grove.advance(60_000);
  expect(await leader.change(password, { secretValue: 'hunter2' })).toMatchObject({ ok: true });
  grove.advance(60_000);
  expect(timers.map((count) => count())).toEqual([0, 0, 0]);
});

// g[verify secret.shared-later]
it('a member that joined after the secret was set gets the key with its first report', async () => {
  const leader = grove.node(1);
  const member = grove.node(2);
  await leader.found();
  const timers = [leader, member].map(watch);
  expect(await leader.change(password, { secretValue: 'hunter2' })).toMatchObject({ ok: true });
  await leader.change({ kind: 'invite', member: member.member });
  await member.join(leader);
  expect(lackKey(leader)).toBe(true);
  for (let seconds = 0; seconds < 20 && lackKey(leader); seconds += 1) {
    grove.advance(1_000);
    await nextTurn();
  }
  expect(lackKey(leader)).toBe(false);
  const looked = timers.map((count) => count());
  expect(looked).toEqual([expect.any(Number), 0]);
  grove.advance(60_000);
  expect(timers.map((count) => count())).toEqual(looked);
});

// g[verify secret.prepared]
it('a reserved key outlives other versions, but not the version that takes it', async () => {
  const leader = grove.node(1);
  await leader.found();
  const current = () => {
    const cached = leader.system.membership && leader.system.cache.get(leader.system.membership.version);
    assert(cached !== null, 'the node is in a grove');
    return cached.payload;
  };
  const before = current();
  openReserve(before, null);
  for (const name of [password.name, 'other']) reserveOf(before)?.set(name, new Uint8Array(32));
  await leader.change({ ...password, for: [leader.fingerprint] }, { secretValue: 'hunter2' });
  openReserve(current(), before);
  expect([...(reserveOf(current())?.keys() ?? [])]).toEqual(['other']);
});
