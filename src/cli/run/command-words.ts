/**
 * Refuses a command that cannot run as it was typed. No message quotes a word, because any word may be a
 * secret.
 */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import {
  commandCharactersMax,
  orderText,
  shellAdviceFor,
  wordsBytesMax,
} from '../../deploy/run/rules/order.ts';
import { orElse } from '../../support/files/index.ts';

export function checkWords(command: readonly string[]): void {
  const [program = ''] = command;
  if (program === '') throw new Error('the name of the program is empty');
  // A path may have blanks, and only the member knows whether it exists.
  const advice = program.startsWith('/') ? null : shellAdviceFor(program);
  if (advice !== null) throw new Error(advice);
  if (Buffer.byteLength(command.join('')) > wordsBytesMax || orderText(command).length > commandCharactersMax)
    throw new Error('the command is too long: give a script to `sh` on standard input');
  const changed = command.findIndex((word) => !word.isWellFormed() || wasReplaced(word));
  if (changed >= 0)
    throw new Error(
      `word ${changed + 1} of the command is not UTF-8: put it into a script, and give that to \`sh\` on standard input`,
    );
}

/**
 * Node reads a byte that is not UTF-8 as U+FFFD. Only the raw arguments show whether the user has typed that
 * character.
 */
function wasReplaced(word: string): boolean {
  if (!word.includes('\uFFFD')) return false;
  return !orElse(() => isUtf8(readFileSync('/proc/self/cmdline')), false);
}
