/** The groups that tokens fill. */
import type { DeployCaller } from '../../../method.ts';

/**
 * A token's first machine makes its group, so a file can lack the group without meaning to remove it. Withdrawn tokens count too,
 * because a revocation withdraws the member's token.
 */
export function groupsOfTokens({ enrolment }: DeployCaller): readonly string[] {
  const tokens = enrolment?.service.list() ?? [];
  return tokens.flatMap(({ state, used, groups = [] }) => (state === 'valid' || used > 0 ? groups : []));
}
