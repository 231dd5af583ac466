/**
 * Reads the daemon's settings from the command line, the environment (`SEEDLING_…`), a config file in YAML or JSON,
 * and defaults, in this order. Each source is checked before any is used.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Command, CommanderError, Option } from 'commander';
import * as z from 'zod';
import { expandHome, readTextFile } from '../../files/index.ts';
import { defaultDataDirectory, ownWords, packageVersion } from '../../operator/index.ts';
import {
  type AddressKind,
  announceFirstBytesMax,
  decodeEnrolmentToken,
  inboundLinksSettingMax,
  parseAddress,
  peerAddressProblem,
  printable,
  versionLineBytesMax,
} from '../../protocol/index.ts';
import type { Json } from '../../protocol/types.ts';
import { withoutEmptyFields } from '../../text/index.ts';
import { describeProblems, YamlFile, YamlValues } from '../../text/yaml/index.ts';
import { listenMax, parseProxy, proxyRule } from '../../transport/index.ts';
import { type LogFormat, type LogLevel, logFormats, logLevels } from '../log.ts';
import { listenDefault } from '../node.ts';
import type { InspectorSettings } from '../node-inspector.ts';
import {
  addInspectorOptions,
  type InspectorOptionsGiven,
  inspectorFromEnvironment,
  inspectorFromLine,
  inspectorOf,
  inspectorSchemas,
  truth,
} from './inspector-configuration.ts';

export const configFileName = 'seedling.yaml';
const configBytesMax = 65_536;

export interface Configuration {
  readonly dataDir: string;
  readonly listen: readonly string[];
  readonly advertise: readonly string[];
  /** False: links do not use that carrier. */
  readonly quic: boolean;
  readonly tcp: boolean;
  /** `http://HOST:PORT`. Absent: dials over TCP connect directly. */
  readonly proxy?: string;
  readonly logLevel: LogLevel;
  readonly logFormat?: LogFormat;
  readonly strictTimestampWindow: boolean;
  readonly announceFirstBytes: number;
  /** The node is on a metered line. Absent: it is not. */
  readonly metered?: true;
  /** Absent: the bound follows the number of members. */
  readonly inboundLinksMax?: number;
  /** Definitions of apps, applied at the start. Absent: none. */
  readonly appsDir?: string;
  /** The socket of the helper for system apps. Only the environment names it, as the unit does. */
  readonly helper?: string;
  /** An enrolment token, or the full path of a file with one. */
  readonly join?: string;
  /** Give the node a new key instead of starting it. Only the command line can ask for this. */
  readonly newIdentity?: true;
  /** Absent: no page is served. */
  readonly inspector?: InspectorSettings;
  readonly metrics?: string;
  /** Warnings about values in the file that may have been meant differently, each with its line. */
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

const listenSchema = z
  .string('must be IP:PORT or [IP]:PORT, such as 0.0.0.0:7891')
  .refine((text) => parseAddress(text, 0) !== null, 'must be IP:PORT or [IP]:PORT, such as 0.0.0.0:7891')
  .refine(
    (text) => !isOneOf(text, ['multicast', 'broadcast']),
    'is nobody’s address: nothing can answer from it',
  );
/** What members would not dial anyway, whoever names it to them. */
const advertiseSchema = z
  .string('must be ADDR:PORT or NAME:PORT with the port others dial')
  .superRefine((text, context) => {
    const problem = peerAddressProblem(text);
    if (problem !== null) context.addIssue({ code: 'custom', message: problem });
  });

/** The address syntax was checked before. */
function isOneOf(text: string, kinds: readonly AddressKind[]): boolean {
  const address = parseAddress(text, 0);
  return address !== null && kinds.includes(address.kind);
}

const announceRule = `must be a whole number of bytes, at most ${versionLineBytesMax}`;
const inboundRule = `must be a whole number from 1 to ${inboundLinksSettingMax}`;

