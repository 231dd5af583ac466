/**
 * How a method asks the node for a change of the grove: the options of every publish, and the fields of its
 * answer.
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

/** The node, and who asks it. An embedding program has no key and so no role. */
export type Caller<Node extends ServedNode = ServedNode> = Pick<MethodCall<Node>, 'node' | 'actor'> &
  Partial<Pick<MethodCall, 'role' | 'key' | 'keys' | 'enrolment'>>;

/**
 * The fields with which the node's actors settle a command. They arrive as plain JSON, and get the contract's
 * types here.
 */
type Settled = Joined &
  Dismissed &
  MemberListChanged & { readonly withdrawn: boolean; readonly unchanged?: boolean };

/** The named fields of a settled command. */
export type SettledFields<Field extends string> = string extends Field
  ? { readonly [key: string]: Json }
  : Pick<Settled, Field & keyof Settled>;

/** The documented fields of the answer to each kind of command. */
export const membership = ['grove_id', 'seq', 'leader_fp', 'already_member'] satisfies (keyof Joined)[];
export const joined = [...membership, 'members_back'] satisfies (keyof Joined)[];
export const counted = ['seq', 'members_count'] satisfies (keyof MemberListChanged)[];
export const numbered = ['seq'] satisfies (keyof Changed)[];

export type ChangeOptions = Accepting & {
  readonly expect_seq?: number | undefined;
  readonly request_id?: string | undefined;
  readonly message?: string | undefined;
};

/**
 * `checked`: the objections of the caller's own checks. `secretValues`: in the order of the change's
 * `secrets`.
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
 * A change may wait while a copied leader catches up, which suspends its key or ends its token. So it is
 * tried on the copy's version first.
 */
export async function unlessOutdated<Value>(
  { store, system }: ServedNode,
  command: Extract<GroveCommand, { type: 'change' }>,
  send: (command: GroveCommand) => Promise<Result<Value, Refusal>>,
): Promise<Result<Value, Refusal>> {
  const copy = store.note(copyNote);
  const isUnproven = copy !== null && (copy.isOutdated || copy.seq === system.membership?.version.seq);
  if (!isUnproven || command.change.kind === 'take-over') return send(command);
  // A change that expects another version must fail on this one too.
  const expectSeq = (command.expectSeq ?? copy.seq) === copy.seq ? copy.seq : 0;
  const outcome = await send({ ...command, expectSeq });
  const isOvertaken = !outcome.ok && outcome.reason.details?.current_seq !== undefined;
  const now = store.note(copyNote);
  return isOvertaken && now !== null && !now.isOutdated ? send(command) : outcome;
}

/** A change that has the message already stays the same object, by which the publisher finds its preview. */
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
 * A change that one of `objections` stops never reaches the publisher, so its refusal also lists what the
 * publisher would object.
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
 * Answers with the named fields only: what a method returns is fixed, what a node tells its surface is not.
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
/** Only the leader publishes: on another node, the refusal names the leader. */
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
 * In a large grove, the work for a request and the making of its answer each take tens of milliseconds, so
 * links and timers get a turn in between.
 */
export async function pauseAfter(judged: readonly unknown[]): Promise<void> {
  if (judged.length > membersPerTurnMax) await setTimeout();
}
