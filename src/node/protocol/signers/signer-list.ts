/**
 * The list of the keys whose signed apps a machine runs. It has one format in git, in the line for a new
 * machine, in the definition that replaces it, and in root's file:
 *
 *     # serial 2
 *     safe ssh-ed25519 AAAA…
 *     daily ssh-ed25519 AAAA… a comment
 *
 * The problem: a wrong list can be fixed only by a key that it contains, and a stolen leader can publish
 * every list that was ever signed. So a machine takes a list only if the key that signed it stays trusted,
 * the key from the safe stays trusted, and no retired key can come back. The serial number orders the lists.
 * It stands in a comment, so that OpenSSH reads the file too.
 */
import type { Result } from '../types.ts';
import { fingerprintOfSshKey, isSshKeyType } from './ssh-key.ts';

export interface SignerKey {
  /**
   * Type and key without a comment: `ssh-ed25519 AAAA…`. It has no character that a shell reads inside
   * quotes.
   */
  readonly key: string;
  /** The key's fingerprint, in the same form as `SignedApp.signer`. */
  readonly fingerprint: string;
  /**
   * The name that stands before the key. Absent if there is none, or if a shell would interpret it even
   * inside quotes.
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
 * special meaning: a list that is signed by any other key cannot remove this key from a machine.
 */
const safeName = 'safe';
const serialComment = /(?:^|\s)#\s*serial[\s:]*(\d.*)$/i;
/** Matches the base64 of any public SSH key, which always begins with `AAAA` and is longer than this. */
const anyKey = /AAAA[A-Za-z0-9+/]{40}/;

/**
 * Empty lines and lines that begin with `#` are skipped. The serial number may also end the line of a key.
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

/** Reads a line of a `.pub` file, or a line of OpenSSH's allowed signers that has no options. */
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
 * Writes the list with one key on each line, for arguments and requests. The serial number ends the last
 * line, where a program that does not know serial numbers takes it for the key's comment.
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

/** The fingerprint of the key from the safe; null for a list that does not name one. */
export function safeKeyOf({ keys }: SignerList): string | null {
  return keys.find(({ name }) => name === safeName)?.fingerprint ?? null;
}

// g[impl signers.own-key]
/**
 * Says why no machine accepts this list when `signer` signs it, in words that follow "a list of signers".
 * Returns null if a machine may accept it.
 */
export function signedListProblem(list: AppSigners, signer: string): string | null {
  const [problem] = list.problems;
  if (problem !== undefined) return `whose ${problem}`;
  if (list.serial === 0) return 'that has no line "# serial NUMBER"';
  return listsKey(list, signer) ? null : `that lacks the key that signs it, ${signer}`;
}

// g[impl signers.order] g[impl signers.safe]
/**
 * Says why a machine with the list `present` refuses the new list, in words that follow "a list of signers".
 * Returns null if it accepts the list.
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
  // Adding a key requires a higher serial number. Otherwise, after root has deleted a key by hand, a repair
  // or another list with the same number could bring it back.
  const addsKey = list.keys.some(({ fingerprint }) => !listsKey(present, fingerprint));
  return addsKey && list.serial === present.serial
    ? `that adds a key, which needs a higher serial number than ${present.serial}`
    : null;
}
