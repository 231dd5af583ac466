/**
 * Standbys, hand-overs, takeovers and recoveries: what a grove's next payload says of its leaders, and who
 * wins.
 */
import { describe, expect, it } from 'vitest';
import {
  branchedFrom,
  type Change,
  digestPayload,
  draftPayload,
  handOverMs,
  judgeCandidate,
  nextRecovery,
  type Payload,
  pinsOf,
  signPayload,
  signRecovery,
  toJson,
  undoneChanges,
  validatePayload,
  verifyTerms,
  versionOf,
} from '../../../../src/node/protocol/index.ts';
import { isLater } from '../../../../src/node/protocol/payload/payload-order.ts';
import { createPureSigner, type PureSigner } from '../../../support/pure-signer.ts';
import { example, groveId, noon } from '../fixtures.ts';

const [founder, second, third, paper] = ['a1', 'a2', 'a3', 'a4'].map((byte) =>
  createPureSigner(byte.repeat(32)),
);
if (founder === undefined || second === undefined || third === undefined || paper === undefined)
  throw new Error('four keys');

const start = example({
  leader_fp: founder.fingerprint,
  members: [founder, second, third]
    .map(({ fingerprint }, index) => ({ fp: fingerprint, label: `clinic-${index}` }))
    .sort((left, right) => (left.fp < right.fp ? -1 : 1)),
});

function publish(current: Payload, change: Change, signer: PureSigner, now = noon): Payload {
  const draft = draftPayload(current, change, { now, signer });
  if (!draft.ok) throw new Error(draft.reason.message);
  if (draft.value.unchanged) return current;
  return draft.value.payload;
}

function refusal(current: Payload, change: Change, signer: PureSigner, now = noon): string {
  const draft = draftPayload(current, change, { now, signer });
  return draft.ok ? 'not refused' : draft.reason.message;
}

const version = (payload: Payload) => versionOf(payload, payload.seq, digestPayload(toJson(payload)).hash);
const isNewer = (left: Payload, right: Payload) => isLater(version(left), version(right));
const isProven = ({ terms }: Payload) =>
  terms !== undefined && verifyTerms(groveId, terms, pinsOf(founder.fingerprint, named), founder.verify);

const add = (signer: PureSigner): Change => ({ kind: 'standby', add: true, fp: signer.fingerprint });
const remove = (signer: PureSigner): Change => ({ kind: 'standby', add: false, fp: signer.fingerprint });
const param: Change = { kind: 'params', set: [{ name: 'greeting', kind: 'text', value: 'hi' }], unset: [] };
const takeOver: Change = { kind: 'take-over' };
const recoveryFor = (payload: Payload, signer: PureSigner) => {
  const number = nextRecovery(payload);
  const grant = signRecovery({ groveId, recovery: number, leaderFingerprint: signer.fingerprint }, paper);
  return { number, grant };
};

const named = publish(start, { kind: 'recovery-key', key: paper.publicKey }, founder);
const guarded = publish(publish(named, add(second), founder), add(third), founder);

const labelOf = ({ fingerprint }: PureSigner) =>
  guarded.members.find(({ fp }) => fp === fingerprint)?.label ?? '';

describe('a grove that names no standby', () => {
  // g[verify terms.optional]
  it('has payloads with the same seven fields as before', () => {
    expect(Object.keys(toJson(publish(start, param, founder)))).toEqual(Object.keys(toJson(start)));
    expect(version(start).termChain).toBeUndefined();
  });
});

// g[verify terms.set-aside]
describe('branchedFrom', () => {
  const ahead = publish(guarded, param, founder);
  const taken = publish(guarded, takeOver, second);
  const withdrawn = publish(ahead, remove(second), founder);
  const recovered = publish(ahead, { ...takeOver, recovery: recoveryFor(ahead, third) }, third);

  it.each([
    ['a takeover', ahead, taken, guarded],
    ['a rival takeover', taken, publish(ahead, takeOver, third), ahead],
    ['a withdrawn grant', guarded, withdrawn, ahead],
    ['a withdrawn grant that cancels a takeover', taken, withdrawn, ahead],
    ['a recovery', taken, recovered, ahead],
  ])('names the version that %s went on from', (_title, current, next, base) => {
    expect(branchedFrom(current, next)).toEqual({ seq: base.seq, hash: version(base).hash });
  });

  it.each([
    ['in the same terms', guarded, ahead],
    ['in the issue on which a takeover was granted', taken, ahead],
    ['in an earlier issue', withdrawn, ahead],
    ['in an issue that a recovery has ended', recovered, ahead],
  ])('names no version for a payload %s', (_title, current, next) => {
    expect(branchedFrom(current, next)).toBeNull();
  });
});

