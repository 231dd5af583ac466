/**
 * The list of signers: the SSH keys whose signed apps a machine runs. The list has the same format in git, in
 * the install command for a new machine, in the signed definition that replaces a machine's list, and in the
 * file `/etc/seedling/app-signers`:
 *
 *     # serial 2
 *     safe ssh-ed25519 AAAA…
 *     daily ssh-ed25519 AAAA… a comment
 *
 * Replacing a list has two risks. A wrong list can be fixed only with a key that it contains. And an attacker
 * who controls the leader can replay any list that was ever signed. So a machine accepts a new list only if:
 * - the key that signed the list stays trusted;
 * - the offline backup key, named `safe`, stays trusted, unless that key itself signed the list;
 * - the serial number shows that the list is not an older one, which could bring back a retired key.
 *
 * The serial number is written in a comment, so that OpenSSH can read the file too.
 */
import type { Result } from '../types.ts';
import { fingerprintOfSshKey, isSshKeyType } from './ssh-key.ts';

export interface SignerKey {
  /**
   * The key's type and its base64, without a comment: `ssh-ed25519 AAAA…`. It is safe to put inside quotes in
   * a shell command.
   */
  readonly key: string;
  /** The key's fingerprint, in the same form as `SignedApp.signer`. */
  readonly fingerprint: string;
  /**
   * The name that comes before the key on its line. Absent if there is none, or if it has characters that are
   * unsafe in a quoted shell argument.
   */
  readonly name?: string;
}

export interface SignerList {
  /** 0 for a list without a serial number. */
  readonly serial: number;
  readonly keys: readonly SignerKey[];
}

export interface AppSigners extends SignerList {
  /** One sentence for each refused line. The keys on the other lines are still used. */
  readonly problems: readonly string[];
}

/**
 * The name that marks the backup signing key, which is kept offline in a safe. It is the only name with a
 * special meaning: a machine accepts a new list without the backup key only if the backup key itself signed
 * that list.
 */
const safeName = 'safe';
const serialComment = /(?:^|\s)#\s*serial[\s:]*(\d.*)$/i;
/**
 * Matches the beginning of any public SSH key in base64. Every key starts with `AAAA` and has more than 40
 * further characters.
 */
const anyKey = /AAAA[A-Za-z0-9+/]{40}/;

/**
 * Parses a list of signers. Empty lines and comment lines, which begin with `#`, hold no key. The serial
 * number is read from a comment such as `# serial 2`, either on its own line or after a key.
 */
export function parseAppSigners(text: string): AppSigners {
  const keys = new Map<string, SignerKey>();
  const problems: string[] = [];
  let serial = 0;
  for (const [index, untrimmed] of text.split(/\r\n?|\n/).entries()) {
    const line = untrimmed.trim();
    const refuse = (reason: string) => problems.push(`line ${index + 1} ${reason}`);
    const isComment = line === '' || line.startsWith('#');
    const comment = serialComment.exec(line);
    const number = comment?.[1];
    if (number !== undefined && (comment?.index === 0 || !isComment)) {
      if (!/^\d{1,15}$/.test(number)) refuse('must end with the serial number, as in "# serial 2"');
      else if (serial !== 0 && serial !== Number(number)) refuse('has a second serial number');
      serial = Math.max(serial, Number(/^\d{1,15}/.exec(number)?.[0]));
    }
    if (isComment) continue;
    const read = readSignerKey(line);
    if (!read.ok) refuse(read.reason);
    else if (keys.get(read.value.fingerprint)?.name !== safeName)
      keys.set(read.value.fingerprint, read.value);
  }
  return { serial, keys: [...keys.values()], problems };
}

/**
 * Reads one key. The line may come from a `.pub` file, or from OpenSSH's `allowed_signers` file as long as it
 * has no options.
 */
