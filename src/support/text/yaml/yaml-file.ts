/**
 * Reads a YAML or JSON file within limits and reports every mistake with its line. The callers interpret the
 * fields.
 */
import {
  Composer,
  type CST,
  type Document,
  isAlias,
  isCollection,
  isMap,
  isPair,
  isScalar,
  Lexer,
  LineCounter,
  type Node,
  type Pair,
  Parser,
  type Scalar,
  type ScalarTag,
} from 'yaml';
import { memoized, printable, utf8Length } from '../../../node/protocol/index.ts';
import { withoutByteOrderMark, withoutCodeFence } from '../index.ts';
import type { FileProblem } from './file-problem.ts';

/** Mistakes that are reported of one file. */
export const problemsMax = 20;
const problemCharactersMax = 512;
const shownTextCharactersMax = 60;
/** Nesting levels. The YAML library recurses, so deeper files would overflow the stack. */
const depthMax = 32;
/** Fields and items of lists. The largest app with its operations needs 12,000. */
const entriesDefaultMax = 16_384;
/** Words, marks, runs of blanks and line ends: the library keeps an object for each. */
const lexemesPerEntryMax = 12;

interface EntriesLimit {
  readonly entriesMax?: number;
  /** Follows the refusal of a file with too many entries, and names the limit that its author has to keep. */
  readonly limitText?: string;
}

const entryMarks: ReadonlySet<string> = new Set([':', '-', ',', '?', '---', '...']);

/**
 * Callers read such a value as it is written. The library would decode it, and its builds differ in what they
 * accept as base64.
 */
const undecodedBinary: ScalarTag = { tag: 'tag:yaml.org,2002:binary', resolve: () => new Uint8Array() };

export class YamlFile {
  /** Null when the text is no YAML, or empty. */
  readonly root: Node | null;
  /** Where aliases are looked up. */
  readonly document: Document | null;
  readonly #text: string;
  readonly #lines = new LineCounter();
  readonly #problems: FileProblem[] = [];
  readonly #warnings: FileProblem[] = [];

  constructor(text: string, bytesMax: number, limit: EntriesLimit = {}) {
    this.#text = withoutCodeFence(withoutByteOrderMark(text));
    this.document = this.#parse(bytesMax, limit);
    this.root = this.#problems.length === 0 ? ((this.document?.contents ?? null) as Node | null) : null;
  }

  /** The first 20 mistakes of the file. */
  get problems(): readonly FileProblem[] {
    return this.#problems.slice(0, problemsMax);
  }

  /** Values that the author may have meant differently. */
  get warnings(): readonly FileProblem[] {
    return this.#warnings.slice(0, problemsMax);
  }

