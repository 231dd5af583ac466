/**
 * Templates of config files: mustache's syntax, read by its parser, without what would make a program of it. Values
 * are data and never read as a template; a name the app does not have is an error with its line.
 *
 * `{{name}}` `{{name | helper}}` `{{{name}}}` `{{#name}}…{{/name}}` (there is a value, and it is not empty)
 * `{{^name}}…{{/name}}` (there is none) `{{! comment }}` `{{=<% %>=}}` (other delimiters, for files full of braces)
 * `{{%crlf}}` at the very beginning (lines end in CRLF) `{{#name?}}…{{/name?}}` (the value is true)
 * `{{#name}}…{{.}}…{{/name}}` (once for each line of the value; a section without `{{.}}` appears only once)
 */
import Mustache from 'mustache';
import { memberLabelName, printable } from '../protocol/index.ts';
import type { Verdict } from '../protocol/types.ts';
import { withHint } from '../text/index.ts';
import type { AppValues } from './rules/app-types.ts';
import {
  bytesHelperName,
  decodedBytes,
  type Helper,
  helperNames,
  helpers,
  plain,
  renderedBytesMax,
  templateDepthMax,
  withCrlf,
} from './rules/index.ts';

export interface TemplateProblem {
  readonly kind: 'template' | 'value';
  /** Of the template, from 1. */
  readonly line: number;
  /** Says which tag; never holds a value. */
  readonly message: string;
}

export interface Rendered {
  readonly text: string;
  /** The content of a file with a part from base64, which `text` lacks. */
  readonly bytes?: Uint8Array;
  /** Names whose value is in the text. */
  readonly used: readonly string[];
  /** Names whose value is in the text, or would be with other values. */
  readonly named: readonly string[];
}

/** A token of mustache's parser. */
type Token = readonly [
  kind: string,
  value: string,
  start: number,
  end: number,
  inner?: readonly Token[] | string | number,
  ...rest: readonly unknown[],
];

const shownCharactersMax = 80;
/** Tags visited and characters read. Nested lists multiply them, also where nothing is written. */
const workMax = 4 * renderedBytesMax;
const lineName = '.';
/** As Ansible, Hiera and .env files write it. */
const trueFlag = /^(?:true|yes|on|1)\n?$/i;
const crlfRequest = /^(\ufeff?)\{\{%crlf\}\}/;
const labelHint = `. For the member's label, give the app a param such as site, and \`follow: {site: ${memberLabelName}}\``;
const bracesHint =
  'To keep the braces of another program, begin the template with {{=<% %>=}} and write params as <% name %>';

/** Thrown and caught in this file only: a template is walked in many small steps. */
class Problem extends Error {
  readonly kind: TemplateProblem['kind'];
  readonly at: number;
  constructor(kind: TemplateProblem['kind'], at: number, message: string) {
    super(message);
    this.kind = kind;
    this.at = at;
  }
}

/** A tag that is no tag of this app, and may be meant for another program. */
class ForeignTag extends Problem {
  constructor(at: number, message: string) {
    super('template', at, message);
  }
}

// i[impl app.template-names]
/** What is wrong with a template whatever the values; null when nothing is. */
export function templateProblem(template: string, names: readonly string[]): TemplateProblem | null {
  const known = new Set(names);
  const found = attempt(template, (tokens) => checkTokens(tokens, known));
  return found.ok ? null : found.reason;
}

/** `masked`: params that have a mark in place of their value, which is not decoded. */
export function renderTemplate(
  template: string,
  values: AppValues,
  masked: readonly string[] = [],
): Verdict<Rendered, TemplateProblem> {
  return attempt(template, (tokens) => {
    checkTokens(tokens, new Set(Object.keys(values)));
    const writer = new Writer(values, masked, crlfRequest.test(template) ? withCrlf : (text) => text);
    writer.write(tokens);
    return { ...writer.content(), used: [...writer.used], named: namesIn(tokens) };
  });
}

function attempt<Value>(
  template: string,
  act: (tokens: readonly Token[]) => Value,
): Verdict<Value, TemplateProblem> {
  try {
    // As a comment of the same length, the request leaves no empty line and moves no position.
    return { ok: true, value: act(parse(template.replace(crlfRequest, '$1{{!crlf}}'))) };
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    const line = template.slice(0, error.at).split('\n').length;
    // i[impl app.template-braces]
    const isHinted = error instanceof ForeignTag && !template.includes('{{=');
    const message = isHinted ? `${error.message.replace(/[^?]$/, '$&.')} ${bracesHint}` : error.message;
    return { ok: false, reason: { kind: error.kind, line, message } };
  }
}

