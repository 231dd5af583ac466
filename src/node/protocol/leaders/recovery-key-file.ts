/**
 * The text in which an operator keeps a grove's recovery key, in a file or on paper. Both the command line
 * and the inspector write it.
 */
import { isHex } from '../encoding/hex.ts';

const keyPrefix = 'grove-recovery:';

/** Builds the text of a recovery key file. `seed` is the key's secret, as 64 hex digits. */
export function recoveryKeyFileText(seed: string): string {
  return [
    '# The recovery key of a grove. Whoever has it can make any member its leader, whatever happened to the one before:',
    '#   seedling-ctl take-over --recovery-key FILE',
    '# Keep it on paper or on a stick, on no machine of the grove.',
    `${keyPrefix}${seed}`,
    '',
  ].join('\n');
}

/**
 * Finds the seed in the text of a recovery key file, or returns null. A seed that was typed from paper may
 * have capitals, and blanks between its digits.
 */
export function seedInRecoveryKeyFile(text: string): string | null {
  const [, written = ''] = /grove-recovery:([0-9a-f\s-]*)/i.exec(text) ?? [];
  const [word = ''] = written.toLowerCase().trimStart().split(/\s/, 1);
  const seed = isHex(word, 32) ? word : written.toLowerCase().replace(/[\s-]/g, '');
  return isHex(seed, 32) ? seed : null;
}

export const recoveryKeyFileRule = `a recovery key is a word that begins with ${keyPrefix}`;

/**
 * The name of the key's file in the data directory of the node that made the key. It includes the grove's id,
 * so that a node that changes groves neither loses a key nor uses one twice.
 */
export function recoveryKeyFileName(groveId: string): string {
  return `recovery-${groveId}.key`;
}

export function isRecoveryKeyFileName(name: string): boolean {
  return /^recovery-[0-9a-f-]{36}\.key$/.test(name);
}
