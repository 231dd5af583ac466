/** The leader's texts and labels as a terminal or a program's log may show them. */
import { fewOf, printable } from '../../../node/protocol/index.ts';
import { naturalOrder } from '../../../support/text/index.ts';

export const valueCharactersMax = 120;
const sentenceCharactersMax = 2_000;

/** Text from the network, on one line, safe for a terminal. */
export function safe(text: string, charactersMax = valueCharactersMax): string {
  return printable(text, charactersMax);
}

/** Like `safe`, with room for a sentence of the node. */
export function safeSentence(text: string): string {
  return printable(text, sentenceCharactersMax);
}

/** Labels in natural order, made safe: `a, b and 3 more`. */
export function labelList(labels: readonly string[], shownMax = 20): string {
  const shown = labels.toSorted(naturalOrder).map((label) => safe(label));
  return fewOf(shown, shownMax);
}

export function labelsOf(members: readonly { readonly label: string }[]): readonly string[] {
  return members.map(({ label }) => label);
}
