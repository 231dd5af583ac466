/** Plain JSON of a YAML file, and where in the file each value came from. */
import { isAlias, isMap, isScalar, isSeq, type Node } from 'yaml';
import type { Json } from '../../../node/protocol/types.ts';
import { offset, textOfScalar, type YamlFile } from './yaml-file.ts';

type Path = readonly PropertyKey[];

/** Values in one file. */
const valuesMax = 65_536;
/** Where aliases are expanded: nested ones grow exponentially ("billion laughs"). */
const aliasedValuesMax = 1_024;
/** Aliases of aliases go deeper than the text does. */
const depthMax = 64;
const shownCharactersMax = 60;

export class YamlValues {
  /** With YAML's numbers and truth values. */
  readonly value: Json;
  readonly #file: YamlFile;
  readonly #positions = new Map<string, number>();
  /** As they are written. */
  readonly #scalars = new Map<string, string>();
  readonly #followsAliases: boolean;
  #count = 0;

  constructor(file: YamlFile, { followsAliases = false } = {}) {
    this.#file = file;
    this.#followsAliases = followsAliases;
    this.value = this.#read(file.root, []);
  }

  /** Reports a mistake in the value at `path`, or that the value is missing. */
  report(path: Path, problem: string, showsValue = false): void {
    const found = nearest(this.#scalars, path);
    const isShown = found !== undefined && showsValue && path.at(-1) !== 'default_value';
    const written = isShown && found.length <= shownCharactersMax ? ` (it is \`${found}\`)` : '';
    this.#file.report(this.offsetOf(path), shownPath(path), problem + written);
  }

  /** Warns of the value at `path`, which may have been meant differently. */
  warn(path: Path, problem: string): void {
    this.#file.warn(this.offsetOf(path), problem, shownPath(path));
  }

  /** Where the field at `path` begins in the file. */
  offsetOf(path: Path): number {
    return nearest(this.#positions, path) ?? 0;
  }

  /** `value` with each number and truth value as the text that was typed: `0644` and `1.10` stay so. */
  asTyped(value = this.value, path: Path = []): Json {
    if (value === null || typeof value === 'string') return value;
    if (typeof value !== 'object') return this.#scalars.get(keyOf(path)) ?? String(value);
    if (Array.isArray(value)) return value.map((item, index) => this.asTyped(item, [...path, index]));
    return Object.fromEntries(
      Object.entries(value).map(([name, field]) => [name, this.asTyped(field, [...path, name])]),
    );
  }

  #read(node: Node | null, path: Path): Json {
    this.#count += 1;
    const most = this.#followsAliases ? aliasedValuesMax : valuesMax;
    if (this.#count === most)
      this.#refuse(node, [], `has more than ${most} values, those of aliases included`);
    if (this.#count >= most) return null;
    if (path.length > depthMax) return this.#refuse(node, [], `is nested more than ${depthMax} deep`);
    if (!this.#positions.has(keyOf(path))) this.#positions.set(keyOf(path), offset(node));
    if (isMap(node)) return Object.fromEntries(node.items.flatMap((pair) => this.#readPair(pair, path)));
    if (isSeq(node))
      return node.items.map((item, index) => this.#read(item as Node | null, [...path, index]));
    if (isAlias(node)) return this.#readAlias(node, path);
    const value = isScalar(node) ? node.value : null;
    if (value !== null) this.#scalars.set(keyOf(path), textOfScalar(node) ?? '');
    return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
      ? value
      : null;
  }

  #readAlias(node: Node, path: Path): Json {
    if (!this.#followsAliases) return this.#refuse(node, path, 'must be written out: aliases are not read');
    const { document } = this.#file;
    const target = isAlias(node) && document !== null ? node.resolve(document) : undefined;
    const isWithin =
      target?.range != null && offset(node) >= target.range[0] && offset(node) < target.range[1];
    if (target === undefined || isWithin)
      return this.#refuse(node, path, 'is an alias that leads nowhere: write it out');
    return this.#read(target, path);
  }

  #refuse(node: Node | null, path: Path, problem: string): null {
    this.#file.report(offset(node), shownPath(path), problem);
    return null;
  }

  /** A field's line is that of its name, also when its value stands below. */
  #readPair({ key, value }: { key: unknown; value: unknown }, path: Path): [string, Json][] {
    const name = textOfScalar(key);
    if (name === null) return this.#file.report(offset(key), shownPath(path), 'a field must have a name');
    const within = [...path, name];
    this.#positions.set(keyOf(within), offset(key));
    return [[name, this.#read(value as Node | null, within)]];
  }
}

/** The entry for `path`, or for the nearest parent that the file contains. */
function nearest<Known>(known: ReadonlyMap<string, Known>, path: Path): Known | undefined {
  for (let length = path.length; length >= 0; length -= 1) {
    const found = known.get(keyOf(path.slice(0, length)));
    if (found !== undefined) return found;
  }
  return undefined;
}

function keyOf(path: Path): string {
  return JSON.stringify(path.map(String));
}

/** `render[0].target`; `file` for the whole. */
export function shownPath(path: Path): string {
  const text = path.reduce<string>((before, part) => {
    if (typeof part === 'number') return `${before}[${part}]`;
    return before === '' ? String(part) : `${before}.${String(part)}`;
  }, '');
  return text === '' ? 'file' : text;
}
