/** A list of plain values in YAML or JSON, as one value with an item on each line. */
import { isCollection, type YAMLSeq } from 'yaml';
import { isEmpty, offset, textOf, type YamlFile } from '../text/yaml/index.ts';

// i[impl settings.lists]
/** Reports to `yaml` the first item that is not one line of text, and then returns nothing. No message quotes an item. */
export function readList(
  yaml: YamlFile,
  list: YAMLSeq,
  field: string,
  offersFlatten = false,
): { readonly value: string; readonly list: { readonly lastLine: number } }[] {
  const lines: string[] = [];
  for (const item of list.items) {
    const refuse = (problem: string) => yaml.report(offset(item), field, `is a list with ${problem}`);
    if (isEmpty(item)) return refuse('an item that has no value: delete the item');
    if (offersFlatten && isCollection(item))
      return refuse('a map or a list in it: add --flatten, which gives each value a numbered name');
    // A block such as `- >` ends in a line break.
    const line = textOf(item)?.replace(/\n$/, '');
    if (line === undefined)
      return refuse(
        'a map, a list or an alias in it: write each item as one text, or give it a name at the top',
      );
    if (/[\r\n]/.test(line))
      return refuse('an item of several lines, which would become several items: give it a name at the top');
    lines.push(line);
  }
  return [{ value: lines.join('\n'), list: { lastLine: yaml.lineAt(offset(list.items.at(-1) ?? list)) } }];
}
