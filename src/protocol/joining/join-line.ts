/** The line that an operator pastes on a new machine. */
import type { SignerKey } from '../payload/signed-app.ts';

// i[impl signing.line]
/** The keys come first, so that the machine's first version finds them. `join`: how a node without the package is started. */
export function joinLine(
  token: string,
  signers: readonly SignerKey[],
  join = 'sudo seedling-ctl join',
): string {
  const keys = signers.map(({ key }) => `"${key}"`).join(' ');
  // The token comes from the leader, and root's shell reads the line. A real token has none of these characters.
  const word = token.replace(/[^\w.:-]/g, '');
  return `${keys === '' ? '' : `sudo seedling-ctl apps trust ${keys} && `}${join} ${word}`;
}