  /** The line, from 1, of an offset in the text. */
  lineAt(at: number): number {
    return Math.max(1, this.#lines.linePos(at).line);
  }

  /** The line of the first `text` from an offset on, or the line of that offset. */
  lineOf(text: string, from: number): number {
    return this.lineAt(Math.max(from, this.#text.indexOf(text, from)));
  }

  /**
   * The line of the file that has this line of a block (`name: |`); null when no block begins at the offset.
   */
  lineInBlock(from: number, line: number): number | null {
    return /^[^\n:]*: +\|/.test(this.#text.slice(from, from + shownTextCharactersMax))
      ? this.lineAt(from) + line
      : null;
  }

  report(at: number, field: string, problem: string): never[] {
    const line = this.lineAt(at);
    this.#problems.push({ line, field, problem: printable(problem, problemCharactersMax) });
    return [];
  }

  /** Names something that the author may have meant differently. */
  warn(at: number, problem: string, field = 'file'): void {
    const { line, col } = this.#lines.linePos(at);
    this.#warnings.push({ line, column: col, field, problem: printable(problem, problemCharactersMax) });
  }

  /** Returns the one document with content, and ignores the empty document after a trailing `---`. */
  #parse(bytesMax: number, limit: EntriesLimit): Document | null {
    const lexemes: string[] = [];
    const tokens: CST.Token[] = [];
    const tooMuch =
      this.#tooLong(bytesMax) ?? this.#lex(limit, lexemes) ?? this.#nest(lexemes, tokens) ?? this.#richText();
    if (tooMuch !== null) {
      this.#problems.push(tooMuch);
      return null;
    }
    // `uniqueKeys` takes quadratic time: the library compares each key with all before it.
    const composer = new Composer({ schema: 'core', customTags: [undecodedBinary], uniqueKeys: false });
    const documents = withoutStacks(() => [...composer.compose(tokens)]);
    const partsIn = memoized((document: Document.Parsed) => partsOf(document.contents));
    this.#reportNoBreakSpaces();
    const hasErrors = documents.some(({ errors }) => errors.length > 0);
    const fence = hasErrors ? this.#text.search(/^(?:```|~~~)/m) : -1;
    if (fence === -1) this.#reportUsualSuspect(hasErrors);
    else this.#reportSyntax(fence, 'has a Markdown fence: keep only the lines inside it');
    for (const document of this.#problems.length === 0 ? documents : []) {
      for (const { code, message, pos } of [...document.errors, ...document.warnings])
        this.#reportSyntax(pos[0], syntaxProblem(code, message, this.#text, pos[0]));
      this.#reportDuplicates(partsIn(document));
    }
    const [first, second] = documents.filter(({ contents }) => !isEmpty(contents));
    if (second !== undefined)
      this.#reportSyntax(offset(second.contents), 'has a second document after ---: keep one');
    if (first !== undefined && this.#problems.length === 0) {
      const parts = partsIn(first);
      this.#checkMarks(parts);
      for (const { node, parent } of parts)
        if (isScalar(node) && !(isPair(parent) && parent.key === node)) this.#findCutText(node);
    }
    return first ?? null;
  }

  #reportDuplicates(parts: readonly Part[]): void {
    for (const { node } of parts) {
      if (!isMap(node)) continue;
      const seen = new Set<unknown>();
      for (const { key } of node.items) {
        if (!isScalar(key)) continue;
        if (seen.has(key.value))
          this.#reportSyntax(offset(key), syntaxProblem('DUPLICATE_KEY', '', this.#text, offset(key)));
        seen.add(key.value);
      }
    }
  }

  /** Web pages indent with these, and YAML takes them for letters of a name. */
  #reportNoBreakSpaces(): void {
    const at = this.#text.search(/^\u00a0/m);
    if (at !== -1)
      this.#reportSyntax(at, 'has a no-break space at the beginning of a line: type ordinary ones');
  }

  /**
   * Reports tabs and JSON comments first: the parser reads them as text, or reports a misleading error
   * further down.
   */
  #reportUsualSuspect(hasErrors: boolean): void {
    const isJson = /^\s*(?:[[{]|\/[/*])/.test(this.#text);
    const at = this.#text.search(isJson ? /^[ \t]*\/[/*]/m : /^ *\t[^\S\n]*\S/m);
    if (at === -1 || !(isJson || hasErrors)) return;
    const problem = isJson ? 'has a comment that begins with a slash: write # instead' : '';
    this.#reportSyntax(at, problem || syntaxProblem('TAB_AS_INDENT', '', this.#text, at));
  }

  /**
   * Unquoted text that begins with `!` or `&` silently loses its first word in YAML, so it is reported as a
   * mistake.
   */
  #checkMarks(parts: readonly Part[]): void {
    const used = new Set<string>();
    for (const { node, parent } of parts) {
      if (isAlias(node)) used.add(node.source);
      else if (isPair(node)) this.#checkBraces(node, parent);
    }
    for (const { node } of parts) {
      if (!isScalar(node) && !isCollection(node)) continue;
      if (node.tag === '!') this.#reportMark(node, '!');
      else if (isScalar(node) && node.anchor !== undefined && !used.has(node.anchor))
        this.#reportMark(node, `&${node.anchor}`);
    }
  }

  /**
   * Without quotes `{{name}}` is a map whose only name is a map, and `[::]:7891` within a list is one named
   * by a list.
   */
  #checkBraces({ key, value }: Pair, parent: unknown): void {
    if (!isCollection(key) || key.flow !== true) return;
    const isDouble = this.#text.startsWith('{{', offset(parent));
    const from = isDouble ? offset(parent) : offset(key);
    if (this.#text.slice(0, from).trimEnd().endsWith('?')) return;
    const last = isDouble ? parent : (value ?? key);
    const whole = this.#text.slice(from, (last as Node).range?.[1] ?? from + 1);
    const [shown] = whole.split('\n', 1);
    this.#reportSyntax(
      from,
      `has ${shown} without quotes, which YAML takes for a list or a map: write "${shown}"`,
    );
  }

  #reportMark(node: Node, mark: string): void {
    const at = Math.max(0, this.#text.lastIndexOf(mark, offset(node)));
    this.#reportSyntax(at, syntaxProblem('TAG_RESOLVE_FAILED', '', this.#text, at));
  }

  /**
   * YAML ends an unquoted text before ` #`, also in `Room #5` and `#general`. Comments mostly have a blank
   * after the `#`.
   */
  #findCutText({ type, value, range, source }: Scalar): void {
    if (type !== 'PLAIN' || (typeof value !== 'string' && value !== null)) return;
    if (source === '~')
      this.warn(
        range?.[0] ?? 0,
        'has `~`, which is read as nothing. For the home directory write its whole path; otherwise leave the field empty',
      );
    if (value !== null) this.#findCurlyQuotes(value, range?.[0] ?? 0);
    const end = range?.[1] ?? this.#text.length;
    const comment = /^[ \t]*#(?![\s#]).*/.exec(this.#text.slice(end))?.[0];
    if (comment === undefined) return;
    const whole = `${value ?? ''}${comment}`.trim();
    const [shown, read] = [whole, value ?? ''].map((text) => printable(text, shownTextCharactersMax));
    const reading = read === '' ? 'is read as empty' : `is read as "${read}"`;
    const problem = `has \`${shown}\` without quotes, which ${reading} and a comment. For the whole text write "${shown}"; for a comment put a blank after the #`;
    this.warn(end + comment.indexOf('#'), problem);
  }

  /** Word processors turn typed quotes into curly ones, which are letters to YAML. */
  #findCurlyQuotes(text: string, at: number): void {
    const inner = /^[“”„«»‘’‚‹›](.*)[“”«»‘’‹›]$/s.exec(text)?.[1];
    if (inner === undefined) return;
    const [whole, bare] = [text, inner].map((part) => printable(part, shownTextCharactersMax));
    const problem = `has \`${whole}\`, whose curly quotes are read as part of the text. For ${bare} alone write "${bare}"; to keep them write "${whole}"`;
    this.warn(at, problem);
  }

  /** One mistake a line: the others follow from it. */
  #reportSyntax(at: number, problem: string): void {
    if (this.#problems.length >= problemsMax) return;
    const { line, col } = this.#lines.linePos(at);
    if (this.#problems.some((known) => known.line === line)) return;
    this.#problems.push({
      line: Math.max(1, line),
      column: Math.max(1, col),
      field: 'file',
      problem: printable(problem, problemCharactersMax),
    });
  }

