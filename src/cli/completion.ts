/**
 * The names that a shell offers for the next word: params, members, groups and apps, as the node has them
 * now. The scripts of `scripts/command-pages.mjs` call this as `seedling-ctl __complete WORDS…`. The
 * placeholder of an argument or option says which names fit: `<member|group>`.
 */

import type { AnswerOf, MethodName } from '../daemon/methods/index.ts';
import type { AppParamView } from '../deploy/operate/contract/app-results.ts';
import { type OperatorClient, OperatorError } from '../node/operator/index.ts';
import { isObject } from '../node/protocol/index.ts';
import { naturalOrder } from '../support/text/index.ts';
import { addCommands } from './command-groups.ts';
import { type Position, positionAfter } from './command-line.ts';
import { connectToNode } from './connect.ts';
import type { CtlIo } from './context.ts';
import { CtlError } from './exit.ts';
import type { CtlCommand } from './help.ts';
import { withHostVariables } from './host-variables.ts';
import { safe } from './output.ts';

/** A person waits at the keyboard. */
const timeouts = { connectTimeoutMs: 600, answerTimeoutMs: 2_000 };

/** The methods whose answers are lists with the names in `field`. */
const lists: {
  readonly [placeholder: string]: { readonly method: string; readonly field: string };
} = {
  param: namesIn('/grove/values', 'name'),
  member: namesIn('/grove/members', 'label'),
  group: namesIn('/grove/groups', 'name'),
  app: namesIn('/apps/list', 'app'),
  key: namesIn('/keys/list', 'label'),
};

function namesIn<Name extends MethodName>(method: Name, field: string & keyof RowOf<AnswerOf<Name>>) {
  return { method, field };
}

type RowOf<List> = List extends readonly (infer Row)[] ? Row : never;

/** Prints one name a line. `words` stand before the cursor. Prints nothing when there is no node to ask. */
export async function printCompletions(
  program: CtlCommand,
  words: readonly string[],
  io: CtlIo,
): Promise<void> {
  await addCommands(program, () => async () => {}, words);
  const position = positionAfter(program, words);
  const names = position.open?.argChoices ?? (await askNode(position, io));
  for (const name of [...new Set(names)].sort(naturalOrder)) io.stdout.write(`${safe(name)}\n`);
}

async function askNode(position: Position, io: CtlIo): Promise<readonly string[]> {
  const wanted = placeholdersAt(position).filter(
    (name) => name === 'app_param' || Object.hasOwn(lists, name),
  );
  if (wanted.length === 0) return [];
  const [dataDir, host] = ['--data-dir', '--host'].map((flag) => position.values.get(flag));
  // Without a terminal, a host that was not met before is neither asked about nor trusted.
  const quiet = { ...io, stdin: (async function* () {})() };
  const options = { ...(dataDir === undefined ? {} : { dataDir }), ...(host === undefined ? {} : { host }) };
  try {
    const client = await connectToNode(quiet, withHostVariables(options, io.env), timeouts);
    try {
      return (await Promise.all(wanted.map((placeholder) => namesFor(placeholder, client, position)))).flat();
    } finally {
      await client.dispose();
    }
  } catch (error) {
    // A message would land in the middle of the line that is being typed. The command itself reports the same
    // error.
    if (error instanceof OperatorError || error instanceof CtlError) return [];
    throw error;
  }
}

export function placeholdersAt({ command, operands, open }: Position): readonly string[] {
  if (open !== null) return /<([a-z_|]+)/.exec(open.flags)?.[1]?.split('|') ?? [];
  const last = command.registeredArguments.at(-1);
  const argument =
    command.registeredArguments[operands.length] ?? (last?.variadic === true ? last : undefined);
  return argument?.name().split('|') ?? [];
}

export async function namesFor(
  placeholder: string,
  client: OperatorClient,
  { operands }: Position,
): Promise<readonly string[]> {
  const list = lists[placeholder];
  if (list === undefined) {
    const app = await client.request('/apps/show', { app: operands[0] ?? '' });
    return app.ok
      ? column((app.value as AnswerOf<'/apps/show'>).params, 'name' satisfies keyof AppParamView)
      : [];
  }
  const answer = await client.request(list.method);
  return answer.ok ? column(answer.value, list.field) : [];
}

function column(rows: unknown, field: string): readonly string[] {
  if (!Array.isArray(rows)) return [];
  return rows.flatMap((row) => (isObject(row) && typeof row[field] === 'string' ? row[field] : []));
}
