/** Former leaders that were removed from the grove while they were off, and that are to lead again. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { signRecovery } from '../../src/node/protocol/index.ts';
import { createPureSigner } from '../support/pure-signer.ts';
import { rollout, signerOf, TestGrove, type TestNode } from './test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

const paper = createPureSigner('a4'.repeat(32));

/** Stops the leader of a grove of three. Returns its directory and the two other nodes. */
async function withoutLeader(): Promise<readonly [directory: string, second: TestNode, third: TestNode]> {
  const directory = grove.directory();
  const nodes = await grove.formed(3, (number) => (number === 1 ? { directory } : {}));
  const [leader, second, third] = nodes as [TestNode, TestNode, TestNode];
  await leader.change({ kind: 'recovery-key', key: paper.publicKey });
  await leader.change({ kind: 'standby', add: true, fp: second.fingerprint });
  grove.advance(5_000);
  await leader.stop();
  return [directory, second, third];
}

/** The former leader starts again and learns that it was removed. */
function returned(directory: string): TestNode {
  const old = grove.node(1, { directory });
  grove.advance(20_000);
  expect(old.state).toBe('removed');
  expect(rollout(old).sentences[0]?.text).toEqual(expect.stringMatching(/^Revoked since/));
  return old;
}

const force = { force: true };

// g[verify terms.removed] g[verify terms.former-leader] g[verify removal.no-take-over]
it('a leader that its standby removed takes the grove back only when told that it was removed', async () => {
  const [directory, second, third] = await withoutLeader();
  await second.change({ kind: 'take-over' }, force);
  await second.change({ kind: 'revoke', fp: signerOf(1).fingerprint }, force);
  grove.advance(5_000);
  const old = returned(directory);
  expect(await old.change({ kind: 'take-over' }, force)).toMatchObject({
    reason: { details: { removed: true } },
  });
  expect(await old.change({ kind: 'take-over', althoughRemoved: true })).toMatchObject({ ok: true });
  grove.advance(60_000);
  expect([old, second, third].map(({ context }) => context.membership?.leaderFingerprint)).toEqual(
    Array(3).fill(old.fingerprint),
  );
});

/**
 * The founder is off, and has been replaced and revoked. Only `informed` runs, which has skipped the removal
 * and so cannot send it. `stale` is the directory of a member that has been off since before the takeover.
 */
async function revokedWithoutProof() {
  const [first, other, stale] = [grove.directory(), grove.directory(), grove.directory()];
  const nodes = await grove.formed(
    4,
    (number) => ({ 1: { directory: first }, 3: { directory: other }, 4: { directory: stale } })[number] ?? {},
  );
  const [leader, second, third, fourth] = nodes as [TestNode, TestNode, TestNode, TestNode];
  await leader.change({ kind: 'standby', add: true, fp: second.fingerprint });
  grove.advance(5_000);
  await leader.stop();
  await fourth.stop();
  await second.change({ kind: 'take-over' }, force);
  grove.advance(5_000);
  await third.stop();
  await second.change({ kind: 'revoke', fp: leader.fingerprint }, force);
  await second.change(
    { kind: 'params', set: [{ name: 'release', kind: 'text', value: '2' }], unset: [] },
    force,
  );
  const informed = grove.node(3, { directory: other });
  grove.advance(20_000);
  await second.stop();
  return { first, second, informed, stale };
}

const toldRemoved = { ok: false, reason: { details: { guards: [{ code: 'told-removed' }] } } };

// g[verify removal.told-alone]
it('a leader that is told of its removal refuses changes, also one that has waited since its start', async () => {
  const { first } = await revokedWithoutProof();
  const old = grove.node(1, { directory: first });
  expect(await old.set('release', 'waited')).toMatchObject(toldRemoved);
  // The member greets at each dial, and keeps the link for a moment.
  let linkedRounds = 0;
  for (let round = 0; round < 200; round += 1) {
    grove.advance(300);
    if (Object.values(old.context.links).some(({ greetedAt }) => greetedAt !== null)) linkedRounds += 1;
    expect(await old.set('release', `${round}`)).toMatchObject(toldRemoved);
  }
  expect(linkedRounds).toBeGreaterThan(0);
});

