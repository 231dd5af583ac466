/**
 * Makes text from the network safe for terminals, logs and events. The result has a limited length, fits on
 * one line, and has no control characters or characters that change the writing direction.
 */
import { invisibleCharacters } from '../payload/names.ts';

const invisibleEverywhere = new RegExp(invisibleCharacters.source, 'gu');

// g[impl read.printable]
/**
 * Cuts `text` after `charactersMax` characters with an ellipsis, and writes invisible characters as
 * `\u{hex}`.
 */
export function printable(text: string, charactersMax: number): string {
  // Splitting a huge text into characters is wasteful, so slice it first. A character has at most two UTF-16
  // code units, so the slice still has everything that can be shown.
  const characters = [...text.slice(0, (charactersMax + 1) * 2)];
  const shown = characters.slice(0, charactersMax).join('').replace(invisibleEverywhere, escaped);
  return characters.length > charactersMax ? `${shown}…` : shown;
}

function escaped(character: string): string {
  return `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;
}

/**
 * Whether a thrown value is an error. Use this instead of `instanceof Error`. Inside a sandbox such as
 * Jest's, `instanceof` is false for errors that come from Node or from native modules.
 */
export function isError(thrown: unknown): thrown is Error {
  return typeof thrown === 'object' && thrown !== null && 'message' in thrown && 'stack' in thrown;
}

/** The message of whatever was thrown. */
export function errorText(error: unknown): string {
  return isError(error) ? error.message : String(error);
}

/**
 * Returns the class name of a thrown error, or the type of any other thrown value. Unlike the error's
 * message, this never contains any of the input that caused the error.
 */
export function errorClass(thrown: unknown): string {
  return isError(thrown) ? thrown.constructor?.name || 'Error' : typeof thrown;
}