// g[verify payload.one-validity]
it.each([
  ['no member', { members: guarded.members.filter(({ fp }) => fp !== third.fingerprint) }],
  [
    'the leader',
    {
      standby:
        guarded.standby?.map((one) => (one.rank === 2 ? { ...one, leader_fp: founder.fingerprint } : one)) ??
        [],
    },
  ],
])('a payload is malformed if a standby is %s', (_title, change) => {
  const expectation = { leaderFingerprint: founder.fingerprint, groveId, canonicalBytes: 2_000 };
  expect(validatePayload(toJson(guarded), expectation).ok).toBe(true);
  expect(validatePayload(toJson({ ...guarded, ...change }), expectation)).toMatchObject({
    reason: { code: 'malformed', field: 'standby[1].leader_fp' },
  });
});

// g[verify terms.who-may-sign]
it('a member refuses a recovery if it knows no recovery key, before it verifies anything', () => {
  const recovered = publish(guarded, { ...takeOver, recovery: recoveryFor(guarded, third) }, third);
  const { signed } = signPayload(toJson(recovered), third);
  const judged = (current: Payload) =>
    judgeCandidate(
      {
        fingerprint: second.fingerprint,
        leaderFingerprint: founder.fingerprint,
        leaderKey: founder.publicKey,
        groveId,
        version: version(current),
        signature: null,
        pins: pinsOf(founder.fingerprint, current),
      },
      { type: 'version', ...signed },
    );
  expect(judged(named)).toMatchObject({ kind: 'verify', leaderKey: third.publicKey });
  expect(judged(start).kind).not.toBe('verify');
  expect(JSON.stringify(judged(start))).toContain('a recovery key that this node does not know');
});

describe('a standby', () => {
  // g[verify terms.numbers]
  it('takes over with numbers that nobody else has used, and after a hand-over with the next one', () => {
    const handed = publish(guarded, { kind: 'hand-over', fp: second.fingerprint }, founder);
    const withdrawal = { kind: 'standby', add: false, fp: second.fingerprint } as const;
    const next = [
      publish(guarded, takeOver, third),
      publish(handed, takeOver, second),
      publish(handed, withdrawal, founder),
    ];
    expect(next.map(({ seq }) => seq - guarded.seq)).toEqual([2_001, 2, 3_002]);
  });

  // g[verify terms.take-over]
  it('a standby begins the next term on its own with a proof, and its payloads win over later ones of the old leader', () => {
    const taken = publish(guarded, takeOver, second);
    expect(taken).toMatchObject({
      leader_fp: second.fingerprint,
      seq: guarded.seq + 1_001,
      params: guarded.params,
    });
    expect(isProven(taken)).toBe(true);
    let old = guarded;
    for (let more = 0; more < 3; more += 1) old = publish(old, { kind: 'republish' }, founder);
    expect(isNewer(taken, old)).toBe(true);
  });

  // g[verify terms.order]
  it('of two simultaneous takeovers the one with the lower rank wins', () => {
    expect(isNewer(publish(guarded, takeOver, second), publish(guarded, takeOver, third))).toBe(true);
  });

  // g[verify terms.withdraw]
  it('a withdrawn grant invalidates all payloads of that standby and its successors', () => {
    const withdrawn = publish(guarded, remove(second), founder);
    const taken = publish(publish(guarded, takeOver, second), takeOver, third);
    expect(isProven(taken)).toBe(true);
    expect(isNewer(withdrawn, taken)).toBe(true);
    expect(refusal(withdrawn, takeOver, second)).toContain('no standby');
    expect(isNewer(publish(withdrawn, takeOver, third), withdrawn)).toBe(true);
    // Named again, its earlier takeover is still undone.
    expect(isNewer(publish(withdrawn, add(second), founder), taken)).toBe(true);
  });

  // g[verify terms.withdraw]
  it.each([
    ['revoked', () => ({ kind: 'revoke' as const, fp: second.fingerprint })],
    [
      'replaced by a new machine of its label',
      () => ({
        kind: 'invite' as const,
        member: { fp: 'ab'.repeat(32), label: labelOf(second) },
        replace: true,
      }),
    ],
  ])('that is %s loses its grant in the same payload', (_how, change) => {
    const revoked = publish(guarded, change(), founder);
    expect(revoked.standby?.map(({ leader_fp }) => leader_fp)).toEqual([third.fingerprint]);
    expect(isNewer(revoked, publish(guarded, takeOver, second))).toBe(true);
  });

  it('is another member, and one of eight at most', () => {
    expect(refusal(start, add(founder), founder)).toContain('leader itself');
    expect(refusal(start, add(paper), founder)).toContain('no member');
    expect(refusal(start, remove(second), founder)).toContain('no standby');
    expect(publish(guarded, add(second), founder)).toBe(guarded);
  });
});

