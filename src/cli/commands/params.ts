/** `params`, `get`, `set` and `unset`, at the top and below `grove`. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import type { RequestOf } from '../../operator/index.ts';
import { findNamed } from '../../operator/index.ts';
import {
  groveParamKinds,
  isParamKind,
  isSealed,
  isSecretKind,
  kindOfValue,
  listedValue,
  payloadView,
  valuesOf,
} from '../../protocol/index.ts';
import type { Json, ParamKind, Payload } from '../../protocol/types.ts';
import { didYouMean, fitColumns, plainLabel, secretIn, secretWarnings } from '../../text/index.ts';
import type { ParamAnswer, PublishedAnswer, SourceAnswer, ValueAnswer } from '../answer-types.ts';
import { inTense, isOfGrove, showChanges, showConcerned, sourceText } from '../change-lines.ts';
import type { CommandContext } from '../context.ts';
import { takesValueAfter } from '../dashed-values.ts';
import { showBakeTime } from '../durations.ts';
import { CtlError, exitCodes, usageError } from '../exit.ts';
import { type Run, withExamples } from '../help.ts';
import {
  count,
  labelList,
  named,
  outcomeLine,
  safe,
  showNotes,
  showWarnings,
  table,
  terminalText,
  withMoreWarnings,
} from '../output.ts';
import { addPublishOptions, type PublishOptions, publishParams } from '../publish-options.ts';
import { readsYes, readValue } from '../read-input.ts';
import {
  isSignedFile,
  type ReadDefinitions,
  readSignedFile,
  sourcesIn,
  withSourceDoubts,
} from '../signed-files.ts';
import { uploadBeforePublish } from '../sources/send-sources.ts';
import { type VersionName, versionName, versionParams } from '../version-name.ts';
import { answerWarnings, finishPublish } from './rollout.ts';

/** Help text on values, shared by `grove param set` and `apps param set`. */
export const valueHelp = `A value is kept as it is, with its blanks. CRLF becomes LF, and a value of one line loses its line end unless its kind is multiline.
A value may begin with a dash. If it looks like an option, write -- before it.
`;

/** Enough for 256 labels. */
const readersCharactersMax = 20_000;

interface LevelOption {
  readonly on?: string;
}

interface UnsetOptions extends PublishOptions, LevelOption {
  readonly dryRun?: true;
}

interface SetOptions extends UnsetOptions {
  readonly kind?: string;
  readonly file?: string;
  readonly for?: readonly string[];
  readonly forAll?: true;
}

export function addParamCommands(grove: Command, run: Run): void {
  addList(grove, run);
  const param = grove.command('param').description('get, set or unset one param');
  for (const add of [addGet, addSet, addUnset]) add(param, run);
}

// i[impl ctl.daily]
export function addDailyParamCommands(program: Command, run: Run): void {
  for (const add of [addSet, addGet, addUnset, addList]) add(program, run);
}

/** An empty variable in a script must not turn a change for one member into a change for everybody. */
export function levelOption(description: string): Option {
  return new Option('--on <member|group>', description).argParser((text, earlier: string | undefined) => {
    if (earlier !== undefined)
      throw new InvalidArgumentError('It can be given once: for several members, make a group.');
    if (text.trim() === '') throw new InvalidArgumentError('It must name a member or a group.');
    return text;
  });
}

function addList(parent: Command, run: Run): void {
  const command = parent
    .command('params')
    .description("the params with this node's values, and where each value comes from")
    .addOption(levelOption('the values of this member or group'))
    .addOption(
      new Option('--all', 'the values of the grove, of every group and member, and of the trial').conflicts(
        'on',
      ),
    );
  withExamples(command, '', '--on clinic-7', '--all').action(run(listParams));
}

function addGet(parent: Command, run: Run): void {
  const command = parent
    .command('get')
    .description('print the value of a param, whole and as it is')
    .argument('<param>')
    .addOption(levelOption("the value of this member or group (default: this node's)"))
    .addOption(
      new Option(
        '--seq <version>',
        'the value at this version, or at the hash of a set-aside one (default: now)',
      ).argParser(versionName),
    );
  withExamples(command, 'ca-bundle > ca.pem', 'ntp-server --on clinic-1', 'greeting --seq 12').action(
    run(getParam),
  );
}

