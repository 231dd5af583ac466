/** Finds the member that an operator named by label or fingerprint, for all methods and commands. */

import type { Named } from '../../support/text/index.ts';
import type { Refusal, Result } from '../protocol/types.ts';
import { findNamed } from './find-named.ts';
import { currentPayload, namedMembers } from './grove-view.ts';
import type { NodeView } from './node-view.ts';
import { entriesDown } from './read-history.ts';
import type { ServedNode } from './served-node.ts';

// i[impl grove.member-names]
/** Finds a member by its label, its fingerprint, or the beginning of its fingerprint. */
export function findMember(node: NodeView, text: string): Result<Named, Refusal> {
  const members = namedMembers(node);
  return members.ok ? findNamed(text, members.value, '`members`') : members;
}

// i[impl grove.invite-revoked]
/**
 * Finds a member that was revoked within the last day. No list shows its whole fingerprint any more, so the
 * operator must be able to name it by its label or the beginning of its fingerprint. If several revoked
 * members had the same label, the one that had it last is returned.
 */
export function findRevoked(node: ServedNode, text: string): Result<Named, Refusal> {
  const revoked = node.memberStates().filter(({ state }) => state === 'revoked');
  const lastHolders = revoked.filter((one) => revoked.find((other) => isSameLabel(one, other)) === one);
  const found = findNamed(text, lastHolders, '`rollout`');
  return found.ok ? found : findNamed(text, revoked, '`rollout`');
}

function isSameLabel(one: Named, other: Named): boolean {
  return one.label.toLowerCase() === other.label.toLowerCase();
}

/**
 * Lists the fingerprints of revoked members, and their labels in lower case.
 *
 * A label that was given up by renaming a member is not listed. Suppose that `shop-1` was renamed, and a
 * params file still has `shop-1` in a group. If that label counted as revoked, applying the file would take
 * the renamed member out of the group.
 */
export async function revokedNames(parts: NodeView): Promise<readonly string[]> {
  const present = new Set(currentPayload(parts)?.members.map(({ fp }) => fp));
  const lastHolders = new Map<string, string>();
  for await (const { changes } of entriesDown(parts, currentPayload(parts)?.seq ?? 0)) {
    for (const change of changes)
      if (change.change === 'member-removed' && !lastHolders.has(change.label.toLowerCase()))
        lastHolders.set(change.label.toLowerCase(), change.fingerprint);
  }
  const labels = new Set([
    ...parts.store.formerLabels().map((label) => label.toLowerCase()),
    ...lastHolders.keys(),
  ]);
  return [
    ...[...labels].filter(
      (label) => !present.has(lastHolders.get(label) ?? parts.store.labelChosenFor(label) ?? ''),
    ),
    ...parts.store.formerMembers().map(({ fingerprint }) => fingerprint),
  ];
}
