/**
 * The rules for the names of params and apps, and for the labels of members. The leader and all members must
 * agree on what is valid. So the character classes are written out here, instead of using the runtime's
 * Unicode tables, which differ between its releases.
 */
import { labelCharactersMax } from '../limits.ts';

const namePattern = /^[a-zA-Z][a-zA-Z0-9-]{1,61}[a-zA-Z0-9]$/;

/** Describes a valid name in words. This text is appended to error messages about an invalid name. */
export const nameRule =
  '3 to 63 letters, digits and hyphens, beginning with a letter and not ending with a hyphen';

// g[impl payload.names]
/** Whether a text is a valid name for a param or an app. */
export function isName(text: string): boolean;
export function isName(value: unknown): value is string;
export function isName(text: unknown): boolean {
  return typeof text === 'string' && namePattern.test(text);
}

/**
 * A pseudo-param whose value is the member's own label. An app param can follow it like a real param. The dot
 * ensures that no real param has this name.
 */
export const memberLabelName = 'member.label';

export function isFollowable(name: string): boolean {
  return isName(name) || name === memberLabelName;
}

/**
 * Matches the characters that could make two different labels look alike, or make a label look like terminal
 * output. These are control characters, the soft hyphen, zero-width characters, line and paragraph
 * separators, bidirectional controls, interlinear marks, tags and lone surrogates.
 */
export const invisibleCharacters =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: refusing them is the point
  /[\u{0}-\u{1f}\u{7f}-\u{9f}\u{ad}\u{61c}\u{180e}\u{200b}-\u{200f}\u{2028}-\u{202e}\u{2060}-\u{206f}\u{d800}-\u{dfff}\u{feff}\u{fff9}-\u{fffb}\u{e0000}-\u{e007f}]/u;

// g[impl payload.labels]
/** Returns a message that says what is wrong with a member's label, or null if the label is valid. */
export function labelProblem(label: string): string | null {
  // Check the number of code units first, so that a huge text is never split into characters.
  if (label.length > labelCharactersMax * 2 || [...label].length > labelCharactersMax) {
    return `is longer than ${labelCharactersMax} characters`;
  }
  if (label.length === 0) return 'is empty';
  if (invisibleCharacters.test(label)) return 'has a control, zero-width or direction-changing character';
  if (label.normalize('NFC') !== label) return 'is not in Unicode normal form C';
  return null;
}