function addSet(parent: Command, run: Run): void {
  const set = parent
    .command('set')
    .description('set a param for the whole grove, a group or a member (leader only)')
    .argument('<param>', 'letters, digits and hyphens')
    .argument('[value]', 'the value; - reads it from standard input')
    .addOption(levelOption('only for this member or group'))
    .addOption(
      new Option(
        '--kind <kind>',
        `one of ${groveParamKinds.join(', ')} (default: as it is now, else text)`,
      ).argParser(kindNamed),
    )
    .option('--file <file>', 'read the value from a file')
    .addOption(
      new Option(
        '--for <member>',
        'only this member can read the secret; may be repeated (default: its present readers, else all)',
      )
        .argParser((member: string, others: readonly string[] = []) => [...others, member])
        .conflicts('on'),
    )
    .addOption(
      new Option('--for-all', 'every member can read the secret from now on').conflicts(['for', 'on']),
    )
    .option('--dry-run', 'show what would change and publish nothing');
  withExamples(
    set,
    'greeting "kia ora"',
    'ntp-server 192.0.2.9 --on north',
    'release 1.6.0 --try-on north --bake 10m --promote',
    'ca-bundle --kind multiline --file ca.pem',
    'tls-key --kind password --file 7.key --on clinic-7',
    'app-nginx --kind app --file apps/nginx.yaml --on web',
    'checked-on - < date.txt',
  ).addHelpText('after', `\n${valueHelp}`);
  takesValueAfter(addPublishOptions(set), 1).action(run(setParam));
}

function addUnset(parent: Command, run: Run): void {
  const unset = parent
    .command('unset')
    .description('remove the value that the grove, a group or a member has for a param (leader only)')
    .argument('<param>')
    .addOption(levelOption("the value of this member or group (default: the grove's)"))
    .option('--dry-run', 'show what would change and publish nothing');
  addPublishOptions(withExamples(unset, 'greeting', 'ntp-server --on north')).action(run(unsetParam));
}

function kindNamed(text: string): string {
  const kind = text.toLowerCase();
  if (isParamKind(kind)) return kind;
  const hint = didYouMean(kind, groveParamKinds);
  throw new InvalidArgumentError(
    `There are ${groveParamKinds.join(', ')}${hint === null ? '.' : `: ${hint}`}`,
  );
}

// i[impl ctl.levels]
async function listParams(
  context: CommandContext,
  { on, all }: LevelOption & { readonly all?: true },
): Promise<void> {
  const { request, output } = context;
  if (all === true) return listValues(context);
  const known = await request('/grove/params', { on });
  output.result(known);
  if (output.json) return;
  const others = on === undefined ? ((await allValues(request)) ?? known).length - known.length : 0;
  // i[impl ctl.followers]
  const ifCounted = (cell: string) => (known.some(({ followers }) => followers !== undefined) ? [cell] : []);
  const ifLevels = (cell: string) =>
    on !== undefined || others > 0 || !known.every(isOfGrove) ? [cell] : [];
  const rows = known.map((param) => {
    const { name, kind, version_seq, followers = 0, followers_unknown: unknown = 0 } = param;
    return [
      name,
      kind,
      String(version_seq ?? '-'),
      ...ifCounted(unknown === 0 ? String(followers) : `${followers} to ${followers + unknown}`),
      ...ifLevels(sourceCell(param)),
      valueCell(param),
    ];
  });
  output.line(
    table(
      output.style,
      ['NAME', 'KIND', 'SINCE', ...ifCounted('FOLLOWERS'), ...ifLevels('FROM'), 'VALUE'],
      rows,
    ),
  );
  if (others > 0)
    output.note(
      `the grove has ${count(others, 'more value')} that this node does not get: see seedling-ctl params --all`,
    );
}

