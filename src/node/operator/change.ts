/**
 * Helpers with which a method of the operator interface asks the node to publish a change. They handle the
 * options that all changes share, and pick the fields of the answer.
 */

import { setTimeout } from 'node:timers/promises';
import { copyNote } from '../../../actors/index.ts';
import type { Refused } from '../protocol/index.ts';
import { type Accepting, accepts, guarded, type Objections, unacceptedGuards } from '../protocol/index.ts';
import type { Change, Json, Refusal, Result } from '../protocol/types.ts';
import { currentPayload, wantedVersion } from './grove-view.ts';
import type { MethodCall } from './method.ts';
import type { Changed, Dismissed, Joined, MemberListChanged } from './results.ts';
import { watchReaders } from './secret-readers.ts';
import type { GroveCommand, PublishableChange, ServedNode } from './served-node.ts';

/**
 * Says which node a method runs on, and who calls it. A program that embeds the node calls methods without an
 * operator key, so `key` and `role` are optional.
 */
export type Caller<Node extends ServedNode = ServedNode> = Pick<MethodCall<Node>, 'node' | 'actor'> &
  Partial<Pick<MethodCall, 'role' | 'key' | 'keys' | 'enrolment'>>;

/**
 * The fields that the node's actors return when they have carried out a command. The actors return plain
 * JSON, and this type gives each field the type that it has in the methods' results.
 */
type Settled = Joined &
  Dismissed &
  MemberListChanged & { readonly withdrawn: boolean; readonly unchanged?: boolean };

/** The result of a command, narrowed to the fields that `Field` names. */
export type SettledFields<Field extends string> = string extends Field
  ? { readonly [key: string]: Json }
  : Pick<Settled, Field & keyof Settled>;

/** Each of the following lists names the documented fields in the answer to one kind of command. */
export const membershipFields = ['grove_id', 'seq', 'leader_fp', 'already_member'] satisfies (keyof Joined)[];
export const joined = [...membershipFields, 'members_back'] satisfies (keyof Joined)[];
export const countedFields = ['seq', 'members_count'] satisfies (keyof MemberListChanged)[];
export const numbered = ['seq'] satisfies (keyof Changed)[];

export type ChangeOptions = Accepting & {
  readonly expect_seq?: number | undefined;
  readonly request_id?: string | undefined;
  readonly message?: string | undefined;
};

/**
 * Publishes a change unless a guard refuses it.
 * - `answered` names the fields of the result that are returned.
 * - `checked` has the objections from checks that the caller has already run.
 * - `secretValues` has one value for each of the change's `secrets`, in the same order.
 */
export async function change<Field extends string>(
  call: Caller,
  wanted: PublishableChange,
  options: ChangeOptions & { readonly reviewedSeq?: number | undefined },
  answered: readonly Field[],
  checked: Objections = [],
  secretValues: readonly string[] = [],
): Promise<Result<SettledFields<Field> & Omit<Changed, 'seq'>, Refusal>> {
  const isCutOff =
    withdrawsGrant(call, wanted) && !accepts(options, 'cut-off') && (await call.node.hasOnlyDeadLinks());
  const objections = isCutOff ? [...checked, guarded('cut-off', undefined)] : checked;
  const isStopped = unacceptedGuards(options, objections) !== null;
  const refusal = isStopped ? await refuseGuarded(call, wanted, options, objections, secretValues) : null;
  if (refusal !== null) return refusal;
  const { expect_seq, accept, request_id, reviewedSeq } = options;
  const command = {
    type: 'change' as const,
    change: withMessage(wanted, options),
    ...(expect_seq === undefined ? {} : { expectSeq: expect_seq }),
    ...(reviewedSeq === undefined ? {} : { reviewedSeq }),
    ...(accept === undefined ? {} : { accept }),
    ...(request_id === undefined ? {} : { requestId: request_id }),
    ...(secretValues.length === 0 ? {} : { secretValues }),
  };
  const secretAdvice = watchReaders(call.node, wanted);
  const isRemote = call.key !== undefined && call.keys?.find(call.key)?.source !== 'local';
  const send = (sent: GroveCommand) => execute(call, sent, answered);
  const outcome = await (isRemote ? unlessOutdated(call.node, command, send) : send(command));
  if (!outcome.ok) return namingTheLeader(call, outcome);
  const after = wantedVersion(call.node);
  if (after.ok) await pauseAfter(after.value.members);
  return { ok: true, value: { ...outcome.value, ...secretAdvice(after.ok ? after.value : null) } };
}