  /** What word processors, and TextEdit on a Mac, save unless told otherwise. */
  #richText(): FileProblem | null {
    const [, rtf, html] = /^\s*(?:\{\\(rtf)|<(?:!doctype )?(html))/i.exec(this.#text) ?? [];
    const format = (rtf ?? html)?.toUpperCase();
    if (format === undefined) return null;
    return { line: 1, field: 'file', problem: `is ${format} and no plain text: save it as plain text` };
  }

  #tooLong(bytesMax: number): FileProblem | null {
    const text = this.#text;
    if (text.length <= bytesMax && utf8Length(text) <= bytesMax) return null;
    return { line: 1, field: 'file', problem: `is longer than ${bytesMax} bytes` };
  }

  /** Fills `lexemes`, and stops at the limit, before the parser makes an object of each. */
  #lex({ entriesMax = entriesDefaultMax, limitText }: EntriesLimit, lexemes: string[]): FileProblem | null {
    const lexemesMax = lexemesPerEntryMax * entriesMax;
    const refusal = (what: string) => {
      const problem = `has more than ${what}${limitText === undefined ? '' : `: ${limitText}`}`;
      return { line: 1, field: 'file', problem };
    };
    let entries = 0;
    let mark = '';
    for (const lexeme of new Lexer().lex(this.#text)) {
      lexemes.push(lexeme);
      if (entryMarks.has(lexeme)) {
        // Between braces a field has a colon and a comma.
        if (lexeme !== ',' || mark !== ':') entries += 1;
        mark = lexeme;
      }
      if (entries > entriesMax) return refusal(`${entriesMax} fields and items`);
      if (lexemes.length > lexemesMax) return refusal(`${lexemesMax} words, blanks and line ends`);
    }
    return null;
  }

