/**
 * Reads the daemon's options from the command line, the environment (`SEEDLING_…`), a config file in YAML or
 * JSON, and defaults, in this order. Each source is checked before any is used.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Command, CommanderError, Option } from 'commander';
import * as z from 'zod';
import { defaultDataDirectory, ownWords, packageVersion } from '../../node/operator/index.ts';
import { assert, errorText, type Json, printable } from '../../node/protocol/index.ts';
import { expandHome, readTextFile, safePath } from '../../support/files/index.ts';
import type { Environment } from '../../support/text/index.ts';
import {
  columnsDefault,
  didYouMean,
  fitColumns,
  onRepeatedOption,
  showsValue,
  withoutEmptyFields,
  withoutSurplusWords,
} from '../../support/text/index.ts';
import { describeProblems, type FileProblem, YamlFile, YamlValues } from '../../support/text/yaml/index.ts';
import type { InspectorSettings } from '../node-inspector.ts';
import { inspectDefault, metricsDefault } from '../node-inspector.ts';
import {
  fieldsOf,
  type GivenSettings,
  type SettingFields,
  type SettingRow,
  settingRows,
  withoutCredentials,
} from '../settings-table.ts';
import { fromFile, fromOptions, fromText, gatherSettings, optionOfSetting } from './setting-sources.ts';

export const configFileName = 'seedling.yaml';
const configBytesMax = 65_536;

export interface Configuration extends SettingFields {
  readonly dataDir: string;
  /** The socket of the helper for system apps. Only the environment names it, as the unit does. */
  readonly helper?: string;
  /** Test the options instead of starting the node. Only the command line can ask for this. */
  readonly check?: true;
  /** Give the node a new key instead of starting it. Only the command line can ask for this. */
  readonly newIdentity?: true;
  /** Absent: no page is served. */
  readonly inspector?: InspectorSettings;
  /** Warnings about options that may have been meant differently. Those of the file have their line. */
  readonly warnings: readonly string[];
}

/** Wrong usage: the message is for a person. `shown`: it is help that was asked for, not a mistake. */
export class ConfigurationError extends Error {
  readonly shown: boolean;

  constructor(message: string, shown = false) {
    super(message);
    this.name = 'ConfigurationError';
    this.shown = shown;
  }
}

const settingsSchema = z.strictObject(
  Object.fromEntries(settingRows.map(({ name, schema }) => [name, schema.optional()])),
) as z.ZodType<GivenSettings>;

/** Throws `ConfigurationError`. */
export function readConfiguration(
  argv: readonly string[],
  environment: Environment,
  userId: number | undefined,
): Configuration {
  const line = readCommandLine(argv);
  const home = (path: string): string => expandHome(path, environment);
  const dataDir = home(line.dataDir ?? defaultDataDirectory(environment, userId));
  const fromLine = checked(line.settings, (row) => optionOfSetting(row).long);
  const variables = gatherSettings(settingRows, (row) => fromText(row, nonEmpty(environment[row.variable])));
  const fromEnvironment = checked(variables, ({ variable }) => variable);
  const named = line.config ?? nonEmpty(environment.SEEDLING_CONFIG);
  const file = readFile(named === undefined ? undefined : home(named), dataDir);
  const settings = { ...file.settings, ...fromEnvironment, ...fromLine };
  const inspector = inspectorOf(settings, home);
  if (typeof inspector === 'string') throw new ConfigurationError(inspector);
  const fields = fieldsOf(settings, home);
  const { quic, tcp } = fields;
  const helper = nonEmpty(environment.SEEDLING_HELPER);
  if (helper?.startsWith('/') === false)
    throw new ConfigurationError('SEEDLING_HELPER must be the full path of a socket');
  if (!quic && !tcp)
    throw new ConfigurationError('quic and tcp are both switched off: links need one of them');
  if (!tcp && settings.proxy !== undefined)
    throw new ConfigurationError(
      'proxy carries links over TCP, and tcp is switched off: remove one of the two options',
    );
  return {
    dataDir,
    ...fields,
    ...inspector,
    ...(helper === undefined ? {} : { helper }),
    ...line.task,
    warnings: [...line.warnings, ...file.warnings],
  };
}

