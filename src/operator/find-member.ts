/** Finds the member that an operator named by label or fingerprint, for all methods and commands. */
import type { Refusal, Result } from '../protocol/types.ts';
import type { Named } from '../text/index.ts';
import { findNamed } from './find-named.ts';
import type { NodeControl } from './served-node.ts';

// i[impl grove.member-names]
/** `text` is its label, its fingerprint, or the beginning of its fingerprint. */
export function findMember(control: Pick<NodeControl, 'members'>, text: string): Result<Named, Refusal> {
  const members = control.members();
  return members.ok ? findNamed(text, members.value, '`members`') : members;
}

// i[impl grove.invite-revoked]
/**
 * Finds a member that was revoked within the last day, whose whole fingerprint no list shows any more. A label means the member
 * that had it last, and not one that this member had replaced.
 */
export function findRevoked(control: Pick<NodeControl, 'rollout'>, text: string): Result<Named, Refusal> {
  const revoked = control.rollout().members.filter(({ state }) => state === 'revoked');
  // The rollout lists the latest revocation first.
  const lastHolders = revoked.filter((one) => revoked.find((other) => isSameLabel(one, other)) === one);
  const found = findNamed(text, lastHolders, '`rollout`');
  return found.ok ? found : findNamed(text, revoked, '`rollout`');
}

function isSameLabel(one: Named, other: Named): boolean {
  return one.label.toLowerCase() === other.label.toLowerCase();
}