// i[impl daemon.configuration]
const settingsSchema = z.strictObject({
  listen: z
    .array(listenSchema, 'must be a list of addresses')
    .min(1, 'names no address')
    .max(listenMax, `has more than ${listenMax} addresses`)
    .optional(),
  advertise: z
    .array(advertiseSchema, 'must be a list of addresses')
    .max(listenMax, `has more than ${listenMax} addresses`)
    .optional(),
  log_level: z
    .preprocess(
      (given) => (typeof given === 'string' ? given.toLowerCase() : given),
      z.enum(logLevels, `must be one of ${logLevels.join(', ')}`),
    )
    .optional(),
  log_format: z.enum(logFormats, `must be ${logFormats.join(' or ')}`).optional(),
  quic: z.boolean('must be true or false').optional(),
  tcp: z.boolean('must be true or false').optional(),
  proxy: z
    .string(proxyRule)
    .refine((text) => parseProxy(text) !== null, proxyRule)
    .optional(),
  strict_timestamp_window: z.boolean('must be true or false').optional(),
  announce_first_bytes: z
    .int(announceRule)
    .min(0, announceRule)
    .max(versionLineBytesMax, announceRule)
    .optional(),
  metered: z.boolean('must be true or false').optional(),
  inbound_links_max: z
    .int(inboundRule)
    .min(1, inboundRule)
    .max(inboundLinksSettingMax, inboundRule)
    .optional(),
  apps_dir: z.string().refine(isPath, 'must be a full path, beginning with / or ~/').optional(),
  join: z
    .string()
    .superRefine((text, context) => {
      const token = isPath(text) ? null : decodeEnrolmentToken(text);
      if (token?.ok === false)
        context.addIssue({ code: 'custom', message: `is neither a token nor a full path: ${token.reason}` });
    })
    .optional(),
  ...inspectorSchemas,
});

/** A full path, or one in the user's home directory. */
function isPath(text: string): boolean {
  return /^(?:~?\/|~$)/.test(text);
}

type Settings = z.infer<typeof settingsSchema>;

type Environment = { readonly [name: string]: string | undefined };

/** Throws `ConfigurationError`. */
export function readConfiguration(
  argv: readonly string[],
  environment: Environment,
  userId: number | undefined,
): Configuration {
  const line = readCommandLine(argv);
  const home = (path: string): string => expandHome(path, environment);
  const dataDir = home(line.dataDir ?? defaultDataDirectory(environment, userId));
  const fromLine = check(line.settings, optionOf);
  const fromEnvironment = check(readEnvironment(environment), variableOf);
  const named = line.config ?? nonEmpty(environment['SEEDLING_CONFIG']);
  const file = readFile(named === undefined ? undefined : home(named), dataDir);
  const settings: Settings = { ...file.settings, ...fromEnvironment, ...fromLine };
  const inspector = inspectorOf(settings, home);
  if (typeof inspector === 'string') throw new ConfigurationError(inspector);
  const { quic = true, tcp = true } = settings;
  const helper = nonEmpty(environment['SEEDLING_HELPER']);
  if (helper?.startsWith('/') === false)
    throw new ConfigurationError('SEEDLING_HELPER must be the full path of a socket');
  if (!quic && !tcp)
    throw new ConfigurationError('quic and tcp are both switched off: links need one of them');
  if (!tcp && settings.proxy !== undefined)
    throw new ConfigurationError(
      'proxy carries links over TCP, and tcp is switched off: remove one of the two settings',
    );
  return {
    dataDir,
    listen: settings.listen ?? [listenDefault],
    advertise: settings.advertise ?? [],
    quic,
    tcp,
    ...(settings.proxy === undefined ? {} : { proxy: settings.proxy }),
    logLevel: settings.log_level ?? 'info',
    ...(settings.log_format === undefined ? {} : { logFormat: settings.log_format }),
    strictTimestampWindow: settings.strict_timestamp_window ?? false,
    announceFirstBytes: settings.announce_first_bytes ?? announceFirstBytesMax,
    ...(settings.metered ? { metered: true } : {}),
    ...(settings.inbound_links_max === undefined ? {} : { inboundLinksMax: settings.inbound_links_max }),
    ...(settings.apps_dir === undefined ? {} : { appsDir: home(settings.apps_dir) }),
    ...(helper === undefined ? {} : { helper }),
    ...(settings.join === undefined ? {} : { join: home(settings.join) }),
    ...inspector,
    ...(line.newIdentity === undefined ? {} : { newIdentity: line.newIdentity }),
    warnings: file.warnings,
  };
}

