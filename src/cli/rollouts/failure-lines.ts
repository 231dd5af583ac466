/** The short form of a failure: what failed where, its cause, and the next step. */
import type { SharedFailure } from '../../deploy/operate/contract/rollout-results.ts';
import { type Output, safeSentence } from '../output.ts';

export function showFailure(output: Output, failure: SharedFailure, printed = ''): void {
  const { line, style, defersFailures } = output;
  if (defersFailures) return;
  const { text, cause, next, actions = [], cause_seq, way_back } = failure;
  const field = (name: string, value: string) =>
    line(`  ${style.dim(name.padEnd(5))}  ${safeSentence(value)}`);
  line(style.bad(safeSentence(text)));
  field('cause', cause);
  for (const text of printed === '' ? [] : printed.split('\n')) line(`    | ${text}`);
  // A command that stands alone needs no quotes.
  if (next !== null) field('next', actions[0]?.command === 'diagnose' ? next.replaceAll('`', '') : next);
  if (way_back?.next) field('or', way_back.next.replace(/^`([^`]*)`$/, '$1'));
  if (way_back === undefined && cause_seq !== undefined) field('or', `seedling-ctl undo ${cause_seq}`);
}

/**
 * Each different output once. Of a command that printed nothing, the output is Grove's own reason, which the
 * failures have told.
 */
export function furtherOutputs<Printed extends { readonly output?: string }>(
  all: readonly Printed[],
  told: readonly SharedFailure[],
): readonly Printed[] {
  return all.filter(
    ({ output }, index) =>
      output !== undefined &&
      all.findIndex((one) => one.output === output) === index &&
      !told.some(({ cause }) => output.endsWith(cause)),
  );
}
