/**
 * Finds what a commit replaces: a payload that may have to be reported to the leader, or a whole grove, whose
 * floor is kept.
 */
import type { GroveFloor, GroveStore, PayloadCommit } from '../../src/node/ports/index.ts';
import { beginnersOf, judgeDescent, readSuccession, termChainOf } from '../../src/node/protocol/index.ts';
import type { Member, Payload } from '../../src/node/protocol/types.ts';
import type { CachedPayload } from './payload-cache.ts';

// g[impl undone.noticed]
/**
 * Returns the version `current` if the leader has to be told that `next` has replaced it. `how` says whether
 * this node published `next`, received it as a patch of `current`, or received it whole.
 */
export function replacedBy(
  current: CachedPayload,
  next: Payload,
  how: 'published' | 'patched' | 'whole',
): PayloadCommit['replaced'] {
  // The sender of a patch held the same payload, so that sender reports it to the leader if it was replaced.
  if (how !== 'whole' && termChainOf(current.payload) === termChainOf(next)) return undefined;
  // A recovery needs no report: the operator chose the version that it builds on.
  if (how === 'published' && next.terms?.[0].grant !== current.payload.terms?.[0].grant) return undefined;
  const state = judgeDescent(current.payload, current.hash, next);
  if (state === 'built-on' || (state === 'doubted' && how !== 'whole')) return undefined;
  return { seq: current.payload.seq, hash: current.hash, state };
}

/**
 * Whether a payload adds a former member again. A patch that does so may come from that very member, which
 * would not report the payload that it replaces.
 */
export function listsFormerMember(store: GroveStore, added: readonly Member[]): boolean {
  if (added.length === 0) return false;
  const former = new Set(store.formerMembers().map(({ fingerprint }) => fingerprint));
  return added.some(({ fp }) => former.has(fp));
}

// g[impl membership.floor]
/**
 * The stored grove's floor: its highest version, kept as rollback protection after the node leaves. Null
 * without a grove.
 */
export function currentFloor(store: GroveStore): GroveFloor | null {
  const membership = store.membership();
  if (membership === null) return null;
  const { groveId, leaderFingerprint, current, signed } = membership;
  const succession = readSuccession(signed.payload);
  const [beginner = leaderFingerprint] = beginnersOf(
    leaderFingerprint,
    succession.ok ? succession.value : {},
  );
  const floor = { groveId, leaderFingerprint: beginner, seqMax: current.seq };
  return current.termChain === undefined ? floor : { ...floor, line: current.termChain };
}
