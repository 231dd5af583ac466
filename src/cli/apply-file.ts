/** The file of `grove apply`: which params to set and unset, and for every mistake the line and field it is in. */
import { Document, isAlias, isMap, isScalar, isSeq, type Node, Scalar } from 'yaml';
import { isName, isParamKind, isSecretKind, nameRule, paramsMax } from '../protocol/index.ts';
import type { ParamKind } from '../protocol/types.ts';
import { type FileProblem, isEmpty, offset, textOf, YamlFile } from '../text/yaml/index.ts';

export interface WantedParam {
  readonly name: string;
  /** Null: the kind it has now, or text. */
  readonly kind: ParamKind | null;
  readonly value: string;
  /** Where it stands, from 1. */
  readonly line: number;
}

export interface ApplyFile {
  readonly set: readonly WantedParam[];
  readonly unset: readonly string[];
}

/** Room for every param a grove can have, whole. */
const fileBytesMax = 8_388_608;
const paramsLimit = `a grove has at most ${paramsMax} params`;

// i[impl ctl.apply-file]
/** Reads YAML and JSON, which is a subset of YAML. Returns every mistake in the file. */
export function parseApplyFile(text: string): {
  readonly file: ApplyFile;
  readonly problems: readonly FileProblem[];
  /** Values that the author may have meant differently. */
  readonly warnings: readonly FileProblem[];
} {
  return new Reader(text).read();
}

// i[impl ctl.export]
/** Writes a file that sets these params with their kinds. Reading it returns exactly the same values. */
export function writeApplyFile(
  params: readonly { readonly name: string; readonly kind: string; readonly value: string }[],
): string {
  if (params.length === 0) return 'set: {}\n';
  const entries = params.map(({ name, kind, value }) => [name, { kind, value: scalarOf(value) }]);
  const document = new Document({ set: Object.fromEntries(entries) });
  // In quotes over several lines the library loses blanks between two line ends.
  return document.toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: Number.MAX_SAFE_INTEGER });
}

/** Several plain lines are easiest to edit in a block, which cannot hold blanks at the end of a line and odd characters. */
function scalarOf(value: string): Scalar<string> {
  const scalar = new Scalar(value);
  const isPlain = /^\S.*\n/.test(value) && !/[^\S\n]\n|[^\S\n]$|\n\n$|[^\P{C}\n]|[\u2028\u2029]/u.test(value);
  scalar.type = isPlain ? Scalar.BLOCK_LITERAL : Scalar.QUOTE_DOUBLE;
  return scalar;
}

class Reader {
  readonly #yaml: YamlFile;
  readonly #names = new Map<string, string>();

  constructor(text: string) {
    this.#yaml = new YamlFile(text, fileBytesMax, paramsLimit);
  }

  read(): ReturnType<typeof parseApplyFile> {
    const set: WantedParam[] = [];
    const unset: string[] = [];
    const { root } = this.#yaml;
    if (this.#yaml.problems.length === 0) {
      if (!isMap(root)) this.#problem(0, 'file', 'must have set: or unset: at its top');
      else {
        for (const { key, value } of root.items) {
          const name = textOf(key);
          if (name === 'set') set.push(...this.#set(value as Node | null));
          else if (name === 'unset') unset.push(...this.#unset(value as Node | null));
          else this.#problem(offset(key), name ?? 'key', 'no such field: a file has set and unset');
        }
      }
    }
    return { file: { set, unset }, problems: this.#yaml.problems, warnings: this.#yaml.warnings };
  }

  #set(node: Node | null): WantedParam[] {
    if (isEmpty(node)) return [];
    if (!isMap(node)) {
      const [first = ''] = /^[\w-]+:\S*/.exec(textOf(node) ?? '') ?? [];
      const hint = first === '' ? '' : `: \`${first}\` lacks a blank after the colon`;
      return this.#problem(offset(node), 'set', `must be a map from names to values${hint}`);
    }
    if (node.items.length > paramsMax)
      return this.#problem(offset(node), 'set', `has ${node.items.length} params: ${paramsLimit}`);
    return node.items.flatMap(({ key, value }) => {
      const name = this.#name(key, 'set');
      if (name === null) return [];
      return this.#value(name, key, value as Node | null);
    });
  }

  #value(name: string, key: unknown, node: Node | null): WantedParam[] {
    const field = `set.${name}`;
    if (!isMap(node)) {
      const value = this.#scalar(node, field, offset(key));
      return value === null ? [] : [{ name, kind: null, value, line: this.#yaml.lineAt(offset(key)) }];
    }
    let kind: ParamKind | null = null;
    let value: string | null = null;
    for (const item of node.items) {
      const part = textOf(item.key);
      if (part === 'kind') kind = isEmpty(item.value) ? null : this.#kind(item.value, field);
      else if (part === 'value')
        value = this.#scalar(item.value as Node | null, `${field}.value`, offset(item.key));
      else
        this.#problem(
          offset(item.key),
          `${field}.${part ?? '?'}`,
          'no such field: a param has kind and value',
        );
    }
    if (value === null && !node.has('value')) this.#problem(offset(key), field, 'has no value');
    return value === null ? [] : [{ name, kind, value, line: this.#yaml.lineAt(offset(key)) }];
  }

  #kind(node: unknown, field: string): ParamKind | null {
    const kind = textOf(node)?.toLowerCase() ?? null;
    if (kind !== null && isParamKind(kind) && !isSecretKind(kind)) return kind;
    const secret = kind !== null && isParamKind(kind);
    const problem = secret
      ? 'is a secret, and every member can read a grove’s params'
      : `must be text, multiline or email (it is \`${kind ?? 'no word'}\`)`;
    this.#problem(offset(node), `${field}.kind`, problem);
    return null;
  }

  /** Accepts text values only. The author has to quote `no`, `010` or `1.0`, which YAML would otherwise change. */
  #scalar(node: Node | null, field: string, fallback: number): string | null {
    if (isScalar(node) && typeof node.value === 'string') return node.value;
    const problem = isAlias(node)
      ? 'must be written out: aliases are not read'
      : isScalar(node) && node.value !== null
        ? `must be text: put it in quotes, "${node.source ?? String(node.value)}"`
        : 'must be text; to take a param away, name it under unset';
    this.#problem(isScalar(node) && node.range ? offset(node) : fallback, field, problem);
    return null;
  }

  #unset(node: Node | null): string[] {
    if (isEmpty(node)) return [];
    // One name needs no brackets.
    if (isScalar(node)) return [this.#name(node, 'unset') ?? []].flat();
    if (!isSeq(node)) return this.#problem(offset(node), 'unset', 'must be a list of names');
    return node.items.flatMap((item) => this.#name(item, 'unset') ?? []);
  }

  #name(node: unknown, list: string): string | null {
    const name = textOf(node);
    if (name === null || !isName(name)) {
      const problem = `is no name: ${nameRule}`;
      this.#problem(offset(node), `${list}.${name ?? '?'}`, problem);
      return null;
    }
    const earlier = this.#names.get(name);
    if (earlier !== undefined) {
      this.#problem(offset(node), `${list}.${name}`, `is named under ${earlier} already`);
      return null;
    }
    this.#names.set(name, list);
    return name;
  }

  #problem(at: number, field: string, problem: string): never[] {
    return this.#yaml.report(at, field, problem);
  }
}
