/**
 * Finds what a node has to remember when it commits a payload:
 * - If the new payload might not build on the previous one, changes may have been lost. The node remembers
 *   the previous payload, in order to report it to the leader.
 * - If the new payload belongs to another grove, the node remembers the old grove's highest version, as
 *   rollback protection.
 */
import type { GroveFloor, GroveStore, PayloadCommit } from '../../src/node/ports/index.ts';
import { beginnersOf, judgeDescent, readSuccession, termChainOf } from '../../src/node/protocol/index.ts';
import type { Member, Payload } from '../../src/node/protocol/types.ts';
import type { CachedPayload } from './payload-cache.ts';

// g[impl undone.noticed]
/**
 * Checks whether the changes of `current` may be lost when `next` replaces it. If so, this returns the
 * version to report to the leader, and otherwise undefined. `how` says whether this node published `next`,
 * received it as a patch on top of `current`, or received it whole.
 */
export function replacedBy(
  current: CachedPayload,
  next: Payload,
  how: 'published' | 'patched' | 'whole',
): PayloadCommit['replaced'] {
  // Within one leader's term, only a payload that arrived whole needs this check. If this node published
  // `next`, it built on `current`. If `next` arrived as a patch on top of `current`, the sender has moved
  // from `current` to `next` too. It is then the sender's job to tell the leader of any lost changes.
  if (how !== 'whole' && termChainOf(current.payload) === termChainOf(next)) return undefined;
  // If this node is taking over with the recovery key, there is no lost version to report. The operator has
  // deliberately chosen the version to continue from.
  if (how === 'published' && next.terms?.[0].grant !== current.payload.terms?.[0].grant) return undefined;
  const state = judgeDescent(current.payload, current.hash, next);
  if (state === 'built-on' || (state === 'doubted' && how !== 'whole')) return undefined;
  return { seq: current.payload.seq, hash: current.hash, state };
}

/**
 * Whether a new payload brings back a member that had been removed. `added` has the members that the payload
 * adds.
 *
 * Such a payload may mean that a removal was lost. For example, version 8 removes a member, and then the
 * leader is restored from a backup that still lists the member. A node that gets the next version as a patch
 * normally leaves it to the sender to report that version 8 was lost. Here it must not, because the sender
 * may be the removed member, which gains from keeping quiet.
 */
export function listsFormerMember(store: GroveStore, added: readonly Member[]): boolean {
  if (added.length === 0) return false;
  const former = new Set(store.formerMembers().map(({ fingerprint }) => fingerprint));
  return added.some(({ fp }) => former.has(fp));
}

// g[impl membership.floor]
/**
 * Returns the record to keep if the node leaves its grove now. This record (the floor) names the highest
 * version that the node held, as rollback protection. Null outside a grove.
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
