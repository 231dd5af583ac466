/** Whether the root helper answers now. The node itself learns that only when an app needs the helper. */
import { constants } from 'node:fs';
import { problemOf } from '../../protocol/index.ts';
import { accessFailure, bad, type Finding, good } from './finding.ts';
import type { NodeAnswers } from './node-findings.ts';

/** Empty for a node without a helper, for one that has the problem already, and for a user who may not open the socket. */
export async function helperFindings({ status }: NodeAnswers): Promise<readonly Finding[]> {
  const { helper } = status;
  const { message, actions = [] } = problemOf('helper-silent', null);
  if (helper?.socket === undefined || helper.is_silent) return [];
  if (accessFailure(helper.socket, constants.W_OK) === 'EACCES') return [];
  const { helperAnswers } = await import('../../deploy/helper/index.ts');
  return [
    (await helperAnswers(helper.socket))
      ? good('helper', 'the root helper answers')
      : { ...bad('helper', message), actions },
  ];
}