function parse(template: string): readonly Token[] {
  try {
    // Uses a new writer for each template, because the library's shared writer caches every template for ever.
    return new Mustache.Writer().parse(template) as unknown as readonly Token[];
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    const [, reason = message, at = '0'] = /^(.*?) at (\d+)$/s.exec(message) ?? [];
    throw new ForeignTag(Number(at), syntaxProblem(reason));
  }
}

/** The parser's complaint in words for somebody who knows no mustache. */
function syntaxProblem(reason: string): string {
  const name = show(/"(.*)"$/s.exec(reason)?.[1] ?? '');
  if (reason.startsWith('Unclosed section'))
    return `what {{#${name}}} or {{^${name}}} begins has no end: {{/${name}}} is missing`;
  if (reason.startsWith('Unopened section'))
    return `{{/${name}}} ends what never began: {{#${name}}} or {{^${name}}} is missing before it`;
  if (reason.startsWith('Invalid tags'))
    return 'other delimiters are written as two marks with a blank between them, such as {{=<% %>=}}';
  return 'a tag has no end: the closing braces are missing, }}, or }}} after {{{';
}

function checkTokens(tokens: readonly Token[], known: ReadonlySet<string>, depth = 0, hasLine = false): void {
  for (const token of tokens) {
    const [kind, , at, , inner] = token;
    if (kind === 'text' || kind === '!' || kind === '=') continue;
    if (kind === '>') throw new ForeignTag(at, `${shownTag(token)}: one template cannot include another`);
    const { name } = tagOf(token);
    if (isLineTag(token)) {
      if (hasLine) continue;
      throw new ForeignTag(
        at,
        `${shownTag(token)} is a line of a list, and must stand between {{#name}} and {{/name}}`,
      );
    }
    if (!known.has(name)) {
      if (name === '%crlf')
        throw new Problem('template', at, '{{%crlf}} must stand at the very beginning of the template');
      throw new ForeignTag(
        at,
        name === ''
          ? `${shownTag(token)} names no param`
          : withHint(
              `${shownTag(token)}: the app has no param ${show(name)}${name === memberLabelName ? labelHint : ''}`,
              name,
              [...known],
            ),
      );
    }
    if (!Array.isArray(inner)) continue;
    if (depth >= templateDepthMax)
      throw new Problem(
        'template',
        at,
        `${shownTag(token)}: sections are nested more than ${templateDepthMax} deep`,
      );
    checkTokens(inner, known, depth + 1, hasLine || mayRepeat(token));
  }
}

interface Tag {
  readonly name: string;
  readonly helper: Helper | typeof bytesHelperName;
}

const asItIs: Helper = (value) => ({ ok: true, text: value });

function tagOf(token: Token): Tag {
  const [kind, content, at] = token;
  if (isFlagSection(token)) return { name: content.slice(0, -1), helper: asItIs };
  if (kind !== 'name') return { name: content, helper: asItIs };
  const [name = '', helperName, ...more] = content.split('|').map((part) => part.trim());
  if (helperName === undefined) return { name, helper: plain };
  if (helperName === bytesHelperName && more.length === 0) return { name, helper: helperName };
  const helper = Object.hasOwn(helpers, helperName) ? helpers[helperName] : undefined;
  if (helper === undefined || more.length > 0) {
    const problem = withHint(
      `after the bar comes one of ${[...helperNames, bytesHelperName].join(', ')}`,
      helperName,
      helperNames,
    );
    throw new ForeignTag(at, `${shownTag(token)}: ${problem}`);
  }
  return { name, helper };
}

function isFlagSection([kind, content]: Token): boolean {
  return (kind === '#' || kind === '^') && content.endsWith('?');
}

function isLineTag(token: Token): boolean {
  return (token[0] === 'name' || token[0] === '&') && tagOf(token).name === lineName;
}

function mayRepeat(token: Token): boolean {
  return token[0] === '#' && !isFlagSection(token);
}

/** Whether a section has a `{{.}}` of its own. As in mustache, the tag belongs to the innermost section that may repeat. */
function usesLine([, , , , inner]: Token): boolean {
  return (
    Array.isArray(inner) && inner.some((token) => isLineTag(token) || (!mayRepeat(token) && usesLine(token)))
  );
}

function namesIn(tokens: readonly Token[], list = ''): readonly string[] {
  return tokens.flatMap((token) => {
    const [kind, content, , , inner] = token;
    if (kind === 'name' || kind === '&') return [isLineTag(token) ? list : tagOf(token).name];
    return Array.isArray(inner) ? namesIn(inner, mayRepeat(token) ? content : list) : [];
  });
}

