/**
 * How the command line, the environment and the config file spell the rows of the table of options. Schemas
 * judge the results.
 */
import { Option } from 'commander';
import { type SettingRow, truth } from '../settings-table.ts';

export function optionOfSetting(row: SettingRow): Option {
  const { flag, help, variable, form } = row;
  const standard = String((form === 'switch' ? row.whenTrue : row.default) ?? '');
  const named = flag.startsWith('--no-') ? `${variable}=false` : variable;
  const option = new Option(flag, `${help} [${named}]${standard === '' ? '' : ` (default ${standard})`}`);
  if (form === 'list') return option.argParser((value, earlier: string[] = []) => [...earlier, value]);
  return form === 'number' ? option.argParser((text) => fromText(row, text)) : option;
}

/**
 * `options` are commander's. Commander reports an absent `--no-…` option as true, so that value counts as not
 * set.
 */
export function fromOptions(row: SettingRow, options: object): unknown {
  const option = optionOfSetting(row);
  const value: unknown = Reflect.get(options, option.attributeName());
  return option.negate && value === true ? undefined : value;
}

/** Reads a variable, or a text in the file. A text that does not have the option's form stays as it is. */
export function fromText({ form }: SettingRow, text: string | undefined): unknown {
  if (text === undefined) return undefined;
  if (form === 'list') return text.split(/[\s,]+/).filter(Boolean);
  if (form === 'number') return /^[0-9]+$/.test(text) ? Number(text) : text;
  return form === 'switch' ? truth(text) : text;
}

/** A single value in the file may stand for a list. */
export function fromFile(row: SettingRow, value: unknown): unknown {
  if (typeof value === 'string' || value === undefined) return fromText(row, value);
  return row.form === 'list' && !Array.isArray(value) ? [value] : value;
}

/** The values that `read` finds, by the name of the option. Options without a value are left out. */
export function gatherSettings(rows: readonly SettingRow[], read: (row: SettingRow) => unknown): object {
  return Object.fromEntries(
    rows.map((row) => [row.name, read(row)]).filter(([, value]) => value !== undefined),
  );
}
