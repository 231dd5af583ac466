/** `apps …`: lists the commands for the fleet's apps, and has those for this machine's. */

import type { AnswerOf } from '../../daemon/methods/index.ts';
import { knownStateFields } from '../../deploy/apps/rules/index.ts';
import {
  fetchText,
  isName,
  isParamKind,
  isSecretKind,
  nameRule,
  paramKinds,
  typedName,
  unprefixedName,
} from '../../node/protocol/index.ts';
import type { Json } from '../../node/protocol/types.ts';
import { fleetStateWord } from '../../support/text/index.ts';
import { describeProblems } from '../../support/text/yaml/index.ts';
import { type AcceptOptions, acceptOption } from '../accept-options.ts';
import { isOfGrove, sourceText } from '../change-lines.ts';
import type { CommandContext } from '../context.ts';
import { takesValueAfter } from '../dashed-values.ts';
import { usageError } from '../exit.ts';
import { type CtlCommand, collectOption, type Run } from '../help.ts';
import { safe, showFields, shownAsJson, showTable, showWarnings, withWarnings } from '../output.ts';
import { inputName, readInput, readValue } from '../read-input.ts';
import { wordsOfCommandOption } from '../words.ts';
import { addDeclaredAppCommands, commandsOfApp, showOperation } from './declared-apps.ts';
import { addDeployCommand } from './deploy-app.ts';
import { addFleetCommand } from './fleet.ts';
import { addNewCommand } from './new-app.ts';
import { valueHelp } from './params.ts';
import { addRollbackCommand } from './rollback-app.ts';
import { addSignCommand } from './sign-apps.ts';
import { removeDefinition } from './system-apps.ts';
import { addSignersCommand, addTrustCommand } from './trust-signers.ts';
import { addUploadCommand } from './upload-apps.ts';

interface CreateOptions {
  readonly from?: string;
  readonly param?: readonly string[];
  readonly secretParam?: readonly string[];
  readonly require?: readonly string[];
  readonly onChange?: string;
  readonly install?: string;
}

const createHelp = `
An app param is NAME, NAME:KIND, NAME=DEFAULT or NAME:KIND=DEFAULT; kinds are ${paramKinds.join(', ')}.
CMD is a program and its arguments, with quotes as in a shell. No shell runs it, unless you name one: "sh -c '…'".`;

export function addAppsCommands(program: CtlCommand, run: Run): void {
  const apps = program
    .command('apps')
    .description('deploy apps to members, or define and run them on this machine')
    .examples('deploy shop.yaml --on sites');
  apps.commandsGroup('For the fleet:');
  addNewCommand(apps, run);
  addDeployCommand(apps, run);
  addRollbackCommand(apps, run);
  addFleetCommand(apps, run);
  addSignCommand(apps, run);
  addUploadCommand(apps, run);
  addSignersCommand(apps, run);
  addMachineCommands(apps.commandsGroup('For this machine:'), run);
  apps.commandsGroup('Help:').helpCommand(true);
}

function addMachineCommands(apps: CtlCommand, run: Run): void {
  apps
    .command('create')
    .description('create an app, with its app params and the command that runs when they change')
    .argument('[name]', 'letters, digits and hyphens; with --from, another name than that of the file')
    .addOption(acceptOption())
    .option('--from <file>', 'read the definition from a file, YAML or JSON; - reads standard input')
    .option('--param <param>', 'an app param; may be repeated', collectOption, [])
    .option(
      '--secret-param <param>',
      'an app param whose value is encrypted and never shown; may be repeated',
      collectOption,
      [],
    )
    .option(
      '--require <name>',
      'nothing runs while this app param has no value; may be repeated',
      collectOption,
      [],
    )
    .option('--on-change <cmd>', 'the command to run when an app param changes')
    .option('--install <cmd>', 'the command that `apps install` runs')
    .addHelpText('after', createHelp)
    .examples('web --param motd=hello --on-change /opt/web/changed', '--from nginx.yaml')
    .action(run(createApp));
  addDeclaredAppCommands(apps, run);
  apps.command('list').description('the apps of this node').examples('').action(run(listApps));
  const ofApp = commandsOfApp(apps);
  ofApp('show', 'one app: its app params, their values, and its last operations')
    .examples('web', 'seedling-ctl --json apps show web > web.json')
    .action(run(showApp));
  ofApp('install', 'run the install command of an app').examples('web').action(run(installApp));
  ofApp('remove', 'remove an app, with its values and mappings; nothing is run')
    .examples('web')
    .action(run(removeApp));
  const ofParam = commandsOfApp(apps.command('param').description('set or unset one app param'));
  const set = ofParam('set', 'set an app param on this node')
    .argument('<app_param>')
    .argument('[value]', 'the value; - reads it from standard input')
    .option('--file <file>', 'read the value from a file')
    .addOption(acceptOption())
    .examples('web greeting "kia ora"')
    .addHelpText('after', `\n${valueHelp}`);
  takesValueAfter(set, 2).action(run(setParam));
  ofParam('unset', 'unset an app param: it falls back to its default')
    .argument('<app_param>')
    .examples('web greeting')
    .action(run(unsetParam));
  addTrustCommand(apps, run);
}

