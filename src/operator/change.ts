/** How a method asks the node for a change of the grove: the options of every publish, and the fields of its answer. */
import * as z from 'zod';
import { paramValueProblem, shortFingerprint } from '../protocol/index.ts';
import type { Change, Json, Refusal, Verdict } from '../protocol/types.ts';
import type { GroveCommand } from './control.ts';
import { messageCharactersMax } from './limits.ts';
import type { MethodCall } from './method.ts';
import { seqSchema } from './schemas.ts';
import { watchReaders } from './secret-readers.ts';

/** The node, and who asks it. An embedding program has no key and so no role. */
export type Caller = Pick<MethodCall, 'control' | 'actor'> & Partial<Pick<MethodCall, 'role'>>;

type Answer = Verdict<{ readonly [key: string]: Json }, Refusal>;

/** The documented fields of the answer to each kind of command. */
export const membership = ['grove_id', 'seq', 'leader_fp', 'already_member'];
export const counted = ['seq', 'members_count'];
export const numbered = ['seq'];

export const requestIdSchema = z.string().regex(/^[\w-]{8,64}$/, 'must be 8 to 64 letters, digits, - and _');

// i[impl settings.message]
const messageSchema = z
  .string()
  .trim()
  .refine(
    (text) => [...text].length <= messageCharactersMax,
    `must have at most ${messageCharactersMax} characters`,
  )
  .refine((text) => paramValueProblem('text', text) === null, 'must be one line without control characters');

/** Every change of a grove can be made conditional, hurried, explained, and withdrawn while it waits. */
export const changeOptions = {
  expect_seq: seqSchema.optional(),
  force: z.boolean().optional(),
  request_id: requestIdSchema.optional(),
  message: messageSchema.optional(),
};
export type ChangeOptions = {
  readonly expect_seq?: number | undefined;
  readonly force?: boolean | undefined;
  readonly request_id?: string | undefined;
  readonly message?: string | undefined;
};

/** `secretValues`: in the order of the change's `secrets`. */
export async function change(
  call: Caller,
  wanted: Change,
  { expect_seq, force, request_id, message = '' }: ChangeOptions,
  answered: readonly string[],
  secretValues: readonly string[] = [],
): Promise<Answer> {
  const command: GroveCommand = {
    type: 'change',
    change: message === '' ? wanted : { ...wanted, message },
    ...(expect_seq === undefined ? {} : { expectSeq: expect_seq }),
    ...(force === true ? { force } : {}),
    ...(request_id === undefined ? {} : { requestId: request_id }),
    ...(secretValues.length === 0 ? {} : { secretValues }),
  };
  const secretAdvice = watchReaders(call.control, wanted);
  const outcome = await execute(call, command, answered);
  if (!outcome.ok) return { ok: false, reason: namingTheLeader(call, outcome.reason) };
  return { ok: true, value: { ...outcome.value, ...secretAdvice() } };
}

/** Answers with the named fields only: what a method returns is fixed, what a node tells its surface is not. */
export async function execute(
  call: Caller,
  command: GroveCommand,
  answered: readonly string[],
): Promise<Answer> {
  const outcome = await call.control.execute(command, call.actor);
  if (!outcome.ok) return outcome;
  const fields = Object.entries(outcome.value).filter(([name]) => answered.includes(name));
  return { ok: true, value: Object.fromEntries(fields) };
}

// i[impl grove.not-leader]
/** Only the leader publishes: who sent the change elsewhere is told where to go. */
export function namingTheLeader(call: Pick<Caller, 'control'>, reason: Refusal): Refusal {
  const leader = reason.details?.leader_fp;
  if (typeof leader !== 'string') return reason;
  const members = call.control.members();
  const label = members.ok
    ? members.value.find(({ fingerprint }) => fingerprint === leader)?.label
    : undefined;
  if (label === undefined) return reason;
  return { ...reason, message: `not the leader: run this on ${label} (${shortFingerprint(leader)}…)` };
}