function readCommandLine(argv: readonly string[]) {
  let text = '';
  const command = daemonCommand()
    .exitOverride()
    .configureOutput({
      writeOut: (out) => (text += fitColumns(out, columnsDefault)),
      getOutHelpWidth: () => Number.POSITIVE_INFINITY,
      writeErr: (out) => (text += withoutUrlSecrets(withoutSurplusWords(out))),
    });
  // A unit or a container may add an option to its defaults, and the node must still start.
  const warnings: string[] = [];
  onRepeatedOption(command, (sentence) => warnings.push(`${sentence}: the last one counts`));
  try {
    command.parse([...argv], { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    throw new ConfigurationError(text.trimEnd().replace(/^error: /, ''), error.exitCode === 0);
  }
  const options = command.opts<{ dataDir?: string; config?: string; check?: true; newIdentity?: true }>();
  const { dataDir, config, check, newIdentity } = options;
  if (dataDir === '') throw new ConfigurationError('--data-dir names no directory');
  /** What to do instead of starting the node. */
  const task = { ...(check && { check }), ...(newIdentity && { newIdentity }) };
  const settings = gatherSettings(settingRows, (row) => fromOptions(row, options));
  return { dataDir, config, task, warnings, settings };
}

/** The options of `seedlingd`, also for programs that write its manual and completions. */
export function daemonCommand(): Command {
  const command = new Command('seedlingd')
    .description('Runs a Grove node: it shares signed params with the other members of its grove.')
    .version(packageVersion(), '-V, --version', 'print the release of Grove and end')
    .option('--data-dir <dir>', 'where the node keeps its key and its database [SEEDLING_DATA_DIR]')
    .option(
      '--config <file>',
      `YAML or JSON (default: ${configFileName} in the data directory) [SEEDLING_CONFIG]`,
    );
  for (const row of settingRows) command.addOption(optionOfSetting(row));
  return command
    .addOption(
      new Option(
        '--check',
        'test the options and start nothing: exit code 0, or 2 with the mistake',
      ).conflicts('newIdentity'),
    )
    .addOption(new Option('--new-identity', 'give a stopped node that was copied a key of its own, and end'))
    .addHelpText(
      'after',
      '\nWith the package, systemd runs the node, and its options are in /etc/seedling/seedling.yaml:\n  systemctl restart seedlingd\n  journalctl -u seedlingd\n\nExample:\n  seedlingd --data-dir ~/seedling-data --listen "[::]:7891"',
    )
    .allowExcessArguments(false);
}

function readFile(
  named: string | undefined,
  dataDir: string,
): { readonly settings: GivenSettings; readonly warnings: readonly string[] } {
  const path = named ?? defaultFile(dataDir);
  if (path === null) return { settings: {}, warnings: [] };
  let text: string;
  try {
    safePath(path);
    text = readTextFile(path, configBytesMax);
  } catch (error) {
    throw new ConfigurationError(errorText(error));
  }
  const file = new YamlFile(text, configBytesMax);
  const values = new YamlValues(file, { followsAliases: true });
  const parsed = settingsSchema.safeParse(asSettings(values.value), { error: ownWords });
  const describe = (problem: FileProblem) => describeProblems([withoutSecretLine(problem, text)], path);
  if (file.problems.length === 0 && parsed.success)
    return { settings: parsed.data, warnings: file.warnings.map(describe) };
  const [issue] = file.problems.length === 0 ? (parsed.error?.issues ?? []) : [];
  if (issue?.code === 'unrecognized_keys')
    values.report([...issue.path, ...issue.keys.slice(0, 1)], noSuchSetting(issue.keys));
  else if (issue !== undefined)
    values.report(issue.path, issue.message, issue.path.length === 0 || showsValue(issue));
  const [problem] = file.problems;
  assert(problem !== undefined, 'a refused file has a problem');
  const rule = issue?.code === 'unrecognized_keys' ? noSuchSetting(issue.keys) : issue?.message;
  throw new ConfigurationError(describeProblems([withoutSecretLine(problem, text, rule)], path));
}

/**
 * A problem may quote any piece of its line. Of a line that may have a password or a secret URL, it says only
 * the `rule` that was broken.
 */
function withoutSecretLine(
  problem: FileProblem,
  text: string,
  rule = 'may not be read as it was meant: write NAME: "VALUE" at the start of the line. It is not shown, because it may have a password',
): FileProblem {
  const line = text.split('\n')[problem.line - 1] ?? '';
  if (!/:.*\S@|proxy\W+http|notify\b|\/\/[^/?\s]*[/?]\S/i.test(line)) return problem;
  return { ...problem, field: /^\w+$/.test(problem.field) ? problem.field : 'this line', problem: rule };
}

/**
 * Accepts both usual file endings. Two config files are refused, since either could be the operator's current
 * one.
 */
function defaultFile(dataDir: string): string | null {
  const [first = null, second] = [configFileName, configFileName.replace('.yaml', '.yml')]
    .map((name) => join(dataDir, name))
    .filter((path) => existsSync(path));
  if (second === undefined) return first;
  throw new ConfigurationError(`${first} and ${second} are both there: keep one, or name it with --config`);
}

function asSettings(value: Json): unknown {
  const given = withoutEmptyFields(value) ?? {};
  if (typeof given !== 'object' || Array.isArray(given)) return given;
  return { ...given, ...gatherSettings(settingRows, (row) => fromFile(row, Reflect.get(given, row.name))) };
}

function noSuchSetting([key = '']: readonly string[]): string {
  const names = settingRows.map(({ name }) => name);
  return `is no option: ${didYouMean(key, names) ?? `there are ${names.join(', ')}`}`;
}

/** For a text that may have the URL of `notify` in the wrong place, such as behind a mistyped flag. */
function withoutUrlSecrets(text: string): string {
  return withoutCredentials(text.replace(/(\/\/[^/?#\s]*)[/?#][^\s']+/g, '$1/…'));
}

const shownCharactersMax = 60;

/** `sourceName`: the flag or the variable that contains the option. */
function checked(settings: object, sourceName: (row: SettingRow) => string | undefined): GivenSettings {
  const parsed = settingsSchema.safeParse(settings, { error: ownWords });
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const row = settingRows.find(({ name }) => name === issue?.path[0]);
  assert(issue !== undefined && row !== undefined, 'only settings of the table were gathered');
  const given: unknown = Reflect.get(settings, row.name);
  const value = Array.isArray(given) ? given[Number(issue.path[1])] : given;
  const isShown = row.redact === undefined && value !== undefined && showsValue(issue);
  const written = isShown
    ? ` (it is \`${printable(withoutUrlSecrets(String(value)), shownCharactersMax)}\`)`
    : '';
  throw new ConfigurationError(`${sourceName(row)} ${issue.message}${written}`);
}

/** Of a variable. A file of variables that Windows saved leaves a carriage return at the end of each. */
function nonEmpty(value: string | undefined): string | undefined {
  return value?.replace(/\r$/, '') || undefined;
}

/**
 * The options of the page and of the server for metrics, where switched on. `home` reads `~` in a path. A
 * mistake is returned as words for the operator.
 */
function inspectorOf(
  settings: GivenSettings,
  home: (path: string) => string,
): { readonly inspector?: InspectorSettings; readonly metrics?: string } | string {
  const { inspect = false, metrics = false, inspect_tls_cert: certificate, inspect_tls_key: key } = settings;
  const monitoring = metrics === false ? {} : { metrics: metrics === true ? metricsDefault : metrics };
  if (inspect === false) return monitoring;
  if ((certificate === undefined) !== (key === undefined)) {
    return 'inspect_tls_cert and inspect_tls_key go together: give both or neither';
  }
  return {
    ...monitoring,
    inspector: {
      address: inspect === true ? inspectDefault : inspect,
      readOnly: settings.inspect_read_only ?? false,
      hosts: settings.inspect_hosts ?? [],
      tls:
        certificate === undefined || key === undefined
          ? null
          : { certificate: home(certificate), key: home(key) },
    },
  };
}
