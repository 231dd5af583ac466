/**
 * Problems with the keys of operators: mistakes in `authorized_keys`, keys that a restore brought back, and
 * what revoked keys made.
 */
import type { AuthorisedKeys, Problem, RevokedKey } from '../../node/operator/index.ts';
import { problemOf } from '../../node/protocol/index.ts';

const shownMax = 10;

/** Whoever is locked out by a mistake in the file cannot read the node's log either. */
export function keysProblems(keys: AuthorisedKeys, revoked: readonly RevokedKey[] = []): readonly Problem[] {
  const mistakes = keys.problems().slice(0, shownMax);
  const labels = keys.unconfirmed().map(({ label }) => label);
  return [
    ...mistakes.map((mistake) => problemOf('keys-file', mistake)),
    ...(labels.length === 0 ? [] : [problemOf('keys-unconfirmed', labels)]),
    ...revoked.slice(0, shownMax).map((key) => problemOf('key-legacy', key)),
  ];
}
