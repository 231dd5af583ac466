/** Problems with the keys of operators: mistakes in `authorized_keys`, and keys that a restore brought back. */
import type { AuthorisedKeys, Problem } from '../../operator/index.ts';

const shownMax = 10;

/** Whoever is locked out by a mistake in the file cannot read the node's log either. */
export function keysProblems(keys: AuthorisedKeys): readonly Problem[] {
  const mistakes = keys.problems().slice(0, shownMax);
  return [...mistakes.map((message): Problem => ({ code: 'keys-file', message })), ...unconfirmed(keys)];
}

// i[impl restore.keys]
function unconfirmed(keys: AuthorisedKeys): readonly Problem[] {
  const labels = keys.unconfirmed().map(({ label }) => label);
  if (labels.length === 0) return [];
  const more = labels.length > shownMax ? ` and ${labels.length - shownMax} more` : '';
  const message = `this node was restored from a backup, and its operator keys work, also any that was revoked after the backup was made: ${labels.slice(0, shownMax).join(', ')}${more}. Read \`keys list\`, run \`keys revoke\` for each key that is out, then \`keys confirm\``;
  return [{ code: 'keys-unconfirmed', message }];
}
