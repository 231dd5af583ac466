/** How a problem of a params file quotes a name, which may be of any length and have any character. */
import { printable } from '../node/protocol/index.ts';

const nameCharactersMax = 80;

export function shownName(name: string): string {
  return printable(name, nameCharactersMax);
}