// g[impl leader.copied]
/**
 * Sends a change that was requested with a remote operator key or an enrolment token.
 *
 * Suppose that the leader's database was copied at version 10, a key was revoked afterwards, and the leader
 * was then started from the copy. The leader accepts a change from the revoked key, and the change waits
 * until the leader has heard from its members. They show that the copy is outdated, so the leader suspends
 * remote keys and withdraws its tokens. The change that is already waiting must not be published either.
 *
 * So on a copy, the first attempt is conditional: it succeeds only if version 10 is still in force. If
 * another version came first, the change is sent again without that condition, unless the copy has turned out
 * to be outdated.
 */
export async function unlessOutdated<Value>(
  { store, system }: ServedNode,
  command: Extract<GroveCommand, { type: 'change' }>,
  send: (command: GroveCommand) => Promise<Result<Value, Refusal>>,
): Promise<Result<Value, Refusal>> {
  const copy = store.note(copyNote);
  const isUnproven = copy !== null && (copy.isOutdated || copy.seq === system.membership?.version.seq);
  if (!isUnproven || command.change.kind === 'take-over') return send(command);
  // The leader was started from a copy of its database, so the first attempt may succeed only while the
  // copy's version (`copy.seq`) is in force. The caller may have demanded another version with `expectSeq`.
  // No version meets both conditions, so make the attempt fail by expecting version 0, which never exists.
  const expectSeq = (command.expectSeq ?? copy.seq) === copy.seq ? copy.seq : 0;
  const outcome = await send({ ...command, expectSeq });
  const isOvertaken = !outcome.ok && outcome.reason.details?.current_seq !== undefined;
  const now = store.note(copyNote);
  return isOvertaken && now !== null && !now.isOutdated ? send(command) : outcome;
}

/**
 * Adds the operator's message to a change. A change that already has the message is returned as the same
 * object, because the publisher looks up its earlier draft of the change by object identity.
 */
export function withMessage<Wanted extends Change>(wanted: Wanted, { message = '' }: ChangeOptions): Wanted {
  return message === '' || message === wanted.message ? wanted : { ...wanted, message };
}

function withdrawsGrant({ node }: Caller, wanted: Change): boolean {
  const withdraws = (isMeant: (fingerprint: string) => boolean) =>
    (currentPayload(node)?.standby ?? []).some(({ leader_fp }) => isMeant(leader_fp));
  if (wanted.kind === 'revoke') return withdraws((fp) => [wanted.fp, ...(wanted.others ?? [])].includes(fp));
  if (wanted.kind === 'standby') return !wanted.add && withdraws((fp) => fp === wanted.fp);
  return wanted.kind === 'no-standby' && withdraws(() => true);
}

// i[impl guards.listed]
/**
 * Builds the refusal for a change that is blocked by `objections`, the refusals from the checks made so far.
 * The publisher has guards of its own, but a blocked change never reaches the publisher. So those guards are
 * checked here too, and the operator sees all refusals at once.
 */
async function refuseGuarded(
  { node }: Caller,
  wanted: Change,
  accepting: Accepting,
  objections: Objections,
  secretValues: readonly string[],
): Promise<Refused | null> {
  await node.system.prepare(wanted, secretValues);
  const after = node.system.preview(wanted, secretValues);
  return unacceptedGuards(accepting, [
    ...objections,
    ...node.system.objections(wanted, after.ok ? after.value : null),
  ]);
}

/**
 * Executes a command, and returns only those fields of its result that `answered` names. Clients rely on the
 * fields of a method's result, whereas the fields that the node's actors return may change.
 */
export async function execute<Field extends string>(
  call: Caller,
  command: GroveCommand,
  answered: readonly Field[],
): Promise<Result<SettledFields<Field>, Refusal>> {
  const outcome = await call.node.execute(command, call.actor);
  if (!outcome.ok) return outcome;
  const fields = Object.entries(outcome.value).filter(([name]) => answered.some((field) => field === name));
  return { ok: true, value: Object.fromEntries(fields) as SettledFields<Field> };
}

// i[impl grove.not-leader]
/**
 * If the outcome is the refusal "not the leader", adds the leader's label to its message, so that the
 * operator knows where to run the command.
 */
export function namingTheLeader<Outcome extends Result<unknown, Refusal>>(
  call: Pick<Caller, 'node'>,
  outcome: Outcome,
): Outcome {
  if (outcome.ok) return outcome;
  const { reason } = outcome;
  const leader = reason.details?.leader_fp;
  if (typeof leader !== 'string') return outcome;
  const label = currentPayload(call.node)?.members.find(({ fp }) => fp === leader)?.label;
  if (label === undefined) return outcome;
  return { ...outcome, reason: { ...reason, message: `not the leader: run this on ${label}` } };
}

const membersPerTurnMax = 500;

/**
 * Yields to the event loop if the list of members is long, so that links and timers are not held up. In a
 * large grove, handling a request and building its answer each take tens of milliseconds.
 */
export async function pauseAfter(judged: readonly unknown[]): Promise<void> {
  if (judged.length > membersPerTurnMax) await setTimeout();
}