async function listValues({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/grove/values');
  output.result(answer);
  if (output.json) return;
  const rows = answer.map((value) => [
    value.name,
    value.kind,
    sourceCell(value),
    String(value.members_count ?? '-'),
    value.unset === true ? '(unset)' : valueCell(value),
  ]);
  output.line(table(output.style, ['NAME', 'KIND', 'FROM', 'MEMBERS', 'VALUE'], rows));
}

/** The values of all levels. Null from a released node, which has the grove's level only. */
export function allValues(
  request: CommandContext['request'],
  name?: string,
): Promise<readonly ValueAnswer[] | null> {
  return unlessRefused(request('/grove/values', { name }));
}

/** Values that show the kind of a param. Those of all levels may be thousands, so the level `on` is asked first. */
async function someValues(
  request: CommandContext['request'],
  name: string,
  on: string | undefined,
): Promise<readonly ValueAnswer[]> {
  // Without `name` the answer lists the readers of every secret. Older nodes refuse that field.
  const ofLevel = await unlessRefused(request('/grove/params', { on, name }));
  const value = ofLevel?.find((param) => param.name === name);
  if (on !== undefined && value !== undefined) return [value];
  const listed = on === undefined && ofLevel !== null ? ofLevel : await request('/grove/params');
  const own = listed.filter((param) => param.name === name);
  return [...own, ...((await allValues(request, name)) ?? [])];
}

async function unlessRefused<Answer>(asked: Promise<Answer>): Promise<Answer | null> {
  try {
    return await asked;
  } catch (error) {
    // The request that follows reports a bad name in the words of a change.
    if (error instanceof CtlError && ['unknown_method', 'invalid_request', 'not_found'].includes(error.code))
      return null;
    throw error;
  }
}

function sourceCell(source: SourceAnswer): string {
  return sourceText(source, '');
}

function valueCell(param: ValueAnswer): string {
  const { readers } = param;
  if (readers === undefined) return listedValue(param);
  if (readers.length === 0) return 'secret that no member can read';
  return `secret, for ${count(readers.length, 'member')}${readersEnding(param)}`;
}

function readersEnding({ for_all, reader_labels }: ValueAnswer): string {
  if (for_all === true) return ', open to all';
  return reader_labels === undefined ? '' : `: ${labelList(reader_labels)}`;
}

// i[impl ctl.param-get]
async function getParam(
  { request, output, io }: CommandContext,
  name: string,
  { seq, on }: LevelOption & { readonly seq?: VersionName },
): Promise<void> {
  const param = (await valuesAt(request, seq, on)).find((known) => known.name === name);
  if (param === undefined) {
    const when = seq === undefined ? '' : ` at version ${seq}`;
    const isOnOthers = seq === undefined && ((await allValues(request, name)) ?? []).length > 0;
    const message =
      on === undefined && !isOnOthers
        ? `the grove has no param ${name}${when}: see seedling-ctl params`
        : `${on ?? 'this node'} has no value for ${name}${when}: see seedling-ctl params --all`;
    throw new CtlError(exitCodes.refused, 'not_found', message, { details: { name } });
  }
  const { readers, ...shown } = param;
  if (readers !== undefined) {
    const message = `${name} is a secret: its value goes to apps that follow it, and is not shown`;
    throw new CtlError(exitCodes.refused, 'requirements_invalid', message, { details: { name } });
  }
  output.result(shown as Json);
  if (output.json) return;
  const { kind, value } = param;
  // Of a value of one line the line end is no part; a multiline value has to come back byte for byte from a file.
  const end = value.endsWith('\n') || (kind === 'multiline' && io.stdout.isTTY !== true) ? '' : '\n';
  io.stdout.write(io.stdout.isTTY === true ? `${terminalText(value)}${end}` : `${value}${end}`);
  // Standard output is the value alone, for scripts.
  if (on !== undefined || !isOfGrove(param)) output.note(`from ${sourceText(param)}`);
}

/** The values of a member or a group, by default of this node. */
async function valuesAt(
  request: CommandContext['request'],
  seq: VersionName | undefined,
  on: string | undefined,
): Promise<readonly ValueAnswer[]> {
  if (seq === undefined) return request('/grove/params', { on });
  const stored = await request('/grove/payload', versionParams(seq));
  const payload = payloadView(stored.payload as { readonly [field: string]: Json });
  const level = on === undefined ? await ownFingerprint(request) : levelNamed(payload, on);
  return valuesOf(payload, level).map((value) => {
    const member = payload.members.find(({ fp }) => fp === value.on);
    const source =
      member !== undefined
        ? { source: 'member', member: { fingerprint: member.fp, label: member.label } }
        : value.on === undefined
          ? { source: 'grove' }
          : { source: 'group', group: value.on };
    const content = isSealed(value) ? { value: '', readers: [] } : { value: value.value };
    return {
      name: value.name,
      kind: value.kind,
      ...content,
      ...source,
      ...(value.isTried ? { tried: true } : {}),
    };
  });
}

async function ownFingerprint(request: CommandContext['request']): Promise<string> {
  const status = await request('/grove/status');
  return status.is_member ? status.own_fp : '';
}

/** A group's name or a member's fingerprint, by the names of that version. */
function levelNamed({ groups = [], members }: Payload, text: string): string {
  const group = groups.find(({ name }) => name.toLowerCase() === plainLabel(text).toLowerCase());
  if (group !== undefined) return group.name;
  const found = findNamed(
    text,
    members.map(({ fp, label }) => ({ fingerprint: fp, label })),
    '`history`',
  );
  if (found.ok) return found.value.fingerprint;
  throw new CtlError(exitCodes.refused, found.reason.code, found.reason.message);
}

/** `definitions`: those that the command has read already, whose sources are not hashed again. */
export async function setParam(
  context: CommandContext,
  name: string,
  given: string | undefined,
  options: SetOptions & { readonly definitions?: ReadDefinitions },
): Promise<void> {
  const { request, output, io } = context;
  const { on, dryRun, file } = options;
  const publishing = await publishParams(context, options);
  const read = await readValue(io, given, file);
  // The kind of any level counts: a new value of another member's secret must not be published as text.
  const known = await someValues(request, name, on);
  const kind = options.kind ?? known[0]?.kind ?? (isSignedFile(io, name, file) ? 'app' : kindOfValue(read));
  const definitions: ReadDefinitions = options.definitions ?? new Map();
  const value =
    kind === 'app' && file !== undefined && file !== '-'
      ? await readSignedFile(context, name, file, definitions)
      : read;
  const isSecret = isParamKind(kind) && isSecretKind(kind);
  if (!isSecret) refuseReaders(options);
  if (!isSecret && options.kind === undefined && dryRun !== true)
    await confirmPlainText(context, name, value);
  const uploads = await uploadBeforePublish(context, sourcesIn(definitions), options);
  const published = await request('/grove/params/set', {
    name,
    // A kind that only a newer node knows goes back to that node unchanged.
    kind: kind as ParamKind,
    value,
    on,
    ...(isSecret && on === undefined ? wantedReaders(options, known) : {}),
    dry_run: dryRun,
    ...uploads,
    ...publishing,
  });
  const answer = withSourceDoubts(published, definitions);
  // i[impl window.echoed]
  if (answer.hours !== undefined && output.style.terminal !== undefined)
    output.line(`read as a window: ${safe(answer.hours)}`);
  const warnings = [
    ...(isSecret ? emptyWarnings(name, value) : secretWarnings(name, value)),
    ...answerWarnings(answer),
  ];
  if (dryRun === true) return showPreview(context, answer, warnings);
  const { seq, overridden = 0 } = answer;
  const label =
    output.style.terminal && known.find(({ member }) => member?.fingerprint === on)?.member?.label;
  const showOutcome = outcomeLine(output, `set ${safe(name)}${onLevel(label ?? on)}, version ${seq}`);
  if (overridden > 0)
    output.line(
      `${count(overridden, 'member')} will not get it, because of a value of a group or their own: see seedling-ctl params --all`,
    );
  const readers = readersText(answer);
  if (readers !== null) output.line(`it can be read by ${safe(readers, readersCharactersMax)}`);
  showWarnings(output, warnings);
  await finishPublish(context, answer, seq, { ...options, values: [{ name, on }], showOutcome }, warnings);
}

function refuseReaders(options: SetOptions): void {
  const flag = options.for !== undefined ? '--for' : options.forAll === true ? '--for-all' : null;
  if (flag !== null)
    throw usageError(`${flag} is for secrets: add --kind password, since every member can read other params`);
}

// i[impl ctl.secret-warning]
/** Asks at a terminal, because no later command takes a password out of the members' histories. */
async function confirmPlainText({ io, output }: CommandContext, name: string, value: string): Promise<void> {
  const what = io.stdin.isTTY === true && !output.json ? secretIn(name, value) : null;
  if (what === null) return;
  const question = `${safe(name)} looks like ${safe(what)}. Publish it as plain text, which every member can read? [y/N]`;
  io.stderr.write(`${fitColumns(question, io.columns)} `);
  if (await readsYes(io)) return;
  const message = `nothing was published: add --kind password for a secret, or --kind ${kindOfValue(value)} for plain text`;
  throw new CtlError(exitCodes.refused, 'cancelled', message);
}

function onLevel(on: string | undefined): string {
  return on === undefined ? '' : ` for ${named(on)}`;
}

function showPreview(context: CommandContext, answer: PublishedAnswer, warnings: readonly string[]): void {
  const { output } = context;
  const { changes = [], notes = [] } = answer;
  output.result(withMoreWarnings(answer, warnings));
  showChanges(output, inTense(changes, { dryRun: true }));
  if (changes.length === 0) output.line('nothing differs');
  showConcerned(output, answer);
  showBakeTime(context);
  showNotes(output, notes);
  showWarnings(output, warnings);
}

// g[impl secret.keeps-readers]
/** A node of an earlier release, whose list has no labels, opens a secret to all unless its readers are named again. */
function wantedReaders(
  options: SetOptions,
  known: readonly ValueAnswer[],
): Pick<RequestOf<'/grove/params/set'>, 'for' | 'for_all'> {
  if (options.for !== undefined) return { for: [...options.for] };
  // A node with values of groups or members knows `for_all`, and warns without it.
  if (options.forAll === true && !known.every(isOfGrove)) return { for_all: true };
  const present = known.find(isOfGrove);
  if (present?.for_all !== false) return {};
  if (present.reader_labels !== undefined) return options.forAll === true ? { for_all: true } : {};
  return options.forAll === true ? {} : { for: present.readers ?? [] };
}

// g[impl secret.readers-named]
/** Null for a param that is no secret. */
function readersText({
  readers,
  for_all,
  reader_labels,
}: Pick<ParamAnswer, 'readers' | 'for_all' | 'reader_labels'>): string | null {
  if (readers === undefined) return null;
  if (for_all === true) return 'every member';
  return reader_labels === undefined
    ? count(readers.length, 'member')
    : labelList(reader_labels, reader_labels.length);
}

/** An empty secret usually comes from a file that was never written. No command shows the value later. */
function emptyWarnings(name: string, value: string): readonly string[] {
  return value === '' ? [`the value of ${name} is empty`] : [];
}

async function unsetParam(context: CommandContext, name: string, options: UnsetOptions): Promise<void> {
  const { request, output } = context;
  const { on, dryRun } = options;
  const publishing = await publishParams(context, options);
  const own = on === undefined ? await request('/grove/params') : [];
  const warnings = followerWarnings(own.find((param) => param.name === name));
  if (dryRun !== true) showWarnings(output, warnings);
  const answer = await request('/grove/params/unset', { name, on, dry_run: dryRun, ...publishing });
  const all = [...warnings, ...answerWarnings(answer)];
  if (dryRun === true) return showPreview(context, answer, all);
  const { seq } = answer;
  const showOutcome = outcomeLine(output, `unset ${safe(name)}${onLevel(on)}, version ${seq}`);
  showWarnings(output, answerWarnings(answer));
  await finishPublish(context, answer, seq, { ...options, showOutcome }, all);
}

// i[impl ctl.followers]
/** For a param that is about to be unset. Only the leader knows who follows it. */
export function followerWarnings(param: ParamAnswer | undefined): readonly string[] {
  const { name, followers = 0, followers_unknown: unknown = 0 } = param ?? {};
  if (followers + unknown === 0) return [];
  const known = `${count(followers, 'member')} ${followers === 1 ? 'follows' : 'follow'} ${name}`;
  const others = unknown === 0 ? '' : `, and ${count(unknown, 'member')} cannot say`;
  const outcome =
    param?.kind === 'app'
      ? 'the app ends, and its files and services stay'
      : 'their apps run on a default, or not at all';
  return [`${known}${others}: without it ${outcome}`];
}
