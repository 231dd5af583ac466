/**
 * Adds the line that works to a refusal that has one of two causes: an app was named in place of its param or
 * the other way round, or the param is set on another level. The line keeps all other words, so that it loses
 * no `--dry-run` or `--try-on`.
 */
import type { Command } from 'commander';
import { OperatorError } from '../node/operator/index.ts';
import { appOfParam, labelWord, paramOfApp, shellWord } from '../node/protocol/index.ts';
import type { ValueAnswer } from './answer-types.ts';
import { levelText } from './change-lines.ts';
import { requestAllValues } from './commands/read-params.ts';
import type { CommandContext } from './context.ts';
import { CtlError } from './exit.ts';
import { signedSuffix } from './signed-files.ts';

const levelsMax = 3;

/** Null if the refusal has another cause. */
export async function withWorkingLine(
  refusal: CtlError,
  command: Command,
  { request }: CommandContext,
): Promise<CtlError | null> {
  const valuesOf = async (name: string) => (await requestAllValues(request, name)) ?? [];
  try {
    const lines = [
      ...(await appLines(refusal, command, valuesOf)),
      ...(await paramLines(refusal, command, valuesOf)),
    ];
    return lines.length === 0 ? null : refusal.reworded([refusal.message, ...lines].join('\n'));
  } catch (error) {
    // The refusal matters more than a look-up that failed after it.
    if (error instanceof OperatorError || error instanceof CtlError) return null;
    throw error;
  }
}

type ValuesOf = (name: string) => Promise<readonly ValueAnswer[]>;

async function appLines({ code }: CtlError, command: Command, valuesOf: ValuesOf) {
  const [typed] = argumentsCalled('app', command);
  if (typed === undefined) return [];
  const app = appOfParam(typed);
  if (app !== null && (await valuesOf(typed)).some(isApp))
    return [`the app is called ${app}: \`${lineOf(wordsWith(command, typed, app))}\``];
  // These two commands are for the node's own apps.
  if (code !== 'not_found' || !['show', 'remove'].includes(command.name())) return [];
  const values = (await valuesOf(paramOfApp(typed))).filter(isApp);
  if (command.name() === 'remove') return levelLines(['unset', paramOfApp(typed)], values);
  return values.length === 0
    ? []
    : [`${typed} is set for other members: \`${lineOf(['apps', 'fleet', typed])}\``];
}

async function paramLines({ code, details }: CtlError, command: Command, valuesOf: ValuesOf) {
  const { on, seq, kind, file } = command.opts();
  const setsApp = kind === 'app' || file?.endsWith(signedSuffix);
  const isMissing = (name: string) => code === 'not_found' && name === details?.name;
  const typed = argumentsCalled('param', command).find((name) => setsApp || isMissing(name));
  if (typed === undefined) return [];
  const own = await valuesOf(typed);
  const name = own.length > 0 ? typed : paramOfApp(typed);
  const values = own.length > 0 ? own : (await valuesOf(name)).filter(isApp);
  if (values.length === 0) return [];
  const words = wordsWith(command, typed, name);
  const readsLevel = ['get', 'unset'].includes(command.name()) && seq === undefined;
  const isInherited = command.name() === 'get' && on !== undefined;
  const isSetThere = on !== undefined && values.some(({ group, member }) => on === (group ?? member?.label));
  if (name !== typed && (!readsLevel || isInherited || isSetThere))
    return [`the param of the app ${typed} is ${name}: \`${lineOf(words)}\``];
  // Whoever names a member must not be advised to unset the value of the whole grove.
  const levels = values.filter((one) => on === undefined || one.group !== undefined);
  return readsLevel ? levelLines(words, levels) : [];
}

function levelLines(words: readonly string[], values: readonly ValueAnswer[]): readonly string[] {
  const line = lineOf(words.filter((word, index) => !/^--on(=|$)/.test(word) && words[index - 1] !== '--on'));
  return values
    .filter((one) => !one.tried && !(isApp(one) && one.value === ''))
    .toSorted((left, right) => Number(left.member !== undefined) - Number(right.member !== undefined))
    .slice(0, levelsMax)
    .map((one) => {
      const { name, member, group } = one;
      const level = member ? labelWord(member.label, member.fingerprint) : group && shellWord(group);
      return `${name} is set for ${levelText(one)}: \`${line}${level ? ` --on ${level}` : ''}\``;
    });
}

function isApp({ kind }: ValueAnswer): boolean {
  return kind === 'app';
}

function argumentsCalled(placeholder: string, command: Command): readonly string[] {
  const { registeredArguments, processedArgs } = command;
  return registeredArguments.flatMap(
    (one, index) => (one.name() === placeholder && processedArgs[index]) || [],
  );
}

/**
 * The typed words without the global options, and with one argument replaced. A group may have the name of
 * its app.
 */
function wordsWith(command: Command, typed: string, meant: string): readonly string[] {
  if (command.parent !== null) return wordsWith(command.parent, typed, meant);
  const { args } = command;
  return args.map((word, index) => (word === typed && !args[index - 1]?.endsWith('-on') ? meant : word));
}

function lineOf(words: readonly string[]): string {
  return ['seedling-ctl', ...words.map(shellWord)].join(' ');
}
