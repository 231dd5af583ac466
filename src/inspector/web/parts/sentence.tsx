/**
 * The node's messages as the page shows them: they begin in lower case, as on the command line, and quote
 * commands in backticks.
 */
import { useContext } from 'preact/hooks';
import { InDialog, withControls, withViews } from './control-words.ts';

/** A message as a whole sentence. */
export function sentence(text: string): string {
  return withEndMark(opened(text));
}

export function withEndMark(text: string): string {
  return /[.!?…]$/.test(text) ? text : `${text}.`;
}

/**
 * The words with which messages begin. Any other first word is a name, such as `db-password`, and keeps its
 * case.
 */
const openingWords = `a after all an another both cannot could each every give if it its more neither new no nobody none not nothing one only
  other several some that the there these this those too when with without accepting joining leaving pruning publishing undid`;
const opening = new RegExp(`^(?:(?:${openingWords.split(/\s+/).join('|')}) |(?:version|trial) \\d)`);

/** Begins a message with a capital, unless it begins with a name. */
export function opened(text: string): string {
  // The mistakes of a file have a line each.
  return (opening.test(text) ? capitalised(text) : text).replace(/^line (?=\d)/gm, 'Line ');
}

/** For texts that never begin with a name, such as `next`. */
export function capitalised(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/**
 * Whole words between backticks. Any other backtick belongs to a label or to a value in quotes, and stays.
 */
const command = /(?<![\p{L}\p{N}])`(?<!“[^”]*)([^`]+)`(?![\p{L}\p{N}])/u;

/** Text and commands in turns, text first. The backticks only choose the font. */
export function splitCommands(text: string): readonly string[] {
  return text.split(command);
}

export function Sentence({ text }: { readonly text: string }) {
  return <WithCommands text={sentence(text)} />;
}

export function Paragraph({ text, class: name }: { readonly text: string; readonly class?: string }) {
  return (
    <p class={name}>
      <Sentence text={text} />
    </p>
  );
}

/** The node escapes the line ends of a quoted value, as it must for a terminal. */
export function withLineEnds(text: string): string {
  return text.replace(/(?:\\u\{d\})?\\u\{a\}/g, '↵');
}

/** Renders the text, and its commands as code. */
export function WithCommands({ text }: { readonly text: string }) {
  const parts = splitCommands(withLineEnds(withViews(useContext(InDialog) ? withControls(text) : text)));
  return <>{parts.map((part, index) => (index % 2 === 0 ? part : <code key={part}>{part}</code>))}</>;
}