/** One line of the param `name`, for `{{.}}`. */
interface Line {
  readonly name: string;
  readonly value: string;
}

class Writer {
  readonly #values: AppValues;
  readonly #masked: readonly string[];
  readonly #withLineEnds: (text: string) => string;
  readonly #parts: (string | Uint8Array)[] = [];
  readonly #repeats = new Map<Token, boolean>();
  #characters = 0;
  #work = 0;
  readonly used = new Set<string>();

  constructor(values: AppValues, masked: readonly string[], withLineEnds: (text: string) => string) {
    this.#withLineEnds = withLineEnds;
    this.#masked = masked;
    this.#values = values;
  }

  // i[impl app.template-binary]
  content(): Pick<Rendered, 'text' | 'bytes'> {
    const text = this.#parts.filter((part) => typeof part === 'string').join('');
    const decoded = this.#parts.filter((part) => typeof part !== 'string');
    if (decoded.length === 0) return { text };
    // Editors and YAML end a template with a line break, which would damage a binary file.
    const parts = decoded.length === 1 && text.trim() === '' ? decoded : this.#parts;
    const encoder = new TextEncoder();
    const bytes = parts.flatMap((part) => [...(typeof part === 'string' ? encoder.encode(part) : part)]);
    return { text, bytes: Uint8Array.from(bytes) };
  }

  write(tokens: readonly Token[], line: Line | null = null): void {
    for (const token of tokens) {
      const [kind, content, at, , inner] = token;
      this.#spend(1, at);
      // i[impl app.template-line-ends]
      if (kind === 'text') this.#push(this.#withLineEnds(content), at);
      else if (kind === '&' || kind === 'name') this.#push(this.#written(token, line), at);
      else if (Array.isArray(inner)) this.#section(token, inner, line);
    }
  }

  // i[impl app.template-lists] i[impl app.template-flags]
  #section(token: Token, inner: readonly Token[], line: Line | null): void {
    const [kind, , at] = token;
    const { name } = tagOf(token);
    const value = this.#values[name] ?? '';
    const holds = isFlagSection(token) ? trueFlag.test(value) : value !== '';
    if (holds !== (kind === '#')) return;
    if (!this.#repeats.has(token)) this.#repeats.set(token, mayRepeat(token) && usesLine(token));
    if (this.#repeats.get(token)) {
      this.#spend(value.length, at);
      for (const item of value.split(/\r?\n/))
        if (item.trim() !== '') this.write(inner, { name, value: item });
    } else this.write(inner, line);
  }

  #written(token: Token, line: Line | null): string | Uint8Array {
    const { name: written, helper } = tagOf(token);
    const [kind, , at] = token;
    const { name, value } =
      written === lineName && line !== null ? line : { name: written, value: this.#values[written] ?? null };
    const refusal = (problem: string) => new Problem('value', at, `${shownTag(token)}: ${problem}`);
    if (value === null)
      throw refusal(`${name} has no value: set one, or write {{#${name}}}…{{/${name}}} around what needs it`);
    this.used.add(name);
    this.#spend(value.length, at);
    if (helper === bytesHelperName) {
      const bytes = this.#masked.includes(name) ? value : decodedBytes(value);
      if (bytes !== null) return bytes;
      throw refusal(`the value of ${name} is not base64: set the output of \`base64 -w0 FILE\``);
    }
    const quoted = helper(value);
    if (!quoted.ok) throw refusal(`the value of ${name} ${quoted.problem}`);
    // A line break between the quotes of a helper is part of the value, and stays as it is.
    return kind === '&' ? this.#withLineEnds(quoted.text) : quoted.text;
  }

  #spend(work: number, at: number): void {
    this.#work += work;
    if (this.#work > workMax)
      throw new Problem('value', at, 'sections repeat too often: shorten the lists, or nest fewer of them');
  }

  #push(part: string | Uint8Array, at: number): void {
    // A character has at least one byte: a bound on memory before there is a text to measure.
    this.#characters += part.length;
    if (this.#characters > renderedBytesMax)
      throw new Problem('value', at, `the file would have more than ${renderedBytesMax} bytes`);
    this.#parts.push(part);
  }
}

function shownTag([kind, content]: Token): string {
  if (kind === 'name') return `{{${show(content)}}}`;
  return kind === '&' ? `{{{${show(content)}}}}` : `{{${kind}${show(content)}}}`;
}

function show(text: string): string {
  return printable(text, shownCharactersMax);
}
