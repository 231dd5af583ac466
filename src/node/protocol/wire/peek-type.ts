/**
 * Finds the type of a message in the first bytes of its line, before the line is complete. The result only
 * decides how long the line may grow. The strict JSON parser validates the complete line later.
 */
import { endOfString } from '../encoding/canonical-entries.ts';
import { isCapacity } from '../limits.ts';

const backslash = 0x5c;

/**
 * Returns the value of the top-level key `type`. Returns null if the value is not complete within these
 * bytes, or is not a plain ASCII string.
 *
 * Other keys may come first, and nested objects may have a `type` of their own. So the scan skips strings,
 * and counts brackets to know when it is at the top level.
 */
export function peekType(beginning: Uint8Array): string | null {
  let depth = 0;
  let expectsKey = false;
  /** The last string was the top-level key `type`, so its value comes next. */
  let expectsType = false;
  for (let index = 0; index < beginning.length; index += 1) {
    const letter = String.fromCharCode(beginning[index] ?? 0);
    switch (letter) {
      case '"': {
        const end = endOfString(beginning, index);
        if (end === beginning.length) return null;
        if (expectsType) return plainText(beginning, index + 1, end);
        expectsType = expectsKey && plainText(beginning, index + 1, end) === 'type';
        expectsKey = false;
        index = end;
        break;
      }
      case '{':
      case '[':
        // The value of `type` is not a string, or the whole line is a list.
        if (expectsType || (depth === 0 && letter === '[')) return null;
        depth += 1;
        expectsKey = depth === 1;
        break;
      case '}':
      case ']':
        depth -= 1;
        // The message has ended without a type.
        if (depth === 0) return null;
        break;
      case ',':
        expectsKey = depth === 1;
        expectsType = false;
    }
  }
  return null;
}

const capacityHead = /^\{"type":"(?:version|set-aside|history)","capacity":(\d+),/;
const capacityHeadBytesMax = 48;
const decoder = new TextDecoder();

// g[impl capacity.lines]
/**
 * Reads the field `capacity`, the grove's size limit for payloads, from the start of a line. The field must
 * directly follow `type`. Returns undefined if it is absent or invalid.
 */
export function peekCapacity(beginning: Uint8Array): number | undefined {
  const bytes = Number(capacityHead.exec(decoder.decode(beginning.subarray(0, capacityHeadBytesMax)))?.[1]);
  return isCapacity(bytes) ? bytes : undefined;
}

/**
 * Decodes a short ASCII string. Returns null for one with escapes or other characters, because no type is
 * spelled that way.
 */
function plainText(bytes: Uint8Array, start: number, end: number): string | null {
  const piece = bytes.subarray(start, end);
  if (piece.length > 64 || piece.some((byte) => byte === backslash || byte >= 0x80)) return null;
  return String.fromCharCode(...piece);
}
