/** What a takeover waits for, when it is refused, and what a removed node is still sent. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { signRecovery } from '../../src/node/protocol/index.ts';
import { createPureSigner } from '../support/pure-signer.ts';
import { problemsOf, TestGrove, type TestNode } from './test-grove.ts';

let grove: TestGrove;
/** By node number, so that a stopped node can start again. */
let directories: Map<number, string>;
beforeEach(() => {
  grove = new TestGrove();
  directories = new Map();
});
afterEach(() => grove.close());

const paper = createPureSigner('a4'.repeat(32));
const force = { force: true };
const takeOver = { kind: 'take-over' } as const;
const asRemoved = { ok: false, reason: { details: { removed: true } } };

function onDisk(number: number) {
  const directory = directories.get(number) ?? grove.directory();
  directories.set(number, directory);
  return { directory };
}

const started = ({ number }: TestNode) => grove.node(number, onDisk(number));

/** A leader with a recovery key, its first and second standby, and one more member. */
async function prepared() {
  const [leader, first, second, member] = (await grove.formed(4, onDisk)) as [
    TestNode,
    TestNode,
    TestNode,
    TestNode,
  ];
  await leader.change({ kind: 'recovery-key', key: paper.publicKey });
  for (const { fingerprint: fp } of [first, second]) await leader.change({ kind: 'standby', add: true, fp });
  grove.advance(5_000);
  return { leader, first, second, member };
}

function recovery({ context, fingerprint: leaderFingerprint }: TestNode) {
  const grant = signRecovery(
    { groveId: context.membership?.groveId ?? '', recovery: 0, leaderFingerprint },
    paper,
  );
  return { ...takeOver, recovery: { number: 0, grant } };
}

/** Milliseconds until the node has answered with success. */
async function timeOf(node: TestNode, request: () => Promise<unknown>): Promise<number> {
  const before = node.clock.now();
  expect(await request()).toMatchObject({ ok: true });
  return node.clock.now() - before;
}

// g[verify terms.listen-first]
describe('a takeover', () => {
  it('of a standby that has just started goes on from the newest payload of the members, also when forced', async () => {
    const { leader, first } = await prepared();
    await first.stop();
    await leader.set('release', '2');
    grove.advance(1_000);
    await leader.stop();
    const standby = started(first);
    expect(await standby.change(takeOver, force)).toMatchObject({ ok: true });
    expect(standby.param('release')).toBe('2');
  });

  it('is refused when the newest payload has taken the grant back', async () => {
    const { leader, first } = await prepared();
    await first.stop();
    await leader.change({ kind: 'standby', add: false, fp: first.fingerprint });
    grove.advance(1_000);
    await leader.stop();
    expect(await started(first).change(takeOver, force)).toMatchObject({
      reason: { message: expect.stringContaining('no standby') },
    });
  });

  it('takes no time when the only member that runs is linked', async () => {
    const { leader, first, second } = await prepared();
    await Promise.all([leader.stop(), second.stop()]);
    grove.advance(100);
    expect(await timeOf(first, () => first.change(takeOver))).toBeLessThanOrEqual(50);
  });

  it('tries for 30 seconds when it reaches no member', async () => {
    const { first, ...others } = await prepared();
    for (const node of Object.values(others)) await node.stop();
    expect(await timeOf(first, () => first.change(takeOver, force))).toBeGreaterThanOrEqual(30_000);
  });
});

// g[verify removal.no-take-over]
describe('a standby with the better grant that was removed while it was off', () => {
  async function removed(missed: 'the removal' | 'nothing') {
    const { leader, first, second, member } = await prepared();
    await Promise.all([leader.stop(), first.stop()]);
    await second.change(takeOver);
    grove.advance(1_000);
    if (missed === 'the removal') await member.stop();
    await second.change({ kind: 'revoke', fp: first.fingerprint }, force);
    await second.set('release', '2');
    const informed = missed === 'the removal' ? started(member) : member;
    grove.advance(5_000);
    return { first, second, witness: informed };
  }

  it('gets its removal while it listens, and nothing later', async () => {
    const { first, second } = await removed('nothing');
    const standby = started(first);
    expect(await standby.change(takeOver, force)).toMatchObject(asRemoved);
    grove.advance(5_000);
    expect([standby.state, standby.param('release'), second.state]).toEqual([
      'removed',
      null,
      { member: 'leading' },
    ]);
  });

  // g[verify removal.sent-nothing-else]
  it('believes the close of a member that missed the removal, which sends it no payload', async () => {
    const { first, second } = await removed('the removal');
    const { seq } = first;
    await second.stop();
    const standby = started(first);
    expect(await standby.change(takeOver, force)).toMatchObject(asRemoved);
    expect(await standby.change(takeOver, force)).toMatchObject(asRemoved);
    expect(standby.seq).toBe(seq);
    expect(await standby.change({ ...takeOver, althoughRemoved: true })).toMatchObject({ ok: true });
  });

  // g[verify removal.keys-that-lead] g[verify removal.key-problem]
  it('is a problem of the leader until a recovery, also when the history has forgotten its grant', async () => {
    const { second } = await removed('nothing');
    for (let count = 0; count < 200; count += 1) await second.set('release', `${count}`);
    const keys = () => problemsOf(second).filter(({ code }) => code === 'removed-key-can-lead');
    expect(keys()).toMatchObject([
      { message: expect.stringMatching(/^node-2 was revoked.*grant of an earlier leader/) },
    ]);
    await second.change(recovery(second), force);
    expect(keys()).toEqual([]);
  });
});

// g[verify removal.keys-that-lead]
it('a removed standby whose grant ranks worse than that of the leader is no problem', async () => {
  const { leader, first, second } = await prepared();
  await leader.stop();
  await first.change(takeOver);
  await first.change({ kind: 'revoke', fp: second.fingerprint });
  expect(problemsOf(first).map(({ code }) => code)).not.toContain('removed-key-can-lead');
});

// g[verify removal.still-heard]
it('members that a thief removed one by one follow the recovery of the one that was removed first', async () => {
  const { leader, first, second, member } = await prepared();
  for (const { fingerprint: fp } of [member, first, second]) {
    await leader.change({ kind: 'revoke', fp });
    grove.advance(3_000);
  }
  await leader.stop();
  await member.change(recovery(member), force);
  grove.advance(10_000);
  expect([first, second].map(({ context }) => context.membership?.leaderFingerprint)).toEqual(
    Array(2).fill(member.fingerprint),
  );
});

// g[verify terms.keys-handed-on]
it('a new leader learns the public key of a member that is off from the reports that others have', async () => {
  const { leader, first, member } = await prepared();
  await member.stop();
  await leader.change({ kind: 'hand-over', fp: first.fingerprint });
  grove.advance(15_000);
  const known = first.store.reports().find(({ fingerprint }) => fingerprint === member.fingerprint);
  expect(known?.report.key).toBe(member.signer.publicKey);
});

// g[verify terms.hand-over-change]
describe('a change right after a hand-over, while members are off', () => {
  it.each([
    ['waits as after a start', {}, 29_000, 31_000],
    ['is published at once when forced', force, 0, 50],
  ])('%s', async (_title, options, least, most) => {
    const { leader, first, second, member } = await prepared();
    await Promise.all([second.stop(), member.stop()]);
    await leader.change({ kind: 'hand-over', fp: first.fingerprint });
    grove.advance(200);
    const waited = await timeOf(first, () => first.set('release', '2', options));
    expect([waited >= least, waited <= most, first.state]).toEqual([true, true, { member: 'leading' }]);
  });
});
