/** The node's messages as the page shows them: they begin in lower case, as on the command line, and quote commands in backticks. */
import { useContext } from 'preact/hooks';
import { InDialog, withControls } from './control-words.ts';

/** Ends a message with a full stop. Its first word may be a name, such as `db-password`, and so keeps its case. */
export function sentence(text: string): string {
  return /[.!?…]$/.test(text) ? text : `${text}.`;
}

/** For texts that never begin with a name, such as `next`. */
export function capitalised(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** The first words of the commands that messages quote. */
const commandWords = `seedling-ctl seedlingd sysctl systemctl journalctl apply apps audit backup capacity check diagnose dismiss doctor
  events export found-again grove group hand-over history invite join keys leave mappings members param params peers recovery-key rename
  restart restore retry revert revoke rollout set signers standby status take-over token trial undo undone unmap unset`;

/** A command or a flag in backticks. Any other backtick belongs to a label or a value, and stays. */
const command = new RegExp(
  `(?<![\\p{L}\\p{N}])\`((?:(?:${commandWords.split(/\s+/).join('|')})(?= |\`)|--)[^\`]*)\``,
  'u',
);

/** Text and commands in turns, text first. The backticks only choose the font. */
export function splitCommands(text: string): readonly string[] {
  return text.split(command);
}

export function Sentence({ text }: { readonly text: string }) {
  return <WithCommands text={sentence(text)} />;
}

/** Renders the text, and its commands as code. */
export function WithCommands({ text }: { readonly text: string }) {
  const parts = splitCommands(useContext(InDialog) ? withControls(text) : text);
  return <>{parts.map((part, index) => (index % 2 === 0 ? part : <code key={part}>{part}</code>))}</>;
}