interface CommandLine {
  readonly dataDir: string | undefined;
  readonly config: string | undefined;
  readonly newIdentity: true | undefined;
  readonly settings: object;
}

function readCommandLine(argv: readonly string[]): CommandLine {
  let text = '';
  const command = daemonCommand()
    .exitOverride()
    .configureOutput({ writeOut: (out) => (text += out), writeErr: (out) => (text += out) });
  try {
    command.parse([...argv], { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    throw new ConfigurationError(text.trimEnd().replace(/^error: /, ''), error.exitCode === 0);
  }
  const options = command.opts<
    {
      dataDir?: string;
      listen?: string[];
      advertise?: string[];
      quic: boolean;
      tcp: boolean;
      proxy?: string;
      config?: string;
      logLevel?: string;
      logFormat?: string;
      strictTimestampWindow?: boolean;
      announceFirstBytes?: number;
      metered?: boolean;
      inboundLinksMax?: number;
      appsDir?: string;
      join?: string;
      newIdentity?: true;
    } & InspectorOptionsGiven
  >();
  const { dataDir, config } = options;
  if (dataDir === '') throw new ConfigurationError('--data-dir names no directory');
  const settings = {
    listen: options.listen,
    advertise: options.advertise,
    // The options can only switch off: absent, they are true and say nothing.
    quic: options.quic ? undefined : false,
    tcp: options.tcp ? undefined : false,
    proxy: options.proxy,
    log_level: options.logLevel,
    log_format: options.logFormat,
    strict_timestamp_window: options.strictTimestampWindow,
    announce_first_bytes: options.announceFirstBytes,
    metered: options.metered,
    inbound_links_max: options.inboundLinksMax,
    apps_dir: options.appsDir,
    join: options.join,
    ...inspectorFromLine(options),
  };
  return { dataDir, config, newIdentity: options.newIdentity, settings: defined(settings) };
}

/** The options of `seedlingd`, also for programs that write its manual and completions. */
export function daemonCommand(): Command {
  const collect = (value: string, earlier: string[] | undefined) => [...(earlier ?? []), value];
  const command = new Command('seedlingd')
    .description('Runs a Grove node: it shares signed settings with the other members of its grove.')
    .version(packageVersion())
    .addOption(
      new Option('--data-dir <dir>', 'where the node keeps its key and its database [SEEDLING_DATA_DIR]'),
    )
    .addOption(
      new Option(
        '--listen <addr:port>',
        `where to listen, may be repeated [SEEDLING_LISTEN] (default ${listenDefault})`,
      ).argParser(collect),
    )
    .addOption(
      new Option(
        '--advertise <addr:port>',
        'an address others reach this node at, may be repeated [SEEDLING_ADVERTISE]',
      ).argParser(collect),
    )
    .addOption(new Option('--no-quic', 'link over TCP only [SEEDLING_QUIC=false]'))
    .addOption(new Option('--no-tcp', 'link over QUIC only [SEEDLING_TCP=false]'))
    .addOption(
      new Option('--proxy <url>', 'dial over TCP through the proxy http://HOST:PORT [SEEDLING_PROXY]'),
    )
    .addOption(
      new Option(
        '--config <file>',
        `YAML or JSON (default: ${configFileName} in the data directory) [SEEDLING_CONFIG]`,
      ),
    )
    .addOption(
      new Option('--log-level <level>', `${logLevels.join(', ')} [SEEDLING_LOG_LEVEL] (default info)`),
    )
    .addOption(
      new Option(
        '--log-format <format>',
        'auto, or json also on a terminal and under systemd [SEEDLING_LOG_FORMAT]',
      ),
    )
    .addOption(
      new Option(
        '--strict-timestamp-window',
        'refuse versions older than five minutes [SEEDLING_STRICT_TIMESTAMP_WINDOW]',
      ),
    )
    .addOption(
      new Option(
        '--announce-first-bytes <n>',
        `announce longer versions before sending them [SEEDLING_ANNOUNCE_FIRST_BYTES] (default ${announceFirstBytesMax})`,
      ).argParser(numberOf),
    )
    .addOption(new Option('--metered', 'keep one link only, to save bytes [SEEDLING_METERED]'))
    .addOption(
      new Option(
        '--inbound-links-max <n>',
        'accept links of at most so many members [SEEDLING_INBOUND_LINKS_MAX] (default: of all)',
      ).argParser(numberOf),
    )
    .addOption(
      new Option('--apps-dir <dir>', 'definitions of apps, applied at the start [SEEDLING_APPS_DIR]'),
    )
    .addOption(
      new Option(
        '--join <token>',
        'become a member with what `grove token create` printed, or with the path of a file that holds it [SEEDLING_JOIN]',
      ),
    )
    .addOption(new Option('--new-identity', 'give a stopped node that was copied a key of its own, and end'))
    .addHelpText(
      'after',
      '\nWith the package, systemd runs the node, and its settings are in /etc/seedling/seedling.yaml:\n  systemctl restart seedlingd\n  journalctl -u seedlingd\n\nExample:\n  seedlingd --data-dir ~/grove --listen "[::]:7891"',
    )
    .allowExcessArguments(false);
  addInspectorOptions(command);
  return command;
}

function readEnvironment(environment: Environment): object {
  const list = (name: string) =>
    nonEmpty(environment[name]) === undefined ? undefined : wordsOf(environment[name] ?? '');
  const announceFirst = nonEmpty(environment['SEEDLING_ANNOUNCE_FIRST_BYTES']);
  const inboundLinks = nonEmpty(environment['SEEDLING_INBOUND_LINKS_MAX']);
  return defined({
    listen: list('SEEDLING_LISTEN'),
    advertise: list('SEEDLING_ADVERTISE'),
    quic: truth(nonEmpty(environment['SEEDLING_QUIC'])),
    tcp: truth(nonEmpty(environment['SEEDLING_TCP'])),
    proxy: nonEmpty(environment['SEEDLING_PROXY']),
    log_level: nonEmpty(environment['SEEDLING_LOG_LEVEL']),
    log_format: nonEmpty(environment['SEEDLING_LOG_FORMAT']),
    strict_timestamp_window: truth(nonEmpty(environment['SEEDLING_STRICT_TIMESTAMP_WINDOW'])),
    metered: truth(nonEmpty(environment['SEEDLING_METERED'])),
    inbound_links_max: inboundLinks === undefined ? undefined : numberOf(inboundLinks),
    apps_dir: nonEmpty(environment['SEEDLING_APPS_DIR']),
    join: nonEmpty(environment['SEEDLING_JOIN']),
    ...inspectorFromEnvironment((name) => nonEmpty(environment[name]), list),
    announce_first_bytes: announceFirst === undefined ? undefined : numberOf(announceFirst),
  });
}

// i[impl daemon.config-file]
function readFile(
  named: string | undefined,
  dataDir: string,
): { readonly settings: Settings; readonly warnings: readonly string[] } {
  const path = named ?? defaultFile(dataDir);
  if (path === null) return { settings: {}, warnings: [] };
  let text: string;
  try {
    text = readTextFile(path, configBytesMax);
  } catch (error) {
    throw new ConfigurationError(error instanceof Error ? error.message : String(error));
  }
  const file = new YamlFile(text, configBytesMax);
  const values = new YamlValues(file, { followsAliases: true });
  const checked = settingsSchema.safeParse(asSettings(values.value), { error: ownWords });
  if (file.problems.length === 0 && checked.success) {
    const warnings = file.warnings.map((doubt) => describeProblems([doubt], path));
    return { settings: checked.data, warnings };
  }
  const [issue] = checked.error?.issues ?? [];
  if (file.problems.length === 0 && issue !== undefined) {
    const unknown = issue.code === 'unrecognized_keys' ? issue.keys[0] : undefined;
    if (unknown === undefined) values.report(issue.path, issue.message);
    else values.report([...issue.path, unknown], noSuchSetting);
  }
  throw new ConfigurationError(describeProblems(file.problems.slice(0, 1), path));
}

/** Accepts both usual file endings. Two config files are refused, since either could be the operator's current one. */
function defaultFile(dataDir: string): string | null {
  const [first = null, second] = [configFileName, configFileName.replace('.yaml', '.yml')]
    .map((name) => join(dataDir, name))
    .filter((path) => existsSync(path));
  if (second === undefined) return first;
  throw new ConfigurationError(`${first} and ${second} are both there: keep one, or name it with --config`);
}

const listSettings = ['listen', 'advertise', 'inspect_hosts'];
const numberSettings = ['announce_first_bytes', 'inbound_links_max'];

/** Normalises a single value to a list, and quoted numbers and booleans to what they say. The schema judges the result. */
function asSettings(value: Json): unknown {
  const given = withoutEmptyFields(value) ?? {};
  if (typeof given !== 'object' || Array.isArray(given)) return given;
  return Object.fromEntries(
    Object.entries(given).map(([name, setting]) => {
      if (listSettings.includes(name) && !Array.isArray(setting))
        return [name, typeof setting === 'string' ? wordsOf(setting) : [setting]];
      if (typeof setting !== 'string') return [name, setting];
      return [name, numberSettings.includes(name) ? numberOf(setting) : truth(setting)];
    }),
  );
}

function wordsOf(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter(Boolean);
}

const noSuchSetting = `is no setting: there are ${Object.keys(settingsSchema.shape).join(', ')}`;

/** `sourceName`: the flag, variable or field of the config file that contains the setting. */
function check(settings: object, sourceName: (setting: string) => string): Settings {
  const checked = settingsSchema.safeParse(settings, { error: ownWords });
  if (checked.success) return checked.data;
  const [issue] = checked.error.issues;
  const [setting = '', index] = issue?.path.map(String) ?? [];
  const given: unknown = (settings as { readonly [name: string]: unknown })[setting];
  const value = Array.isArray(given) ? given[Number(index)] : given;
  // A token is a secret, and the URL of a proxy may hold a password.
  const isShown =
    !['join', 'proxy'].includes(setting) && value !== undefined && /^must be/.test(issue?.message ?? '');
  const written = isShown ? ` (it is \`${printable(String(value), shownCharactersMax)}\`)` : '';
  throw new ConfigurationError(`${sourceName(setting)} ${issue?.message ?? 'is not understood'}${written}`);
}

const shownCharactersMax = 60;

function optionOf(setting: string): string {
  return `--${setting.replace(/hosts$/, 'host').replaceAll('_', '-')}`;
}

function variableOf(setting: string): string {
  return `SEEDLING_${setting.toUpperCase()}`;
}

/** Without what was not given. */
function defined(settings: object): object {
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined));
}

/** Returns the text itself when it is not a number, and the schema then refuses it. */
function numberOf(text: string): number | string {
  return /^[0-9]+$/.test(text) ? Number(text) : text;
}

/** Of a variable. A file of variables that Windows saved leaves a carriage return at the end of each. */
function nonEmpty(value: string | undefined): string | undefined {
  return value?.replace(/\r$/, '') || undefined;
}
