/**
 * The one rule by which text is fitted to a terminal. People copy commands from it and search it for phrases.
 * So a line is broken after a punctuation mark where possible, and otherwise at a blank. A command, a token,
 * a path and a URL are never broken: one that is too long stands on a line of its own. A command is text in
 * backticks, or runs from the name of a program to the end of its clause.
 */

export const columnsDefault = 80;

const program = '(?:sudo )?(?:seedling-ctl|seedlingd|grove-sim|systemctl|journalctl|ssh-keygen) ';
/** A line that is one command, perhaps at the end of a pipe, or that sets variables. */
const commandLine = new RegExp(`^(?:[^\`]*[|&] | *)${program}|^ *export \\w+=`);
const commandInText = `(?<=: | {2}|\\b(?:[Ss]ee|[Rr]un|use|with) )${program}(?:"[^"]*"|'[^']*'|(?![,;.] ).)*\\S?`;
const blanksAndWord = new RegExp(`( *)(${commandInText}|(?:\`[^\`]*\`|[^ ])+)`, 'g');
const copiedWhole = /[ /]|grove(?:token)?\d+:|\b[0-9a-f]{64}\b/;
/** A shortened value is of no use to copy, even if it has a slash, as base64 has. */
const shortened = /^\S*…\S*$/;
// biome-ignore lint/suspicious/noControlCharactersInRegex: a colour begins with the escape character
const colour = /\u001b\[\d+m/g;
const colourOrCharacter = new RegExp(`${colour.source}|.`, 'gu');
const wide =
  /\p{Script=Han}|\p{Script=Hangul}|\p{Script=Katakana}|\p{Script=Hiragana}|\p{Emoji_Presentation}/gu;

interface Word {
  readonly blanks: string;
  readonly text: string;
}

/** Lines that fit stay as they are. Another word that is longer than a line is cut into pieces. */
export function fitColumns(text: string, columns = Number.POSITIVE_INFINITY): string {
  return text
    .split('\n')
    .flatMap((line) => (columnsOf(line) <= columns || commandLine.test(line) ? line : broken(line, columns)))
    .join('\n');
}

/** The columns that a text takes on a terminal; close enough for labels. */
export function columnsOf(text: string): number {
  return [...text.replace(colour, '')].length + (text.match(wide)?.length ?? 0);
}

function broken(text: string, columns: number): readonly string[] {
  const indent = hangingIndent(text, columns);
  const lines: string[] = [];
  let line = '';
  for (const clause of clausesOf(text, columns)) {
    const whole = columnsOf(clause.map((word) => word.blanks + word.text).join(''));
    // A short beginning such as `error:` does not stay alone on its line.
    const staysWhole = indent + whole - 1 <= columns && columnsOf(line) > indent + columns / 8;
    for (const [index, word] of clause.entries()) {
      const needed = index === 0 && staysWhole ? whole : columnsOf(word.blanks + word.text);
      if (line === '' || columnsOf(line) + needed <= columns) line += word.blanks + word.text;
      else {
        lines.push(line);
        const fitting = [indent, 2, 0].find((blanks) => blanks + columnsOf(word.text) <= columns) ?? 2;
        line = ' '.repeat(fitting) + word.text;
      }
    }
  }
  return [...lines, line];
}

/** In `name  text`, further lines begin below the text. Otherwise they are indented by two more blanks. */
function hangingIndent(line: string, columns: number): number {
  const start = line.replace(colour, '').slice(0, columns / 2);
  const name = /^ *\S.*? {2,}(?=\S)/.exec(start)?.[0];
  return name === undefined ? start.length - start.trimStart().length + 2 : columnsOf(name);
}

function clausesOf(line: string, columns: number): readonly (readonly Word[])[] {
  const clauses: Word[][] = [[]];
  for (const { 1: blanks = '', 2: text = '', index } of line.matchAll(blanksAndWord)) {
    const room = columns - (index === 0 ? Math.min(blanks.length, columns / 2) : 2);
    const isCopied = copiedWhole.test(text) && !shortened.test(text);
    const pieces = columnsOf(text) <= room || isCopied ? [text] : piecesOf(text, room);
    clauses.at(-1)?.push(...pieces.map((piece) => ({ blanks, text: piece })));
    if (/[.,:;?]$/.test(text)) clauses.push([]);
  }
  return clauses;
}

function piecesOf(word: string, columns: number): readonly string[] {
  const pieces: string[] = [];
  let piece = '';
  for (const [character] of word.matchAll(colourOrCharacter)) {
    if (columnsOf(piece + character) > columns) {
      pieces.push(piece);
      piece = '';
    }
    piece += character;
  }
  return [...pieces, piece];
}