  /** Fills `tokens`, and stops at the greatest depth. */
  #nest(lexemes: readonly string[], tokens: CST.Token[]): FileProblem | null {
    const parser = new Parser(this.#lines.addNewLine);
    this.#lines.addNewLine(0);
    for (const lexeme of lexemes) {
      const at = parser.offset;
      for (const token of parser.next(lexeme)) tokens.push(token);
      if (parser.stack.length > depthMax)
        return { line: this.lineAt(at), field: 'file', problem: `is nested more than ${depthMax} deep` };
    }
    tokens.push(...parser.end());
    return null;
  }
}

type Part = { readonly node: unknown; readonly parent: unknown };

/**
 * The nodes and pairs of a document, in the order of the text. The library's `visit` copies its path at every
 * node.
 */
function partsOf(node: unknown, parent: unknown = null, parts: Part[] = []): readonly Part[] {
  parts.push({ node, parent });
  const children = isCollection(node) ? node.items : isPair(node) ? [node.key, node.value] : [];
  for (const child of children) partsOf(child, node, parts);
  return parts;
}

/**
 * The library makes an `Error` of every mistake, and a file may have one in each word. Their stacks would
 * cost more than all else.
 */
function withoutStacks<Result>(parse: () => Result): Result {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return parse();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Nothing, or the word `null`. */
export function isEmpty(node: unknown): boolean {
  return node === null || node === undefined || (isScalar(node) && node.value === null);
}

/** The text of a scalar, as it was written; null for anything else. */
export function textOfScalar(node: unknown): string | null {
  if (!isScalar(node)) return null;
  return typeof node.value === 'string' ? node.value : (node.source ?? String(node.value));
}

/** Where a node begins. */
export function offset(node: unknown): number {
  return (node as Node | null)?.range?.[0] ?? 0;
}

const shownCharactersMax = 40;

/**
 * Explains syntax errors in YAML to users who do not know YAML. Gives the predicate for an error message
 * whose subject is the file. `code` and `message` come from the YAML library; `at` is the offset.
 */
export function syntaxProblem(code: string, message: string, text: string, at: number): string {
  const [line = ''] = text.slice(at, at + shownCharactersMax).split('\n', 1);
  const found = line.trimEnd();
  const [first = ''] = found;
  if (/^[\w-]+:\u00a0/.test(found))
    return `has a no-break space after ${shown(found.split(':', 1)[0] ?? '')}: type an ordinary one`;
  switch (code) {
    case 'TAG_RESOLVE_FAILED':
      return `has a text that begins with ${first}, which YAML takes for a mark of its own: put the whole text in quotes, "${found}"`;
    case 'BAD_SCALAR_START':
      return `has a text that begins with ${first}, which means something else in YAML: put the whole text in quotes, "${found}"`;
    case 'UNEXPECTED_TOKEN':
      return `has ${shown(found)} where a new line was expected: put the whole text in quotes`;
    case 'BLOCK_AS_IMPLICIT_KEY':
      return `has a second colon on a line, after ${shown(found)}: put the text behind the first one in quotes`;
    case 'TAB_AS_INDENT':
      return 'has a tab at the beginning of a line: use spaces';
    case 'DUPLICATE_KEY':
      return `has ${shown(found.split(':', 1)[0] ?? '')} twice: keep one`;
    case 'MULTILINE_IMPLICIT_KEY':
      return `has ${shown(found)} where a name, a colon and a space were expected`;
    case 'BAD_DQ_ESCAPE':
      return `has ${shown(found.slice(0, 2))} between double quotes, which means nothing there: write \\\\ for a backslash, or use single quotes`;
    case 'MISSING_CHAR':
      return /quote/.test(message)
        ? 'has a quote that is not closed'
        : `has ${shown(found)} where a name, a colon and a space were expected`;
    case 'BAD_INDENT':
      return /flow/i.test(message)
        ? 'has a bracket that is not closed'
        : `has a line that begins in another column than those beside it: ${shown(found)}`;
    case 'BAD_ALIAS':
      return `has ${shown(found)}: a text that begins with * needs quotes`;
    default:
      return `is no YAML from ${shown(found)} on`;
  }
}

function shown(text: string): string {
  return text === '' ? 'nothing' : `\`${text}\``;
}
