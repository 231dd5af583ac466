/** Names the option of the command line in a refusal that names the field of the request. */
import type { Command } from 'commander';
import { CtlError, exitCodes } from './exit.ts';
import { completedDetails } from './released.ts';

// i[impl ctl.flag-names]
/** `before_seq: must be …` becomes `--before: must be …`. Errors without a field, or with one that no option sets, are returned unchanged. */
export function withFlagName(error: unknown, { options }: Pick<Command, 'options'>): unknown {
  if (!(error instanceof CtlError) || error.exitCode !== exitCodes.refused) return error;
  const { field, problem } = completedDetails(error.message, error.details);
  if (typeof field !== 'string' || typeof problem !== 'string') return error;
  // The field of a list element has its index: `for.0`.
  const [name = ''] = field.split('.');
  // Some fields end with what they count: `before_seq`, `expires_secs`. Lists are plurals: `groups`.
  const names = [name, name.replace(/_[a-z]+$/, ''), name.replace(/s$/, '')].map((text) =>
    text.replaceAll('_', '-'),
  );
  const flag = names.flatMap((long) => options.find((option) => option.long === `--${long}`) ?? [])[0]?.long;
  if (flag === undefined || flag === null) return error;
  const message = `${flag}: ${problem}`;
  return new CtlError(error.exitCode, error.code, message, { cause: error, details: error.details });
}
