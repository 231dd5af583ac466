/**
 * Which of two payloads is newer, written down a second time from the rules: a mistake in the program's own
 * order must not hide itself from the checks.
 */
import type { VersionId } from '../../node/protocol/types.ts';

// As sort keys: where they first differ, the greater one is newer. Fingerprints count the other way round.
const smallerFirst = (hex: string) =>
  hex.replace(/./g, (digit) => (15 - Number.parseInt(digit, 16)).toString(16));
const larger = (number: string) => number.padStart(16, '0');
const lowerFirst = (number: string) => (10 ** 15 - Number(number)).toString().padStart(16, '0');

function sortKey({ termChain = '/1', seq }: VersionId): readonly string[] {
  const [head = '', ...steps] = termChain.split('/');
  const [recovery, beginner = ''] = head.split('.');
  const began = head === '' ? ['', ''] : [larger(recovery ?? ''), smallerFirst(beginner)];
  const terms = steps.flatMap((step) => {
    const [issue = '', rank, successor = ''] = step.split('.');
    return rank === undefined
      ? [larger(issue), '']
      : [larger(issue), 'follows', lowerFirst(rank), smallerFirst(successor)];
  });
  return [...began, ...terms, larger(`${seq}`)];
}

/**
 * Compares term and number only. Two different payloads with the same number form a fork, and neither is
 * newer.
 */
export function isNewerByTheRules(version: VersionId, than: VersionId): boolean {
  if (version.termChain === than.termChain) return version.seq > than.seq;
  const [keys, others] = [sortKey(version), sortKey(than)];
  const index = keys.findIndex((key, at) => key !== others[at]);
  return index >= 0 && (keys[index] ?? '') > (others[index] ?? '');
}
