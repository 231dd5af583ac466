/** Finds the member that an operator named by label or fingerprint, for all methods and commands. */
import type { Refusal, Verdict } from '../protocol/types.ts';
import type { Named } from '../text/index.ts';
import type { NodeControl } from './control.ts';
import { findNamed } from './find-named.ts';

// i[impl grove.member-names]
/** `text` is its label, its fingerprint, or the beginning of its fingerprint. */
export function findMember(control: Pick<NodeControl, 'members'>, text: string): Verdict<Named, Refusal> {
  const members = control.members();
  return members.ok ? findNamed(text, members.value, '`grove members`') : members;
}

// i[impl grove.invite-revoked]
/** Finds a member that was revoked within the last day, whose whole fingerprint no list shows any more. */
export function findRevoked(control: Pick<NodeControl, 'rollout'>, text: string): Verdict<Named, Refusal> {
  const revoked = control.rollout().members.filter(({ state }) => state === 'revoked');
  return findNamed(text, revoked, '`grove rollout`');
}
