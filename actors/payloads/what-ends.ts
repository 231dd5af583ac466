/**
 * Finds what must be remembered when a commit replaces something. A replaced payload may have been lost, and
 * then has to be reported to the leader. Of a replaced grove, the highest version number is kept as rollback
 * protection.
 */
import type { GroveFloor, GroveStore, PayloadCommit } from '../../src/node/ports/index.ts';
import { beginnersOf, judgeDescent, readSuccession, termChainOf } from '../../src/node/protocol/index.ts';
import type { Member, Payload } from '../../src/node/protocol/types.ts';
import type { CachedPayload } from './payload-cache.ts';

// g[impl undone.noticed]
/**
 * Returns the version `current` if `next` may not build on it, so that the leader has to be told that its
 * changes may be lost. `how` says whether this node published `next`, received it as a patch of `current`, or
 * received it whole.
 */
export function replacedBy(
  current: CachedPayload,
  next: Payload,
  how: 'published' | 'patched' | 'whole',
): PayloadCommit['replaced'] {
  // Within one leader's term, only a payload that arrived whole needs this check. The sender of a patch held
  // `current` too, and tells the leader itself if `current` was lost.
  if (how !== 'whole' && termChainOf(current.payload) === termChainOf(next)) return undefined;
  // This node has taken over with the recovery key. No lost version needs to be reported, because the
  // operator chose the version to continue from.
  if (how === 'published' && next.terms?.[0].grant !== current.payload.terms?.[0].grant) return undefined;
  const state = judgeDescent(current.payload, current.hash, next);
  if (state === 'built-on' || (state === 'doubted' && how !== 'whole')) return undefined;
  return { seq: current.payload.seq, hash: current.hash, state };
}

/**
 * Whether a payload adds a former member again. A node normally trusts the sender of a patch to tell the
 * leader if the previous payload was lost. But this patch may come from the returning member itself, which
 * would not report the loss of the payload that removed it.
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
