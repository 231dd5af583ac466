/**
 * The steps that follow every revocation of a member, including a revocation by `--replace`.
 *
 * A revoked machine has two ways back into the grove. It can use its enrolment token again, so that token is
 * withdrawn. If the recovery key was created while the machine was the leader, it may also have a copy of
 * that key, so the operator is warned.
 */

import type { Named } from '../../support/text/index.ts';
import { noteFields, say, step, type Wording } from '../protocol/index.ts';
import { wasKeyMadeUnder } from './kept-recovery-key.ts';
import type { MethodCall } from './method.ts';
import type { AfterRemoval } from './results.ts';
import { recordAudit } from './who-asked.ts';

// g[impl removal.token] g[impl removal.recovery-key-origin]
/**
 * Withdraws the tokens of the removed members, unless `keepsToken` is set. Returns the answer with added
 * fields and notes about those members.
 */
export function afterRemoval<Answer extends { readonly notes?: readonly string[] }>(
  call: MethodCall,
  removed: readonly Named[],
  { keepsToken, ownNotes = [] }: { readonly keepsToken: boolean; readonly ownNotes?: readonly Wording[] },
  answer: Answer,
): Answer & AfterRemoval {
  const { node, enrolment } = call;
  const notes: (Wording | string)[] = [...(answer.notes ?? []), ...ownNotes];
  const withdrawn: string[] = [];
  for (const { fingerprint, label } of removed) {
    for (const { id, hash, isValid } of enrolment.service.tokensOf(fingerprint)) {
      if (keepsToken) {
        if (isValid)
          notes.push(
            say`The token ${id} stays valid, and with it ${label} can come back under a new key: ${step('grove token withdraw', id)} ends that.`,
          );
        continue;
      }
      enrolment.service.withdraw(hash);
      recordAudit(call, '/grove/token/withdraw', `enrolment token ${id} of ${label}`);
      withdrawn.push(id);
      notes.push(
        `The token ${id}, with which ${label} came, is withdrawn.${isValid ? ' Machines that are still to come need a new one.' : ''}`,
      );
    }
  }
  if (withdrawn.length > 0) enrolment.server.open();
  const makers = removed.filter(({ fingerprint }) => wasKeyMadeUnder(node, fingerprint));
  for (const { label } of makers)
    notes.push(
      `The recovery key was made while ${label} led. If you did not make it, or left a copy on that machine, ${label} can take the grove for good, and only \`found-again\` ends that.`,
    );
  return {
    ...answer,
    ...noteFields(notes),
    ...(withdrawn.length === 0 ? {} : { tokens_withdrawn: withdrawn }),
    ...(makers.length === 0 ? {} : { made_recovery_key: true }),
  };
}
