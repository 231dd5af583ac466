/** `grove params`, `grove param set|unset`. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { isParamKind, isSecretKind, kindOfValue, paramKinds } from '../../protocol/index.ts';
import type { Json } from '../../protocol/types.ts';
import { secretIn } from '../../text/index.ts';
import {
  type ParamAnswer,
  paramsAnswer,
  paramsOfPayload,
  payloadAnswer,
  read,
  readersAnswer,
  seqAnswer,
} from '../answers.ts';
import type { CommandContext } from '../context.ts';
import { takesValueAfter } from '../dashed-values.ts';
import { CtlError, exitCodes, usageError } from '../exit.ts';
import { example, type Run } from '../help.ts';
import { count, safe, showWarnings, table, terminalText } from '../output.ts';
import { readValue } from '../read-input.ts';
import { type VersionName, versionName, versionParams } from '../version-name.ts';
import { addChangeOptions, type ChangeOptions, changeParams } from './grove.ts';
import { addWaitOptions, finishPublish, type WaitOptions } from './rollout.ts';

/** Help text on values, shared by `grove param set` and `apps param set`. */
export const valueHelp = `A value is kept as it is, blanks too. CRLF becomes LF; a value of one line is kept without its line end, except
of kind multiline. After the name a word that begins with a dash is the value; before one that looks like an option, write --.
`;

/** Enough for 256 labels. */
const readersCharactersMax = 20_000;

interface SetOptions extends ChangeOptions, WaitOptions {
  readonly kind?: string;
  readonly file?: string;
  readonly for?: readonly string[];
  readonly forAll?: true;
}

export function addParamCommands(grove: Command, run: Run): void {
  grove
    .command('params')
    .description('the params of the grove')
    .addHelpText('after', example('seedling-ctl grove params'))
    .action(run(params));
  const param = grove.command('param').description('get, set or unset one param');
  param
    .command('get')
    .description('print the value of a param, whole and as it is')
    .argument('<name>')
    .addOption(
      new Option(
        '--seq <n>',
        'as it was at this version; a set-aside one also by its hash (default: now)',
      ).argParser(versionName),
    )
    .addHelpText(
      'after',
      example(
        'seedling-ctl grove param get ca-bundle > ca.pem',
        'seedling-ctl grove param get greeting --seq 12',
      ),
    )
    .action(run(getParam));
  const set = param
    .command('set')
    .description('set a param for the whole grove (leader only)')
    .argument('<name>', 'letters, digits and hyphens')
    .argument('[value]', 'the value; - reads it from standard input')
    .addOption(
      new Option(
        '--kind <kind>',
        `one of ${paramKinds.join(', ')} (default: as it is now, else text)`,
      ).argParser(kindNamed),
    )
    .option('--file <file>', 'read the value from a file')
    .addOption(
      new Option(
        '--for <member>',
        'only this member can read the secret; may be given again (default: its present readers, else all)',
      ).argParser((member: string, others: readonly string[] = []) => [...others, member]),
    )
    .addOption(new Option('--for-all', 'every member can read the secret from now on').conflicts('for'))
    .addHelpText(
      'after',
      `${example(
        'seedling-ctl grove param set greeting "kia ora"',
        'seedling-ctl grove param set ca-bundle --kind multiline --file ca.pem',
        'seedling-ctl grove param set smtp-password --kind password --file password.txt --for clinic-7',
        'date | seedling-ctl grove param set checked-on -',
      )}\n\n${valueHelp}`,
    );
  takesValueAfter(addWaitOptions(addChangeOptions(set)), 1).action(run(setParam));
  const unset = param
    .command('unset')
    .description('take a param out of the grove (leader only)')
    .argument('<name>')
    .addHelpText('after', example('seedling-ctl grove param unset greeting'));
  addWaitOptions(addChangeOptions(unset)).action(run(unsetParam));
}

function kindNamed(text: string): string {
  const kind = text.toLowerCase();
  if (isParamKind(kind)) return kind;
  throw new InvalidArgumentError(`There are ${paramKinds.join(', ')}.`);
}

