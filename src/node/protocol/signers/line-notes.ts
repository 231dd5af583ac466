/**
 * To set up a new machine, an operator pastes an install command there. That command also names the signers
 * that the machine will trust. This file has the warnings for a command that names no signers, or outdated
 * ones.
 */
import { reportedSigners, type ShownSigners, shownSigners, signersText } from './reported-signers.ts';
import type { SignerList } from './signer-list.ts';

/**
 * This warning deliberately does not suggest the keys that have signed the grove's apps. The suggestion would
 * come from the leader, and a compromised leader would suggest the attacker's key.
 */
export const noSignerNote =
  'The grove has signed apps, and this line trusts no signer: name their keys with --signer, unless the machines list them already.';

export function comparedListNotes(
  newest: (ShownSigners & { readonly digest: string; readonly source: string }) | null,
  list: SignerList,
): readonly string[] {
  const given = reportedSigners(list);
  if (newest === null || given.serial > newest.serial) return [];
  const words = `The newest is ${signersText(newest)}, ${newest.source}.`;
  if (given.digest !== newest.digest)
    return [
      `These signers differ from the newest list, and an older list may have a retired key (${signersText(shownSigners(given))}). ${words}`,
    ];
  return given.serial === newest.serial
    ? []
    : [
        `These signers lack the serial number ${newest.serial}, so a machine with them would take an older list. ${words}`,
      ];
}