async function createApp(
  { request, output, io }: CommandContext,
  typed: string | undefined,
  { accept, ...options }: CreateOptions & AcceptOptions,
): Promise<void> {
  const name = typed && unprefixedName(typed);
  const { wanted, doubts, repeated } =
    options.from === undefined
      ? { wanted: fromOptions(name, options), doubts: [], repeated: [] }
      : await fromFile(io, options.from, name, options);
  const answer = await (accept === undefined
    ? request('/apps/create', wanted)
    : request('/apps/create-from', { text: JSON.stringify(wanted), accept }));
  const { generation } = answer;
  const warnings = (answer.warnings ?? []).filter((warning) => !repeated.some((one) => one === warning));
  if (shownAsJson(output, withWarnings(answer, [...doubts, ...warnings]))) return;
  const app = safe(String(wanted.app));
  output.line(`created ${app}, generation ${generation}`);
  showWarnings(output, [...doubts, ...warnings]);
  if (wanted.install !== undefined && wanted.install !== null)
    output.line(`next: seedling-ctl apps install ${app}`);
}

type Wanted = { readonly [field: string]: Json };

/** `doubts` have the file's lines. `repeated`: the same doubts as the node words them, which gets no file. */
async function fromFile(
  io: CommandContext['io'],
  path: string,
  name: string | undefined,
  options: CreateOptions,
) {
  const { param = [], secretParam = [], require = [], onChange, install } = options;
  if (param.length + secretParam.length + require.length > 0 || (onChange ?? install) !== undefined)
    throw usageError('give --from, or the app in options, not both');
  const source = inputName(path);
  const { definitionToJson, parseDefinitionFile, templateFileDoubts, unplacedDoubts } = await import(
    '../../deploy/apps/index.ts'
  );
  const parsed = parseDefinitionFile(await readInput(io, path));
  if (!parsed.ok) throw usageError(describeProblems(parsed.problems, source));
  const { definition } = parsed;
  const wanted = definitionToJson(name === undefined ? definition : { ...definition, name });
  const sent = parseDefinitionFile(JSON.stringify(wanted));
  return {
    wanted,
    repeated: sent.ok
      ? [...unplacedDoubts(sent.definition), ...sent.warnings.map((doubt) => describeProblems([doubt], null))]
      : [],
    doubts: [
      ...parsed.warnings.map((doubt) => describeProblems([doubt], source)),
      ...templateFileDoubts(definition),
    ],
  };
}

function fromOptions(
  name: string | undefined,
  { param = [], secretParam = [], require = [], onChange, install }: CreateOptions,
): Wanted {
  if (name === undefined) throw usageError('give the app a name, or --from FILE');
  const params = [
    ...param.map((text) => paramOf(text, false)),
    ...secretParam.map((text) => paramOf(text, true)),
  ];
  const requiredNames = require.map(typedName);
  for (const required of requiredNames) {
    if (!params.some((known) => known.name === required))
      throw usageError(`--require ${required}: there is no --param ${required}`);
  }
  return {
    app: name,
    params: params.map((known) => ({ ...known, required: requiredNames.includes(known.name) })),
    ...(onChange === undefined ? {} : { on_change: [...wordsOfCommandOption(onChange, '--on-change')] }),
    ...(install === undefined ? {} : { install: [...wordsOfCommandOption(install, '--install')] }),
  };
}

function paramOf(text: string, secret: boolean) {
  const [declared = '', ...rest] = text.split('=');
  const [typed = '', written = 'text', ...more] = declared.split(':');
  const name = typedName(typed);
  const kind = written.toLowerCase();
  const default_value = rest.length === 0 ? null : rest.join('=');
  const option = secret ? '--secret-param' : '--param';
  if (!isName(name)) throw usageError(`${option} ${text}: ${name} is no name: ${nameRule}`);
  if (more.length > 0 || !isParamKind(kind) || kind === 'app')
    throw usageError(`${option} ${text}: the kind must be one of ${paramKinds.join(', ')}`);
  return { name, kind, default_value, secret: secret || isSecretKind(kind) };
}

