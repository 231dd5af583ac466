/** The line that an operator pastes on a new machine. */
import { type SignerList, signerLines } from '../signers/signer-list.ts';

/**
 * The keys come first, so that the machine's first version finds them. `join`: how a node without the package
 * is started.
 */
export function joinLine(
  token: string,
  signers: SignerList = { serial: 0, keys: [] },
  join = 'sudo seedling-ctl join',
): string {
  const keys = signerLines(signers)
    .map((line) => `"${line}"`)
    .join(' ');
  // The token comes from the leader, and root's shell reads the line. A real token has none of these
  // characters.
  const word = token.replace(/[^\w.:-]/g, '');
  return `${keys === '' ? '' : `sudo seedling-ctl apps trust ${keys} && `}${join} ${word}`;
}
