/** The line that an operator pastes on a new machine. */
import { type SignerList, signerLines } from '../signers/signer-list.ts';

/**
 * Builds the command line that joins a machine to the grove. The line first makes the machine trust the keys
 * of the apps' signers, so that they are in place when its first version arrives. `join` is the command that
 * joins, which is different on a machine where Grove was not installed as a package.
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