function readSignerKey(line: string): Result<SignerKey, string> {
  const refuse = (reason: string) => ({ ok: false, reason }) as const;
  const words = line.trim().split(/\s+/);
  const at = words.findIndex(isSshKeyType);
  if (at === -1) return refuse('is no public SSH key such as "ssh-ed25519 AAAA…"');
  const [before, [type = '', base64 = '', ...comment]] = [words.slice(0, at), words.slice(at)];
  if (anyKey.test(comment.join(' '))) return refuse('has a second key: give each key its own line');
  const [name] = before;
  if (name !== undefined && !/^"?[\p{L}\p{N}_*]/u.test(name))
    return refuse('has a mark before its key: only a name can stand there, and only # begins a comment');
  if (before.length > 1 || /=|^cert-authority/i.test(name ?? ''))
    return refuse('has options or several words before its key: only one name can stand there');
  const fingerprint = fingerprintOfSshKey(type, base64);
  if (fingerprint === null) return refuse('has a key that is damaged or cut short');
  const isPlain = name !== undefined && /^[\w*][\w.@+,*-]{0,63}$/.test(name);
  return { ok: true, value: { key: `${type} ${base64}`, fingerprint, ...(isPlain && { name }) } };
}

/**
 * Formats the list with one key on each line, for use in command arguments and requests. The serial number is
 * appended to the last line. A program that does not know serial numbers then reads it as that key's comment.
 */
export function signerLines({ serial, keys }: SignerList): string[] {
  return keys.map(({ name, key }, index) => {
    const end = serial > 0 && index === keys.length - 1 ? ` # serial ${serial}` : '';
    return `${name === undefined ? '' : `${name} `}${key}${end}`;
  });
}

export function listsKey({ keys }: SignerList, fingerprint: string): boolean {
  return keys.some((key) => key.fingerprint === fingerprint);
}

/**
 * Returns the fingerprint of the offline backup key, which has the name `safe`, or null if the list has no
 * such key.
 */
export function safeKeyOf({ keys }: SignerList): string | null {
  return keys.find(({ name }) => name === safeName)?.fingerprint ?? null;
}

// g[impl signers.own-key]
/**
 * Checks the rules that every signed list must meet, whichever machine gets it. `signer` is the key that
 * signs it. Returns the reason for refusing the list, worded to follow the phrase "a list of signers", or
 * null if there is none.
 */
export function signedListProblem(list: AppSigners, signer: string): string | null {
  const [problem] = list.problems;
  if (problem !== undefined) return `whose ${problem}`;
  if (list.serial === 0) return 'that has no line "# serial NUMBER"';
  return listsKey(list, signer) ? null : `that lacks the key that signs it, ${signer}`;
}

// g[impl signers.order] g[impl signers.safe]
/**
 * Checks whether a machine that has the list `present` accepts `list` as its replacement. Returns the reason
 * for refusing it, worded to follow the phrase "a list of signers", or null if there is none.
 */
export function replacementProblem(present: SignerList, list: AppSigners, signer: string): string | null {
  const problem = signedListProblem(list, signer);
  if (problem !== null) return problem;
  if (list.serial < present.serial)
    return `with a lower serial number (${list.serial}) than the machine's list (${present.serial})`;
  const [safe, presentSafe] = [safeKeyOf(list), safeKeyOf(present)];
  if (presentSafe !== null && safe !== presentSafe && signer !== presentSafe)
    return `that lacks the key from the safe, ${presentSafe}, under the name ${safeName}`;
  if (safe !== null && !listsKey(present, safe))
    return `that lacks the key from the safe: the machine does not trust the key named ${safeName} yet`;
  // A list that adds a key must have a higher serial number. Suppose that root has deleted a key from the
  // machine's list by hand, which leaves the serial number unchanged. Without this rule, a repair could
  // reinstall the old list and bring the key back. So could any other signed list with that serial number.
  const addsKey = list.keys.some(({ fingerprint }) => !listsKey(present, fingerprint));
  return addsKey && list.serial === present.serial
    ? `that adds a key, which needs a higher serial number than ${present.serial}`
    : null;
}
