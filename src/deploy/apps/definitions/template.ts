/** Fills a template with an app's values. Values are data, and are never read as a template. */
import {
  bytesHelperName,
  decodedBytes,
  isObject,
  looksLikeRecord,
  paramNameOf,
  readRecord,
  withCrlf,
} from '../../../node/protocol/index.ts';
import type { Json, Result } from '../../../node/protocol/types.ts';
import { withHint } from '../../../support/text/index.ts';
import { type AppValues, renderedBytesMax } from '../rules/index.ts';
import {
  attempt,
  readTemplate,
  shownInProblem,
  type Tag,
  type Template,
  TemplateError,
  type TemplatePart,
  type TemplateProblem,
  type TemplateSection,
  type ValueTag,
} from './template-syntax.ts';

export interface Rendered {
  readonly text: string;
  /** The content of a file with a part from base64, which `text` lacks. */
  readonly bytes?: Uint8Array;
  /** Names whose value is in the text. */
  readonly used: readonly string[];
  /** Names whose value is in the text, or would be with other values. */
  readonly named: readonly string[];
}

export interface Filled {
  /** The sections that took a text such as `false` for a value, each with the param that has the text. */
  readonly falseSections: ReadonlyMap<TemplateSection, string>;
  /** Joins the file's content, which a check of many members does not need. */
  content(): Omit<Rendered, 'named'>;
}

/** Tags visited and characters read. Nested lists multiply them, also where nothing is written. */
const workMax = 2 * renderedBytesMax;
/** As Ansible, Hiera and .env files write them. */
export const trueFlag = /^(?:true|yes|on|1)\n?$/i;
export const falseFlag = /^(?:false|no|off|0)\n?$/i;

/** What is wrong with a template whatever the values; null when nothing is. */
export function templateProblem(template: string, names: readonly string[]): TemplateProblem | null {
  const read = readTemplate(template, names);
  return read.ok ? null : read.reason;
}

/**
 * `masked`: params that have a mark in place of their value. The mark is not decoded, and stands for every
 * field.
 */
export function renderTemplate(
  template: string,
  values: AppValues,
  masked: readonly string[] = [],
): Result<Rendered, TemplateProblem> {
  const read = readTemplate(template, Object.keys(values));
  if (!read.ok) return read;
  const filled = fillTemplate(read.value, values, masked);
  if (!filled.ok) return filled;
  return { ok: true, value: { ...filled.value.content(), named: namesIn(read.value.parts, []) } };
}

/** For a template that was read once, and is filled for many members. */
export function fillTemplate(
  template: Template,
  values: AppValues,
  masked: readonly string[],
): Result<Filled, TemplateProblem> {
  return attempt(template.source, () => {
    const writer = new Writer(template, values, masked);
    writer.write(template.parts, null);
    return writer;
  });
}

/** `lists`: the params of the repeating sections around the parts, the innermost last. */
export function namesIn(parts: readonly TemplatePart[], lists: readonly string[]): readonly string[] {
  return parts.flatMap((part) => {
    if (part.is === 'text') return [];
    if (part.is === 'value') return part.reads === 'param' ? [part.name] : lists;
    const isList = part.reads === 'param' && part.itemReads.size > 0;
    return namesIn(part.parts, isList ? [...lists, part.name] : lists);
  });
}

/** What a tag reads. */
interface Found {
  readonly value: Json;
  /** The param that the value is, or is a part of. */
  readonly param: string;
}

/** One line of a list, or one item of a list in a record. */
interface Item extends Found {
  /** From 1, of the line in the param. */
  readonly line: number;
  readonly isLast: boolean;
  readonly outer: Item | null;
  /** Read at first use. Null: the item is no record. */
  fields?: ReadonlyMap<string, Json> | null;
}

class Writer implements Filled {
  readonly #conditions: ReadonlySet<TemplateSection>;
  readonly #values: AppValues;
  readonly #masked: readonly string[];
  readonly #withLineEnds: (text: string) => string;
  readonly #parts: (string | Uint8Array)[] = [];
  readonly #used = new Set<string>();
  readonly falseSections = new Map<TemplateSection, string>();
  #characters = 0;
  #work = 0;

  constructor({ conditions, wantsCrlf }: Template, values: AppValues, masked: readonly string[]) {
    this.#conditions = conditions;
    this.#withLineEnds = wantsCrlf ? withCrlf : (text) => text;
    this.#masked = masked;
    this.#values = values;
  }

