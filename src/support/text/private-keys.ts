/**
 * Finds private keys in text formats. Parsers and manuals have a key's header too, so a header counts only
 * with key material after it.
 */

/** A key's material begins within so many characters after its header. */
export const keyCharactersMax = 16_384;
/** The smallest keys have 32 bytes, which are 43 characters of base64. */
const materialCharactersMin = 40;

const header =
  /PRIVATE KEY( BLOCK)?-----(\s|\\[rn]){1,80}([\w+/]{20}|[\w-]{4,20}: |[\w+/=]{1,20}\s+-----END)|PuTTY-User-Key-File-\d: /;
const oneLineKey = /AGE-SECRET-KEY-1[0-9A-Z]{58}|grove-recovery:[0-9a-f]{64}/;
const bodyStart = /(?<!END[A-Z\d ]{1,32})PRIVATE KEY(?: BLOCK)?-----|Private-Lines: \d/;
const bodyEnd = /-----(?:BEGIN|END)|Private-(?:MAC|Hash)/;

/** Every key has one of these, which are quick to find in bytes. */
export const keyMarks = ['PRIVATE KEY', 'PuTTY-User-Key-File-', 'AGE-SECRET-KEY-1', 'grove-recovery:'];

export function hasPrivateKey(text: string): boolean {
  return oneLineKey.test(text) || (header.test(text) && hasKeyMaterial(text));
}

export function hasKeyMaterial(text: string): boolean {
  const [, ...rests] = text.split(bodyStart);
  return rests.some((rest) => {
    const [body = ''] = rest.slice(0, keyCharactersMax).split(bodyEnd, 1);
    // JSON may escape the slashes and plus signs of base64.
    const words = body.replace(/\\\/|\\u002[bf]/gi, '/').match(/[\w+/]{16,}/g) ?? [];
    return words.filter(looksRandom).join('').length >= materialCharactersMin;
  });
}

/**
 * More than half of base64 is capitals and digits. An identifier has few such characters, and a placeholder
 * does not mix upper and lower case.
 */
function looksRandom(word: string): boolean {
  return /[a-z]/.test(word) && /[A-Z]/.test(word) && 4 * word.replace(/[^A-Z\d]/g, '').length >= word.length;
}
