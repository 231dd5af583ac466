/**
 * Makes text from the network safe for terminals, logs and events: bounded, on one line, and without control
 * or direction characters.
 */
import { invisibleCharacters } from '../payload/names.ts';

const invisibleEverywhere = new RegExp(invisibleCharacters.source, 'gu');

// g[impl read.printable]
/**
 * Cuts `text` after `charactersMax` characters with an ellipsis, and writes invisible characters as
 * `\u{hex}`.
 */
export function printable(text: string, charactersMax: number): string {
  // A character has at most two UTF-16 code units, so the text beyond this slice can never be shown, and need
  // not be split into characters.
  const characters = [...text.slice(0, (charactersMax + 1) * 2)];
  const shown = characters.slice(0, charactersMax).join('').replace(invisibleEverywhere, escaped);
  return characters.length > charactersMax ? `${shown}…` : shown;
}

function escaped(character: string): string {
  return `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;
}

/**
 * Whether a thrown value is an error. Use this instead of `instanceof Error`, which is false inside a sandbox
 * such as Jest's for the errors of Node and of native modules.
 */
export function isError(thrown: unknown): thrown is Error {
  return typeof thrown === 'object' && thrown !== null && 'message' in thrown && 'stack' in thrown;
}

/** The message of whatever was thrown. */
export function errorText(error: unknown): string {
  return isError(error) ? error.message : String(error);
}

/**
 * The class of a thrown error, or the type of any other thrown value. Unlike a message, it quotes no input.
 */
export function errorClass(thrown: unknown): string {
  return isError(thrown) ? thrown.constructor?.name || 'Error' : typeof thrown;
}