async function listApps({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/apps/list');
  if (shownAsJson(output, answer)) return;
  const rows = answer.map((app) => [
    app.app,
    app.state,
    String(app.generation),
    `${app.params_count} (${app.bound_count} following)`,
    app.last_error ?? (app.health === 'unhealthy' ? app.health : ''),
  ]);
  showTable(output, ['APP', 'STATE', 'GENERATION', 'PARAMS', 'REMARK'], rows);
}

async function showApp({ request, output }: CommandContext, name: string): Promise<void> {
  const app = await request('/apps/show', { app: name, fields: [...knownStateFields] });
  if (shownAsJson(output, app)) return;
  showFields(output, [
    ['app', app.app],
    ['state', app.last_error === null ? app.state : `${app.state}: ${app.last_error}`],
    ['digest', app.signed?.digest],
    ['signer', app.signed?.signer],
    ['health', app.health && (app.health === 'unchecked' ? 'not checked yet' : fleetStateWord(app.health))],
    ['generation', app.generation],
    ['created', app.created_at],
    ['differs', app.difference],
    ['state since', app.since],
    ['health since', app.health_since],
    ['window opens', app.window_opens_at],
    ['fetching', app.fetch_progress && fetchText(app.fetch_progress)],
  ]);
  if (app.params.length > 0) {
    output.line();
    const differs = app.params.some(({ runs_with }) => runs_with !== undefined);
    const rows = app.params.map((param) => [
      param.name,
      param.kind,
      shownValue(param),
      ...(differs ? [runningValue(param)] : []),
      remark(param),
    ]);
    showTable(output, ['PARAM', 'KIND', 'VALUE', ...(differs ? ['RUNS WITH'] : []), 'REMARK'], rows);
  }
  if (app.operations.length === 0) return;
  output.line();
  const rows = app.operations.map((operation) => [
    operation.started_at,
    operation.reason === 'prepare'
      ? 'prepare'
      : `${operation.kind} (${operation.reason === 'bound' ? 'following' : operation.reason})`,
    operation.state,
    operation.changes.map((change) => change.name).join(' '),
    operation.detail ?? '',
  ]);
  showTable(output, ['STARTED', 'OPERATION', 'ENDED', 'PARAMS', 'REMARK'], rows);
  const withDetails = app.operations.filter(
    (run) => typeof run.output === 'string' || run.checks !== undefined,
  );
  // After an undo, the output of the previous run shows the cause.
  for (const operation of new Set([withDetails.find(({ reason }) => reason !== 'undo'), withDetails[0]])) {
    if (operation === undefined) continue;
    output.line();
    showOperation(output, operation);
  }
}

type ShownParam = AnswerOf<'/apps/show'>['params'][number];

function shownValue({ value, secret, is_set }: ShownParam): string {
  if (secret) return is_set ? '(secret)' : '-';
  return value ?? '-';
}

function runningValue(param: ShownParam): string {
  if (param.runs_with === undefined) return shownValue(param);
  return param.secret ? '(not this secret)' : (param.runs_with ?? '-');
}

function remark({ grove_param, is_set, value, required, ...source }: ShownParam): string {
  if (grove_param !== null)
    return `follows ${grove_param}${isOfGrove(source) ? '' : `, from ${sourceText(source)}`}`;
  if (is_set) return '';
  if (value !== null) return 'default';
  return required ? 'required' : '';
}

async function installApp({ request, output }: CommandContext, name: string): Promise<void> {
  output.result(await request('/apps/install/invoke', { app: name }));
  output.line(`installing ${safe(name)}: seedling-ctl apps show ${safe(name)}`);
}

async function removeApp(context: CommandContext, name: string): Promise<void> {
  const { output } = context;
  output.result(await removeDefinition(context, name));
  output.line(`removed ${safe(name)}`);
}

async function setParam(
  { request, output, io }: CommandContext,
  app: string,
  name: string,
  given: string | undefined,
  { file, accept }: AcceptOptions & { readonly file?: string },
): Promise<void> {
  const value = await readValue(io, given, file);
  const answer = await request('/apps/params/set', { app, name, value, accept });
  output.result(answer);
  if (!output.json) output.line(`set ${safe(name)} of ${safe(app)}${scheduleText(answer)}`);
  showWarnings(output, answer.warnings ?? []);
}

async function unsetParam({ request, output }: CommandContext, app: string, name: string): Promise<void> {
  const answer = await request('/apps/params/unset', { app, name });
  output.result(answer);
  if (!output.json) output.line(`unset ${safe(name)} of ${safe(app)}${scheduleText(answer)}`);
}

function scheduleText({ generation, schedule }: AnswerOf<'/apps/params/set'>): string {
  const runs = schedule === 'accepted' ? 'on_change runs' : 'nothing to run';
  return `, generation ${generation}; ${runs}`;
}
