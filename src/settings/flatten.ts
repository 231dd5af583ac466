/** `apply --flatten`: names each value inside the maps and lists of a file by its path, as Ansible and Hiera do: `users.0.name`. */
import { isCollection, isMap, isSeq, type YAMLMap } from 'yaml';
import { offset, textOf } from '../text/yaml/index.ts';
import type { WantedParam } from './types.ts';

export interface Field extends Pick<WantedParam, 'outerNames'> {
  readonly name: string;
  /** The offset in the file. */
  readonly at: number;
  readonly node: unknown;
}

/** Each value repeats the path above it, so a huge key is cut. The cut path is still too long for a param's name. */
const pathCharactersMax = 256;

// i[impl settings.flatten]
/** Leaves out `lookup_options`, which tells Hiera how to merge files. `YamlFile` has bounded the depth. */
export function flattened(top: readonly Field[]): readonly Field[] {
  return top.filter(({ name }) => name !== 'lookup_options').flatMap(leavesOf);
}

function leavesOf(field: Field): readonly Field[] {
  const { node, outerNames = [] } = field;
  const path = field.name.slice(0, pathCharactersMax);
  const below = (part: string | number, at: number, inner: unknown, labels: readonly string[] = []) =>
    leavesOf({ name: `${path}.${part}`, at, node: inner, outerNames: [...outerNames, path, ...labels] });
  if (isSeq(node) && node.items.some(isCollection))
    return node.items.flatMap((item, index) => below(index, offset(item), item));
  if (!isMap(node)) return [field];
  if (node.items.length === 0) return [{ ...field, node: null }];
  return node.items.flatMap(({ key, value }) =>
    below(textOf(key) ?? '?', offset(key), value, textOf(key) === 'value' ? labelsOf(node) : []),
  );
}

/** In `{name: DB_PASSWORD, value: …}`, another field names the value. */
function labelsOf(map: YAMLMap): readonly string[] {
  return ['name', 'key', 'option'].flatMap(
    (key) => textOf(map.get(key, true))?.slice(0, pathCharactersMax) ?? [],
  );
}
