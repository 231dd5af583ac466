/** A list in YAML or JSON, as one value with an item on each line. An item that is a map becomes a record. */
import { isAlias, isMap, isScalar, isSeq, type YAMLSeq } from 'yaml';
import { isExactNumber, recordDepthMax } from '../node/protocol/index.ts';
import { isEmpty, offset, textOfScalar, type YamlFile } from '../support/text/yaml/index.ts';

/**
 * Reports to `yaml` the first item that cannot be one line, and then returns nothing. No message quotes an
 * item.
 */
export function readList(
  yaml: YamlFile,
  list: YAMLSeq,
  field: string,
): { readonly value: string; readonly list: { readonly lastLine: number } }[] {
  const lines: string[] = [];
  for (const item of list.items) {
    const refuse = (problem: string) => yaml.report(offset(item), field, `is a list with ${problem}`);
    if (isEmpty(item)) return refuse('an item that has no value: delete the item');
    // A block such as `- >` ends in a line break.
    const line = isMap(item) ? jsonOf(item, 1) : (textOfScalar(item)?.replace(/\n$/, '') ?? null);
    if (line === null)
      return refuse(
        isMap(item)
          ? `a map that has an alias in it, or is nested more than ${recordDepthMax} deep: write it out, with fewer levels`
          : 'a list or an alias in it: write each item as one text or as a map',
      );
    if (/[\r\n]/.test(line))
      return refuse('an item of several lines, which would become several items: give it a name at the top');
    lines.push(line);
  }
  const end = Math.max(offset(list), (list.range?.[1] ?? 0) - 1);
  return [{ value: lines.join('\n'), list: { lastLine: yaml.lineAt(end) } }];
}

/**
 * A scalar stays the text that was typed: it is a number or a truth value only where JSON spells it the same.
 */
function jsonOf(node: unknown, depth: number): string | null {
  if (isEmpty(node)) return 'null';
  if (isScalar(node)) {
    const text = textOfScalar(node) ?? '';
    const isJson = typeof node.value !== 'string' && (isExactNumber(text) || /^(?:true|false)$/.test(text));
    return isJson ? text : JSON.stringify(text);
  }
  if (isAlias(node) || depth > recordDepthMax) return null;
  if (isSeq(node)) {
    const items = node.items.map((item) => jsonOf(item, depth + 1));
    return items.includes(null) ? null : `[${items.join()}]`;
  }
  const fields = (isMap(node) ? node.items : []).map(({ key, value }) => {
    const [name, json] = [textOfScalar(key), jsonOf(value, depth + 1)];
    return name === null || json === null ? null : `${JSON.stringify(name)}:${json}`;
  });
  return fields.includes(null) ? null : `{${fields.join()}}`;
}