// g[verify removal.told-alone]
it('a leader that is told of its removal takes changes only while a linked member follows it', async () => {
  const { first, second, informed, stale } = await revokedWithoutProof();
  const old = grove.node(1, { directory: first });
  grove.advance(35_000);
  await informed.stop();
  const follower = grove.node(4, { directory: stale });
  grove.advance(35_000);
  expect(old.context.revocationReporters).toEqual([informed.fingerprint]);
  expect(await old.set('release', 'followed')).toMatchObject({ ok: true });
  expect(await old.change({ kind: 'standby', add: false, fp: second.fingerprint })).toMatchObject(
    toldRemoved,
  );
  await follower.stop();
  grove.advance(1_000);
  expect(await old.set('release', 'alone')).toMatchObject(toldRemoved);
});

// g[verify removal.told-alone]
it('a member that a thief has removed takes changes from its recovery on', async () => {
  const [thief, trusted] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
  await thief.change({ kind: 'recovery-key', key: paper.publicKey });
  grove.advance(5_000);
  const groveId = trusted.context.membership?.groveId ?? '';
  await thief.change({ kind: 'revoke', fp: trusted.fingerprint });
  grove.advance(5_000);
  for (let count = 0; count < 20; count += 1) await thief.set('release', `stolen-${count}`);
  grove.advance(5_000);
  await thief.stop();

  const grant = signRecovery({ groveId, recovery: 0, leaderFingerprint: trusted.fingerprint }, paper);
  await trusted.change({ kind: 'take-over', recovery: { number: 0, grant } }, force);
  for (let round = 0; round < 10; round += 1) {
    expect(await trusted.set('release', `${round}`)).toMatchObject({ ok: true });
    grove.advance(300);
  }
});

// g[verify removal.no-take-over] g[verify gossip.suspicion]
it('a removed leader that lacks its removal remembers the word of it, refuses a takeover, and revokes a standby only with force', async () => {
  const { first, second, informed } = await revokedWithoutProof();
  const restarted = grove.node(1, { directory: first });
  grove.advance(35_000);
  const set = [{ name: 'release', kind: 'text', value: '3' }] as const;
  expect(await restarted.change({ kind: 'params', set, unset: [] }, force)).toMatchObject({ ok: true });
  expect(restarted.context.revocationReporters).toEqual([informed.fingerprint]);
  await restarted.stop();
  const old = grove.node(1, { directory: first });
  expect(old.context.revocationReporters).toEqual([informed.fingerprint]);
  grove.advance(35_000);
  expect(old.state).toEqual({ member: 'leading' });
  const refused = { reason: { details: { removed: true } } };
  const revoke = { kind: 'revoke', fp: second.fingerprint } as const;
  for (let round = 0; round < 60; round += 1) {
    grove.advance(500);
    expect(await old.change({ kind: 'take-over' }, force)).toMatchObject(refused);
  }
  expect(await old.change(revoke)).toMatchObject(refused);
  expect(await old.change(revoke, force)).toMatchObject({ ok: true });
  grove.advance(60_000);
  expect(informed.context.membership?.leaderFingerprint).toBe(old.fingerprint);
});

// g[verify terms.removed] g[verify terms.recovery]
it('a leader that was removed after a recovery is refused a takeover without the key, and stays removed', async () => {
  const [directory, , third] = await withoutLeader();
  const groveId = third.context.membership?.groveId ?? '';
  const grant = signRecovery({ groveId, recovery: 0, leaderFingerprint: third.fingerprint }, paper);
  await third.change({ kind: 'take-over', recovery: { number: 0, grant } }, force);
  await third.change({ kind: 'revoke', fp: signerOf(1).fingerprint }, force);
  grove.advance(5_000);
  const old = returned(directory);
  expect(await old.change({ kind: 'take-over', althoughRemoved: true })).toMatchObject({
    ok: false,
    reason: { message: expect.stringContaining('with --recovery-key') },
  });
  expect(old.state).toBe('removed');
});

// g[verify terms.hand-over]
it('a member that was off while the grove was handed to it leads a moment after it is linked', async () => {
  const directory = grove.directory();
  const nodes = await grove.formed(3, (number) => (number === 2 ? { directory } : {}));
  const [leader, next] = nodes as [TestNode, TestNode, TestNode];
  await next.stop();
  await leader.change({ kind: 'hand-over', fp: next.fingerprint });
  const again = grove.node(2, { directory });
  grove.advance(10_000);
  expect(again.state).toEqual({ member: 'leading' });
});
