/**
 * The rules for the names of params and apps, and for the labels of members. The leader and all members must
 * agree on every result, so the character classes are written out. The runtime's Unicode tables differ
 * between its releases.
 */
import { labelCharactersMax } from '../limits.ts';

const namePattern = /^[a-zA-Z][a-zA-Z0-9-]{1,61}[a-zA-Z0-9]$/;

/** The rule for valid names in words. Error messages about an invalid name end with it. */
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
 * The name that an app param follows to get the label of its member. No param can have this name, because of
 * the dot.
 */
export const memberLabelName = 'member.label';

export function isFollowable(name: string): boolean {
  return isName(name) || name === memberLabelName;
}

/**
 * Control characters, soft hyphen, zero-width characters, line and paragraph separators, bidirectional
 * controls, interlinear marks, tags, lone surrogates: anything that lets two labels look alike or one look
 * like terminal output.
 */
export const invisibleCharacters =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: refusing them is the point
  /[\u{0}-\u{1f}\u{7f}-\u{9f}\u{ad}\u{61c}\u{180e}\u{200b}-\u{200f}\u{2028}-\u{202e}\u{2060}-\u{206f}\u{d800}-\u{dfff}\u{feff}\u{fff9}-\u{fffb}\u{e0000}-\u{e007f}]/u;

// g[impl payload.labels]
/** What is wrong with a member's label, for a person; null when nothing is. */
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
