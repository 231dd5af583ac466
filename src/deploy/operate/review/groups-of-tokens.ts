/** The groups that tokens fill. */
import { fileRecordAt } from '../../../../actors/index.ts';
import type { Payload } from '../../../node/protocol/types.ts';
import type { DeployCaller } from '../../method.ts';

/**
 * A token's first machine makes its group, so a file can lack the group without meaning to remove it.
 * Withdrawn tokens count too, because a revocation withdraws the member's token. Only the record knows of an
 * earlier leader's tokens.
 */
export function groupsOfTokens({ enrolment, node }: DeployCaller, current: Payload): readonly string[] {
  const tokens = enrolment?.service.list() ?? [];
  return [
    ...tokens.flatMap(({ state, used, groups = [] }) => (state === 'valid' || used > 0 ? groups : [])),
    ...fileRecordAt(node.store, current).joined.map(({ name }) => name),
  ];
}
