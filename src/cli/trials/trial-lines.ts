/** Prints how a trial stands. */

import { withoutRepeats } from '../../node/protocol/index.ts';
import { naturalOrder } from '../../support/text/index.ts';
import type { TrialAnswer } from '../answer-types.ts';
import {
  labelsOf,
  type Output,
  safe,
  safeSentence,
  showMemberTable,
  showTable,
  terminalText,
} from '../output.ts';
import { furtherOutputs, showFailure } from '../rollouts/failure-lines.ts';

/** The node's sentence about the trial, its members, and the operator's next step. */
export function showTrial(output: Output, trial: TrialAnswer): void {
  const { state, text, next, note, outputs = [], failures = [] } = trial;
  // Each failure is a block, in place of the reason in the sentence.
  const headline = failures.length === 0 ? text : `The trial was aborted.${note ? ` ${note}` : ''}`;
  output.line(output.style[emphasisOf(state)](safeSentence(headline)));
  if (next !== null) output.line(`  next: ${safeSentence(next)}`);
  for (const failure of failures) showFailure(output, failure);
  const unshown = output.defersFailures && trial.failures ? [] : furtherOutputs(outputs, failures);
  for (const { label, app, output: printed } of unshown) {
    output.line(`  ${safe(app)} on ${safe(label)}:`);
    const lines = withoutRepeats(printed.trim(), '');
    for (const line of terminalText(lines).split('\n')) output.line(`    | ${line}`);
  }
  showWaves(output, trial);
  showMembers(output, trial, ['aborted', 'paused'].includes(state) ? headline : '');
}

function emphasisOf(state: string): 'bad' | 'good' | 'strong' {
  if (['aborted', 'paused'].includes(state)) return 'bad';
  return ['passed', 'promoted'].includes(state) ? 'good' : 'strong';
}

function showWaves(output: Output, { waves = [] }: TrialAnswer): void {
  const rows = waves.map((wave, index) => [
    `${index + 1}: ${wave.name}`,
    wave.state,
    String(wave.members_count ?? '-'),
  ]);
  if (rows.length > 0) showTable(output, ['WAVE', 'STATE', 'MEMBERS IN ALL'], rows);
}

/** A row does not repeat a failure, or the reason that `headline` gives. */
function showMembers(output: Output, trial: TrialAnswer, headline: string): void {
  const { members, failures = [] } = trial;
  const explained = new Set(failures.flatMap((failure) => labelsOf(failure.members)));
  const reference = output.defersFailures ? 'see below' : 'see above';
  const rows = members
    .toSorted((left, right) => naturalOrder(left.label, right.label))
    .map(({ label, state, text, has_tried_values }) => {
      if (state === 'failed' && !has_tried_values && explained.has(label)) return [label, state, reference];
      return [label, state, headline.includes(text) ? 'see above' : text];
    });
  if (rows.length > 0) showMemberTable(output, ['MEMBER', 'STATE', 'HOW IT STANDS'], rows);
}