describe('a leader that hears of a higher number of other terms', () => {
  // g[verify terms.numbers]
  it('a leader republishes above a given number, and only once', () => {
    const above = publish(guarded, { kind: 'republish', above: guarded.seq + 40 }, founder);
    expect(above.seq).toBe(guarded.seq + 41);
    expect(publish(above, { kind: 'republish', above: guarded.seq + 40 }, founder)).toBe(above);
  });
});

describe('a former leader', () => {
  // g[verify terms.former-leader]
  it('a former leader leads again by withdrawing its grant, whichever members led meanwhile', () => {
    const third_ = publish(publish(guarded, takeOver, second), takeOver, third);
    const again = publish(third_, takeOver, founder);
    expect(again).toMatchObject({ leader_fp: founder.fingerprint, seq: third_.seq + 1_001 });
    expect(isProven(again)).toBe(true);
    expect(isNewer(again, third_)).toBe(true);
  });
});

describe('a hand-over', () => {
  const handing = publish(guarded, { kind: 'hand-over', fp: third.fingerprint }, founder);

  // g[verify terms.hand-over]
  it('a hand-over names the next leader, which takes over at once, and blocks other changes until then', () => {
    expect(handing).toMatchObject({ now: true, leader_fp: founder.fingerprint });
    const taken = publish(handing, takeOver, third);
    expect(isNewer(taken, publish(handing, takeOver, second))).toBe(true);
    expect(taken.now).toBeUndefined();
    expect(taken.standby?.map(({ leader_fp }) => leader_fp)).toEqual([second.fingerprint]);
    expect(refusal(handing, param, founder)).toContain('handed over');
  });

  // g[verify terms.one-hand-over]
  it('refuses a new standby, and answers as usual about a present standby or a second recovery key', () => {
    const withoutStandby = publish(named, { kind: 'hand-over', fp: third.fingerprint }, founder);
    expect(refusal(withoutStandby, add(second), founder)).toContain('handed over');
    expect(publish(handing, add(second), founder)).toBe(handing);
    expect(refusal(handing, { kind: 'recovery-key', key: third.publicKey }, founder)).toContain(
      'never replaced',
    );
  });

  // g[verify terms.one-hand-over]
  it('can be repeated, and goes to a second member only once the first grant is withdrawn', () => {
    const toSecond: Change = { kind: 'hand-over', fp: second.fingerprint };
    const repeated = publish(handing, { kind: 'hand-over', fp: third.fingerprint }, founder);
    expect(refusal(repeated, toSecond, founder)).toMatch(
      /`standby remove .*undoes whatever .* has published/,
    );
    const members = repeated.members.map((member) => ({ ...member, label: `site ${member.fp.slice(0, 4)}` }));
    expect(refusal({ ...repeated, members }, toSecond, founder)).toContain(
      `standby remove "site ${third.fingerprint.slice(0, 4)}"`,
    );
    const withdrawn = publish(repeated, { kind: 'standby', add: false, fp: third.fingerprint }, founder);
    const taken = publish(publish(withdrawn, toSecond, founder), takeOver, second);
    expect(isNewer(taken, publish(repeated, takeOver, third))).toBe(true);
  });

  // g[verify terms.recovery]
  it('with the recovery key ends the right of all earlier leaders to come back', () => {
    const recovery = recoveryFor(guarded, third);
    const ending = publish(guarded, { kind: 'hand-over', fp: third.fingerprint, recovery }, founder);
    const taken = publish(ending, takeOver, third);
    expect(taken.terms).toHaveLength(1);
    expect(isProven(taken)).toBe(true);
    expect(isNewer(taken, publish(ending, takeOver, founder, noon + handOverMs))).toBe(true);
    expect(refusal(taken, takeOver, founder)).toContain('no standby');
  });

  // g[verify terms.hand-over]
  it('a hand-over can be withdrawn after a minute', () => {
    expect(refusal(handing, takeOver, founder, noon + handOverMs - 1)).toContain('taking over');
    const back = publish(handing, takeOver, founder, noon + handOverMs);
    expect(back.now).toBeUndefined();
    expect(isNewer(back, publish(handing, takeOver, third))).toBe(true);
  });
});

describe('the recovery key', () => {
  // g[verify terms.recovery]
  it('begins the chain anew, and no former leader comes back after it', () => {
    const recovery = recoveryFor(guarded, third);
    const recovered = publish(guarded, { kind: 'take-over', recovery }, third);
    expect(isProven(recovered)).toBe(true);
    expect(isNewer(recovered, publish(guarded, takeOver, second))).toBe(true);
    expect(refusal(recovered, takeOver, founder)).toContain('no standby');
    const again = publish(recovered, { kind: 'take-over', recovery: recoveryFor(recovered, second) }, second);
    expect(isNewer(again, recovered)).toBe(true);
    expect(refusal(recovered, { kind: 'take-over', recovery }, third)).toContain('came first');
  });

  // g[verify terms.recovery-key]
  it('a recovery key is named once, and ends earlier takeovers by members that do not know it', () => {
    const early = publish(start, add(second), founder);
    const late = publish(early, { kind: 'recovery-key', key: paper.publicKey }, founder);
    expect(isNewer(late, publish(early, takeOver, second))).toBe(true);
    expect(refusal(named, { kind: 'recovery-key', key: second.publicKey }, founder)).toContain(
      'never replaced',
    );
    const wrong = { number: 0, grant: '00'.repeat(64) };
    expect(refusal(guarded, { kind: 'take-over', recovery: wrong }, third)).toContain('not the recovery key');
    expect(refusal(early, { kind: 'take-over', recovery: wrong }, third)).toContain('has no recovery key');
  });
});

// g[verify undone.standbys]
describe('the standbys of a replaced payload', () => {
  const recover = (payload: Payload, signer: PureSigner) =>
    publish(payload, { kind: 'take-over', recovery: recoveryFor(payload, signer) }, signer);
  const handOver: Change = { kind: 'hand-over', fp: third.fingerprint };
  const withOne = publish(named, add(second), founder);
  const none = { standbysBack: [], standbysLost: [] };

  it('are not named as back when a recovery had dropped them', () => {
    const inForce = publish(recover(guarded, founder), param, founder);
    expect(undoneChanges(recover(guarded, second), guarded, inForce)).toMatchObject(none);
  });

  it('are named as back when the sitting leader had recovered, and then removed one', () => {
    const replaced = publish(recover(guarded, founder), remove(third), founder);
    const inForce = publish(recover(guarded, second), add(third), second);
    expect(undoneChanges(replaced, guarded, inForce).standbysBack).toMatchObject([{ fp: third.fingerprint }]);
  });

  it('are not named as lost when a recovery has ended the key that added them', () => {
    expect(undoneChanges(guarded, withOne, recover(withOne, second))).toMatchObject(none);
  });

  it('are not named for a hand-over, pending or accepted', () => {
    const pending = publish(withOne, handOver, founder);
    expect(undoneChanges(pending, withOne, publish(withOne, takeOver, second))).toMatchObject(none);
    const taken = publish(guarded, takeOver, second);
    const accepted = publish(publish(taken, handOver, second), takeOver, third);
    expect(undoneChanges(accepted, guarded, publish(guarded, param, founder))).toMatchObject(none);
  });
});
