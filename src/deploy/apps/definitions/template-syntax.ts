/**
 * Reads the text of a template: mustache's syntax, by its parser, without what would make a program of it. A
 * name that the app does not have is a mistake with its line. `docs/files.md` and `docs/reference/files.md`
 * list the tags.
 *
 * Whether a section repeats is decided here, by its tags and never by a value: it repeats when it has a tag
 * of its own that reads an item (`{{.}}`, `{{.field}}`, `{{^-last}}`). Such a tag belongs to the innermost
 * `{{#name}}` around it.
 */
import Mustache from 'mustache';
import {
  bytesHelperName,
  errorText,
  helperNames,
  helpers,
  memberLabelName,
  nameInFile,
  plainHelper,
  printable,
  type QuotingHelper,
} from '../../../node/protocol/index.ts';
import type { Result } from '../../../node/protocol/types.ts';
import { withHint } from '../../../support/text/index.ts';
import { templateDepthMax } from '../rules/index.ts';

export interface TemplateProblem {
  readonly kind: 'template' | 'value';
  /** Of the template, from 1. */
  readonly line: number;
  /** Says which tag; never holds a value. */
  readonly message: string;
}

export interface Template {
  readonly source: string;
  readonly parts: readonly TemplatePart[];
  readonly wantsCrlf: boolean;
  /**
   * The sections that only ask for a value. A section that also writes the value is meant for `0` and `no`
   * too.
   */
  readonly conditions: ReadonlySet<TemplateSection>;
}

export type TemplatePart =
  { readonly is: 'text'; readonly at: number; readonly text: string } | ValueTag | TemplateSection;

export interface Tag {
  /** The offset in the template. */
  readonly at: number;
  /** For messages. */
  readonly shown: string;
  /** A param, the present item of a list, a field of that item, or whether that item is the last. */
  readonly reads: 'param' | 'item' | 'field' | 'last';
  /** Of the param or the field. */
  readonly name: string;
  /** The name as the template spells it. */
  readonly written: string;
}

export interface ValueTag extends Tag {
  readonly is: 'value';
  readonly helper: QuotingHelper | typeof bytesHelperName;
  /** `{{{name}}}`. */
  readonly isRaw: boolean;
}

