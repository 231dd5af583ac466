/** Released exports that Grove no longer uses, and that import only types. So any number of modules can forward to this one. */

import type { ControlSources } from '../../daemon/control/control-sources.ts';
import type { Advice } from '../../operator/index.ts';
import type { AppTrouble } from '../../protocol/index.ts';
import type { TrialMember } from '../../protocol/trials/judge-tester.ts';
import type { OtherAbortReason, Payload } from '../../protocol/types.ts';

/** @deprecated A type of version 0.2.0: see the column `tried` of `appStatus`. */
export type TriedStanding =
  | { readonly is: 'followed' }
  | { readonly is: 'waiting' | 'failing'; readonly trouble: AppTrouble };

/** @deprecated Use `describeMember` with `isHere`. Kept for programs that import it; Grove does not call it. */
export function adviceHere(next: string): string {
  return next.replace(/ on it\b/, '');
}

/** @deprecated `status` advises the recovery key, and no standby. */
export function unheardStandbys(_parts: ControlSources, _payload: Payload): readonly Advice[] {
  return [];
}

/** @deprecated An export of version 0.2.0. The `reason` of a judgement names its member. */
export function trialMemberText({ label, text }: Pick<TrialMember, 'label' | 'text'>): string {
  return /^(undid|is|has|does|runs|cannot) /.test(text) ? `${label} ${text}` : `${label}: ${text}`;
}

export const otherAbortReasons: readonly OtherAbortReason[] = [
  'fork_detected',
  'created_in_future',
  'malformed',
  'revoked',
  'unsupported_protocol_version',
  'recovery_key_differs',
  'busy',
];
