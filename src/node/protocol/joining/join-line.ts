/** The line that an operator pastes on a new machine. */
import { type SignerList, signerLines } from '../signers/signer-list.ts';

/**
 * Builds the command line. It trusts the signers' keys before it joins, so that they are in place when the
 * machine's first version arrives. `join` is the command that joins, which differs for a node without the
 * package.
 */
export function joinLine(
  token: string,
  signers: SignerList = { serial: 0, keys: [] },
  join = 'sudo seedling-ctl join',
): string {
  const keys = signerLines(signers)
    .map((line) => `"${line}"`)
    .join(' ');
  // Remove whatever a shell could interpret, because the token comes from the leader and root's shell runs
  // the line. A real token has no such characters.
  const word = token.replace(/[^\w.:-]/g, '');
  return `${keys === '' ? '' : `sudo seedling-ctl apps trust ${keys} && `}${join} ${word}`;
}