async function params({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/grove/params');
  output.result(answer);
  if (output.json) return;
  const known = read(paramsAnswer, answer);
  // i[impl ctl.followers]
  const ifCounted = (cell: string) => (known.some(({ followers }) => followers !== undefined) ? [cell] : []);
  const rows = known.map((param) => {
    const { name, kind, value, version_seq, readers, followers = 0, followers_unknown: unknown = 0 } = param;
    return [
      name,
      kind,
      String(version_seq),
      ...ifCounted(unknown === 0 ? String(followers) : `${followers} to ${followers + unknown}`),
      readers === undefined ? value : `secret, for ${count(readers.length, 'member')}${readersEnding(param)}`,
    ];
  });
  output.line(table(output.style, ['NAME', 'KIND', 'SINCE', ...ifCounted('FOLLOWERS'), 'VALUE'], rows));
}

function readersEnding({ for_all, reader_labels }: ParamAnswer): string {
  if (for_all === true) return ', open to all';
  return reader_labels === undefined ? '' : `: ${reader_labels.join(', ')}`;
}

// i[impl ctl.param-get]
async function getParam(
  { request, output, io }: CommandContext,
  name: string,
  { seq }: { readonly seq?: VersionName },
): Promise<void> {
  const param = (await paramsAt(request, seq)).find((known) => known.name === name);
  if (param === undefined) {
    const when = seq === undefined ? '' : ` at version ${seq}`;
    const message = `the grove has no param ${name}${when}: see grove params`;
    throw new CtlError(exitCodes.refused, 'not_found', message, { details: { name } });
  }
  const { readers, ...shown } = param;
  if (readers !== undefined) {
    const message = `${name} is a secret: its value goes to apps that follow it, and is not shown`;
    throw new CtlError(exitCodes.refused, 'requirements_invalid', message, { details: { name } });
  }
  output.result(shown);
  if (output.json) return;
  const { kind, value } = param;
  // Of a value of one line the line end is no part; a multiline value has to come back byte for byte from a file.
  const end = value.endsWith('\n') || (kind === 'multiline' && io.stdout.isTTY !== true) ? '' : '\n';
  io.stdout.write(io.stdout.isTTY === true ? `${terminalText(value)}${end}` : `${value}${end}`);
}

interface ShownParam {
  readonly name: string;
  readonly kind: string;
  readonly value: string;
  readonly readers?: readonly string[] | undefined;
}

/** The current params, or those of an earlier version, which have no secrets. */
export async function paramsAt(
  request: CommandContext['request'],
  seq: VersionName | undefined,
): Promise<readonly ShownParam[]> {
  if (seq === undefined) return read(paramsAnswer, await request('/grove/params'));
  const { payload } = read(payloadAnswer, await request('/grove/payload', versionParams(seq)));
  return read(paramsOfPayload, payload as Json).params;
}

async function setParam(
  context: CommandContext,
  name: string,
  given: string | undefined,
  options: SetOptions,
): Promise<void> {
  const { request, output, io } = context;
  const value = await readValue(io, given, options.file);
  const present = await paramNamed(request, name);
  const kind = options.kind ?? present?.kind ?? kindOfValue(value);
  const isSecret = isParamKind(kind) && isSecretKind(kind);
  const flag = options.for !== undefined ? '--for' : options.forAll === true ? '--for-all' : null;
  if (flag !== null && !isSecret)
    throw usageError(`${flag} is for secrets: add --kind password, since every member can read other params`);
  const answer = await request('/grove/params/set', {
    name,
    kind,
    value,
    ...(isSecret ? wantedReaders(options, present) : {}),
    ...changeParams(options),
  });
  const { seq } = read(seqAnswer, answer);
  output.line(`set ${safe(name)}, seq ${seq}`);
  const readers = readersText(read(readersAnswer, answer));
  if (readers !== null) output.line(`it can be read by ${safe(readers, readersCharactersMax)}`);
  const warnings = isSecret ? emptyWarnings(name, value) : secretWarnings(name, value);
  showWarnings(output, warnings);
  await finishPublish(context, answer, seq, options, warnings);
}

// g[impl secret.keeps-readers]
/** A node of an earlier release, whose list has no labels, opens a secret to all unless its readers are named again. */
function wantedReaders(
  options: SetOptions,
  present: ParamAnswer | undefined,
): { readonly [key: string]: Json } {
  if (options.for !== undefined) return { for: [...options.for] };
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
  return reader_labels?.join(', ') ?? count(readers.length, 'member');
}

/** An empty secret usually comes from a file that was never written. No command shows the value later. */
function emptyWarnings(name: string, value: string): readonly string[] {
  return value === '' ? [`the value of ${name} is empty`] : [];
}

// i[impl ctl.secret-warning]
export function secretWarnings(name: string, value: string): readonly string[] {
  const what = secretIn(name, value);
  if (what === null) return [];
  return [
    `${name} looks like ${what}, but every member can read it, and it stays in the history. If it is one, replace that password or key, run \`grove param unset\`, and set the new one with --kind password`,
  ];
}

async function paramNamed(
  request: CommandContext['request'],
  name: string,
): Promise<ParamAnswer | undefined> {
  return read(paramsAnswer, await request('/grove/params')).find((param) => param.name === name);
}

async function unsetParam(
  context: CommandContext,
  name: string,
  options: ChangeOptions & WaitOptions,
): Promise<void> {
  const warnings = followerWarnings(await paramNamed(context.request, name));
  showWarnings(context.output, warnings);
  const answer = await context.request('/grove/params/unset', { name, ...changeParams(options) });
  const { seq } = read(seqAnswer, answer);
  context.output.line(`unset ${safe(name)}, seq ${seq}`);
  await finishPublish(context, answer, seq, options, warnings);
}

// i[impl ctl.followers]
/** For a param that is about to be unset. Only the leader knows who follows it. */
export function followerWarnings(param: ParamAnswer | undefined): readonly string[] {
  const { name, followers = 0, followers_unknown: unknown = 0 } = param ?? {};
  if (followers + unknown === 0) return [];
  const known = `${count(followers, 'member')} ${followers === 1 ? 'follows' : 'follow'} ${name}`;
  const others = unknown === 0 ? '' : `, and ${count(unknown, 'member')} cannot say`;
  return [`${known}${others}: without it their apps run on a default, or not at all`];
}
