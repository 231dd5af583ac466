/** An app's definition as YAML for the editor. Strings are quoted as in JSON, and templates stand as blocks. */

import { appStateFields, paramStateFields } from '../../../apps/rules/index.ts';
import type { Json } from '../../contract.ts';
import type { ShownApp } from '../data/node.ts';

type Fields = { readonly [field: string]: Json };

export function definitionText(shown: ShownApp): string {
  const params = shown.params.map((param) => {
    const defaults = (['required', 'description', 'secret'] as const).filter((field) => !param[field]);
    return without(param, [
      ...(paramStateFields satisfies readonly (keyof ShownApp['params'][number])[]),
      ...defaults,
    ]);
  });
  return `${linesOf({ ...without(shown, appStateFields satisfies readonly (keyof ShownApp)[]), params }).join('\n')}\n`;
}

function without(fields: object, names: readonly string[]): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));
}

/** Whole lines of printable characters, the first not indented: such a text reads back unchanged from a block. */
const fitsBlock = /^[!-~][\t -~]*\n(?:[\t -~]*\n)*(?<!\n\s*\n)$/;

function linesOf(fields: Fields): readonly string[] {
  return Object.entries(fields).flatMap(([name, value]) => {
    const key = /^[a-z][\w-]{3,}$|^app$/.test(name) ? name : JSON.stringify(name);
    if (value === null || (typeof value === 'object' && Object.keys(value).length === 0)) return [];
    if (typeof value === 'string' && fitsBlock.test(value))
      return [`${key}: |`, ...indented(value.slice(0, -1).split('\n'))];
    if (typeof value !== 'object') return [`${key}: ${JSON.stringify(value)}`];
    if (!Array.isArray(value)) return [`${key}:`, ...indented(linesOf(value as Fields))];
    if (value.every((item) => typeof item === 'string'))
      return [`${key}: [${value.map((item) => JSON.stringify(item)).join(', ')}]`];
    const items = value.flatMap((item) =>
      linesOf(item as Fields).map((line, place) => `${place === 0 ? '-' : ' '} ${line}`),
    );
    return [`${key}:`, ...indented(items)];
  });
}

function indented(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `  ${line}`);
}