export interface TemplateSection extends Tag {
  readonly is: 'section';
  /** `{{^name}}`. */
  readonly isInverted: boolean;
  /** `{{#name?}}`. */
  readonly isFlag: boolean;
  readonly parts: readonly TemplatePart[];
  /** What the section's own tags read of an item. Empty unless the section may repeat. */
  readonly itemReads: ReadonlySet<Tag['reads']>;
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

/** Where a token stands. */
interface Scope {
  readonly params: readonly string[];
  readonly depth: number;
  readonly isInList: boolean;
}

const shownCharactersMax = 80;
const crlfRequest = /^(\ufeff?)\{\{%crlf\}\}/;
const labelHint = `. For the member's label, give the app a param such as site, and \`follow: {site: ${memberLabelName}}\``;
export const bracesHint =
  'To keep the braces of another program, begin the template with {{=<% %>=}} and write params as <% name %>';

/** Thrown only inside `attempt`: a template is walked in many small steps. */
export class TemplateError extends Error {
  readonly kind: TemplateProblem['kind'];
  readonly at: number;
  constructor(kind: TemplateProblem['kind'], at: number, message: string) {
    super(message);
    this.kind = kind;
    this.at = at;
  }
}

/** A tag that is no tag of this app, and may be meant for another program. */
class ForeignTag extends TemplateError {
  constructor(at: number, message: string) {
    super('template', at, message);
  }
}

/** Finds what is wrong with a template whatever the values. */
export function readTemplate(source: string, params: readonly string[]): Result<Template, TemplateProblem> {
  return attempt(source, () => {
    // As a comment of the same length, the request leaves no empty line and moves no position.
    const tokens = parse(source.replace(crlfRequest, '$1{{!crlf}}'));
    const parts = partsOf(tokens, { params, depth: 0, isInList: false });
    return { source, parts, wantsCrlf: crlfRequest.test(source), conditions: new Set(conditionsIn(parts)) };
  });
}

export function attempt<Value>(source: string, act: () => Value): Result<Value, TemplateProblem> {
  try {
    return { ok: true, value: act() };
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    const isHinted = error instanceof ForeignTag && !source.includes('{{=');
    const message = isHinted ? `${error.message.replace(/[^?]$/, '$&.')} ${bracesHint}` : error.message;
    return { ok: false, reason: { kind: error.kind, line: lineAt(source, error.at), message } };
  }
}

export function lineAt(source: string, at: number): number {
  return source.slice(0, at).split('\n').length;
}

/** All parts, those inside sections included. */
export function everyPart(parts: readonly TemplatePart[]): readonly TemplatePart[] {
  return parts.flatMap((part) => (part.is === 'section' ? [part, ...everyPart(part.parts)] : [part]));
}

function conditionsIn(parts: readonly TemplatePart[]): readonly TemplateSection[] {
  const sections = everyPart(parts).filter((part) => part.is === 'section');
  const writesValue = ({ written, parts: inner, itemReads }: TemplateSection) =>
    itemReads.has('item') || everyPart(inner).some((part) => part.is === 'value' && part.written === written);
  const written = new Set(sections.filter(writesValue).map((section) => section.written));
  return sections.filter(
    (section) =>
      !section.isFlag && !(section.isInverted ? written.has(section.written) : writesValue(section)),
  );
}

function parse(source: string): readonly Token[] {
  try {
    // Uses a new writer for each template, because the library's shared writer caches every template for
    // ever.
    return new Mustache.Writer().parse(source) as unknown as readonly Token[];
  } catch (error) {
    const message = errorText(error);
    const [, reason = message, at = '0'] = /^(.*?) at (\d+)$/s.exec(message) ?? [];
    throw new ForeignTag(Number(at), syntaxProblem(reason));
  }
}

/** The parser's complaint in words for somebody who knows no mustache. */
function syntaxProblem(reason: string): string {
  const name = shownInProblem(/"(.*)"$/s.exec(reason)?.[1] ?? '');
  if (reason.startsWith('Unclosed section'))
    return `the section of {{#${name}}} or {{^${name}}} has no end: {{/${name}}} is missing`;
  if (reason.startsWith('Unopened section'))
    return `{{/${name}}} ends no section: {{#${name}}} or {{^${name}}} is missing before it`;
  if (reason.startsWith('Invalid tags'))
    return 'other delimiters are written as two marks with a blank between them, such as {{=<% %>=}}';
  return 'a tag has no end: the closing braces are missing, }}, or }}} after {{{';
}

function partsOf(tokens: readonly Token[], scope: Scope): readonly TemplatePart[] {
  return tokens.flatMap((token): TemplatePart[] => {
    const [kind, text, at, , inner] = token;
    if (kind === 'text') return [{ is: 'text', at, text }];
    if (kind === '!' || kind === '=') return [];
    if (kind === '>') throw new ForeignTag(at, `${shownTag(token)}: one template cannot include another`);
    return [Array.isArray(inner) ? sectionOf(token, inner, scope) : valueTagOf(token, scope)];
  });
}

function valueTagOf(token: Token, scope: Scope): ValueTag {
  const [kind, content, at] = token;
  if (kind === '&')
    return {
      is: 'value',
      ...tagOf(token, content, scope),
      helper: (text) => ({ ok: true, text }),
      isRaw: true,
    };
  const [written = '', helperName, ...more] = content.split('|').map((part) => part.trim());
  const helper = helperName === undefined ? plainHelper : helperNamed(helperName);
  if (helper === undefined || more.length > 0) {
    const problem = `after the bar comes one of ${[...helperNames, bytesHelperName].join(', ')}`;
    throw new ForeignTag(at, `${shownTag(token)}: ${withHint(problem, helperName ?? '', helperNames)}`);
  }
  return { is: 'value', ...tagOf(token, written, scope), helper, isRaw: false };
}

function helperNamed(name: string): ValueTag['helper'] | undefined {
  if (name === bytesHelperName) return name;
  return Object.hasOwn(helpers, name) ? helpers[name] : undefined;
}

function sectionOf(token: Token, inner: readonly Token[], scope: Scope): TemplateSection {
  const [kind, content, at] = token;
  const [isInverted, isFlag] = [kind === '^', content.endsWith('?')];
  const tag = tagOf(token, isFlag ? content.slice(0, -1) : content, scope);
  if (scope.depth >= templateDepthMax)
    throw new TemplateError(
      'template',
      at,
      `${tag.shown}: sections are nested more than ${templateDepthMax} deep`,
    );
  const section = { is: 'section', ...tag, isInverted, isFlag } as const;
  const isInList = scope.isInList || mayRepeat(section);
  const parts = partsOf(inner, { ...scope, depth: scope.depth + 1, isInList });
  return { ...section, parts, itemReads: new Set(mayRepeat(section) ? itemReadsOf(parts) : []) };
}

function mayRepeat({
  isInverted,
  isFlag,
  reads,
}: Pick<TemplateSection, 'isInverted' | 'isFlag' | 'reads'>): boolean {
  return !isInverted && !isFlag && reads !== 'last';
}

function itemReadsOf(parts: readonly TemplatePart[]): readonly Tag['reads'][] {
  return parts.flatMap((part) => {
    if (part.is === 'text') return [];
    const inner = part.is === 'section' && !mayRepeat(part) ? itemReadsOf(part.parts) : [];
    return part.reads === 'param' ? inner : [part.reads, ...inner];
  });
}

function tagOf(token: Token, written: string, { params, isInList }: Scope): Tag {
  const [, , at, , inner] = token;
  const shown = shownTag(token);
  const reads = whatIsRead(written, Array.isArray(inner));
  if (reads !== 'param') {
    if (isInList) return { at, shown, reads, name: written.slice(1), written };
    const what = { item: 'is a line', field: 'is a field of a line', last: 'asks for the last line' }[reads];
    throw new ForeignTag(at, `${shown} ${what} of a list, and must stand between {{#name}} and {{/name}}`);
  }
  const name = /^[a-z_]/i.test(written) && !params.includes(written) ? nameInFile(written) : written;
  if (params.includes(name)) return { at, shown, reads, name, written };
  if (name === '%crlf')
    throw new TemplateError('template', at, '{{%crlf}} must stand at the very beginning of the template');
  if (name === '') throw new ForeignTag(at, `${shown} names no param`);
  const problem = `${shown}: the app has no param ${shownInProblem(written)}${written === memberLabelName ? labelHint : ''}`;
  throw new ForeignTag(at, withHint(problem, name, params));
}

function whatIsRead(written: string, isSection: boolean): Tag['reads'] {
  if (written === '.') return isSection ? 'param' : 'item';
  if (written === '-last' && isSection) return 'last';
  return /^\.[^\s.]/.test(written) ? 'field' : 'param';
}

function shownTag([kind, content]: Token): string {
  if (kind === 'name') return `{{${shownInProblem(content)}}}`;
  return kind === '&' ? `{{{${shownInProblem(content)}}}}` : `{{${kind}${shownInProblem(content)}}}`;
}

export function shownInProblem(text: string): string {
  return printable(text, shownCharactersMax);
}
