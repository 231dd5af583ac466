/** Appliers in various states, and helpers that collect the outputs of their steps. */
import { expect } from 'vitest';
import type { ApplierInput, KeepInput, StoreInput } from '../../../machines/applier/applier-actors.ts';
import { applierMachine } from '../../../machines/applier/applier-machine.ts';
import { leader } from '../../node/protocol/fixtures.ts';
import { membershipOf, type Offer, own, second } from '../grove-fixtures.ts';
import { begin, type Row, step, walk } from '../transition-rows.ts';

export type Events = Parameters<typeof walk<typeof applierMachine>>[2][];
export type Applier = ReturnType<typeof started>;

export const membership = membershipOf();
export const detail = expect.any(String);

export function started(change: Partial<ApplierInput> = {}) {
  const input = { ownFingerprint: own, membership, refused: [], strictTimestampWindow: false, ...change };
  const { snapshot } = begin(applierMachine, input);
  return walk(applierMachine, snapshot, { type: 'parked.read', candidates: [] });
}

/** The outputs of the last of these events: messages to other actors, and started actors. */
export function leadTo(from: Applier, ...events: Events) {
  const before = walk(applierMachine, from, ...events.slice(0, -1));
  const last = events.at(-1);
  if (last === undefined) throw new Error('at least one event');
  const { rows, snapshot } = step(applierMachine, before, last);
  return { out: rows.filter((row) => 'to' in row || 'act' in row || 'spawn' in row), rows, snapshot };
}

/** The outputs after a payload was received and verified. */
export function judged({ candidate, verified }: Offer, from = started()) {
  return leadTo(from, candidate, verified);
}

export function storedAs(membershipAfter: typeof membership, paramsChanged: readonly string[] = []) {
  const members = { membersAdded: [], membersRemoved: [] };
  return { type: 'payload.stored' as const, membership: membershipAfter, ...members, paramsChanged };
}

export const verifies = ({ candidate }: Offer, previous: typeof membership | null = membership): Row => ({
  act: 'verifyCandidate',
  with: {
    message: candidate.message,
    leaderKey: leader.publicKey,
    pins: { founder: leader.fingerprint, recoveryKey: null },
    previous: previous?.version ?? null,
  },
});
export const stores = ({ version }: Offer, change: Partial<StoreInput> = {}): Row => ({
  act: 'storePayload',
  with: { version, previous: membership.version, revokesUs: false, replacesSameSeq: false, ...change },
});
export const keeps = (input: KeepInput): Row => ({ spawn: expect.any(String), input });
export const readsParked: Row = { spawn: expect.any(String), input: {} };

export const toLink = (outcome: object): Row => ({
  to: 'parent',
  event: { type: 'candidate.judged', linkId: '7', outcome },
});
export const rejected = (hash: string, reason: unknown, setAside = false): Row => ({
  to: 'parent',
  event: { type: 'payload.rejected', fingerprint: second, hash, reason, detail, setAside },
});
/** The tree hears of a genuine payload. */
export const sentOn = (
  { version }: Offer,
  membersRemoved: readonly string[] = [],
  linkId: string | null = '7',
): Row => ({
  act: 'forwardPayload',
  with: {
    type: 'payload.verified',
    linkId,
    fingerprint: second,
    boot: linkId === null ? null : '41',
    offer: { version, lineBytes: 900, patch: null },
    membersRemoved,
  },
});