  content(): Omit<Rendered, 'named'> {
    const text = this.#parts.filter((part) => typeof part === 'string').join('');
    const filled = { text, used: [...this.#used] };
    const decoded = this.#parts.filter((part) => typeof part !== 'string');
    if (decoded.length === 0) return filled;
    // Editors and YAML end a template with a line break, which would damage a binary file.
    const parts = decoded.length === 1 && text.trim() === '' ? decoded : this.#parts;
    const encoder = new TextEncoder();
    const bytes = parts.flatMap((part) => [...(typeof part === 'string' ? encoder.encode(part) : part)]);
    return { ...filled, bytes: Uint8Array.from(bytes) };
  }

  write(parts: readonly TemplatePart[], item: Item | null): void {
    for (const part of parts) {
      this.#spend(1, part.at);
      if (part.is === 'text') this.#push(this.#withLineEnds(part.text), part.at);
      else if (part.is === 'value') this.#push(this.#written(part, item), part.at);
      else this.#section(part, item);
    }
  }

  #section(section: TemplateSection, outer: Item | null): void {
    const { value, param } = this.#find(section, outer);
    const text = textOf(value);
    this.#spend(typeof value === 'object' ? text.length : 0, section.at);
    const { reads, itemReads } = section;
    const isOfScalarField = reads === 'field' && typeof value !== 'object';
    // A record keeps `no`, `False` and `0` as they were typed.
    const isFalse = isOfScalarField && this.#conditions.has(section) ? falseFlag.test(text) : value === false;
    const holds = section.isFlag ? trueFlag.test(text) : !isFalse && text !== '';
    if (holds && !section.isFlag && falseFlag.test(text)) this.falseSections.set(section, param);
    if (holds === section.isInverted) return;
    // In `{{#.admin}}{{.name}}{{/.admin}}` the field is a condition, and `.name` is still that of the record.
    if (itemReads.size === 0 || (isOfScalarField && !itemReads.has('item'))) {
      this.write(section.parts, outer);
      return;
    }
    this.#spend(text.length, section.at);
    const items = [...itemsOf(value).entries()].filter(([, one]) => textOf(one).trim() !== '');
    for (const [index, one] of items) {
      const line = reads === 'param' ? index + 1 : (outer?.line ?? 1);
      this.write(section.parts, { value: one, param, line, isLast: index === items.at(-1)?.[0], outer });
    }
  }

  /** A field that the item lacks is looked for in the items around it, as in mustache. */
  #find(tag: Tag, item: Item | null): Found {
    const { reads, name } = tag;
    if (reads === 'param' || item === null) return { value: this.#values[name] ?? null, param: name };
    if (reads !== 'field') return reads === 'item' ? item : { value: item.isLast, param: item.param };
    for (let around: Item | null = item; around !== null; around = around.outer) {
      if (this.#masked.includes(around.param)) return around;
      const fields = this.#fieldsOf(around, tag);
      const value = fields?.get(fields.has(name) ? name : paramNameOf(name));
      if (value !== undefined) return { value, param: around.param };
    }
    return { value: null, param: item.param };
  }

  /**
   * By their names as they are written, and as names of params: `{{.public-key}}` also reads `public_key`.
   */
  #fieldsOf(item: Item, tag: Tag): ReadonlyMap<string, Json> | null {
    if (item.fields !== undefined) return item.fields;
    const { value } = item;
    const record = typeof value === 'string' ? readRecord(value) : isObject(value) ? value : null;
    if (record === null && typeof value === 'string' && looksLikeRecord(value)) throw noRecord(tag, item);
    const written = Object.entries(record ?? {});
    const named = written.map(([name, field]) => [paramNameOf(name), field] as const);
    item.fields = record === null ? null : new Map([...named, ...written]);
    return item.fields;
  }

  #written(tag: ValueTag, item: Item | null): string | Uint8Array {
    const { value, param } = this.#find(tag, item);
    if (value === null) throw noValue(tag, item);
    const text = textOf(value);
    const subject =
      tag.reads === 'field'
        ? `${shownInProblem(tag.name)} in line ${item?.line} of ${param}`
        : `the value of ${param}`;
    this.#used.add(param);
    this.#spend(text.length, tag.at);
    if (tag.helper === bytesHelperName) {
      const bytes = this.#masked.includes(param) ? text : decodedBytes(text);
      if (bytes !== null) return bytes;
      throw refusal(tag, `${subject} is not base64: set the output of \`base64 -w0 FILE\``);
    }
    const quoted = tag.helper(text);
    if (!quoted.ok) throw refusal(tag, `${subject} ${quoted.problem}`);
    // A line break between the quotes of a helper is part of the value, and stays as it is.
    return tag.isRaw ? this.#withLineEnds(quoted.text) : quoted.text;
  }

  #spend(work: number, at: number): void {
    this.#work += work;
    if (this.#work > workMax)
      throw new TemplateError(
        'value',
        at,
        'sections repeat too often: shorten the lists, or nest fewer of them',
      );
  }

  #push(part: string | Uint8Array, at: number): void {
    // A character has at least one byte: a bound on memory before there is a text to measure.
    this.#characters += part.length;
    if (this.#characters > renderedBytesMax)
      throw new TemplateError('value', at, `the file would have more than ${renderedBytesMax} bytes`);
    this.#parts.push(part);
  }
}

/** A list inside a record reads like any other list: one item on each line. */
function textOf(value: Json): string {
  if (Array.isArray(value)) return value.map(textOf).join('\n');
  return isObject(value) ? JSON.stringify(value) : String(value ?? '');
}

function itemsOf(value: Json): readonly Json[] {
  if (typeof value === 'string') return value.split(/\r?\n/);
  return Array.isArray(value) ? value : [value];
}

function noValue(tag: Tag, item: Item | null): TemplateError {
  const [name, written] = [shownInProblem(tag.name), shownInProblem(tag.written)];
  const remedy = `set one, or write {{#${written}}}…{{/${written}}} around what needs it`;
  if (tag.reads === 'param' || item === null) return refusal(tag, `${name} has no value: ${remedy}`);
  if (!item.fields && item.outer === null) return noRecord(tag, item);
  const problem = `line ${item.line} of ${item.param} has no ${name}: ${remedy}`;
  return refusal(tag, withHint(problem, tag.name, [...(item.fields?.keys() ?? [])].map(shownInProblem)));
}

function noRecord(tag: Tag, { line, param }: Item): TemplateError {
  const example = `{"${shownInProblem(tag.name)}": "…"}`;
  return refusal(
    tag,
    `line ${line} of ${param} is no JSON object: write each record on one line, as ${example}`,
  );
}

function refusal({ at, shown }: Tag, problem: string): TemplateError {
  return new TemplateError('value', at, `${shown}: ${problem}`);
}
