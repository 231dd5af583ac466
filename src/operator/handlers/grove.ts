/** `/grove/…`: the grove this node leads, follows, or is to join. */
import * as z from 'zod';
import {
  decodeInvite,
  diffPayloads,
  encodeInvite,
  type Invite,
  inviteFromParts,
  isSecretKind,
  paramKinds,
  pastedCharactersMax,
  payloadView,
  printable,
  shortFingerprint,
} from '../../protocol/index.ts';
import type { Change, Json, ParamKind, Payload, Refusal, Verdict } from '../../protocol/types.ts';
import { fingerprintProblem, plainFingerprint } from '../../text/index.ts';
import type { GroveCommand } from '../control.ts';
import { type Refused, refuse } from '../errors.ts';
import { findMember, findRevoked } from '../find-member.ts';
import { buildInvite } from '../invite-builder.ts';
import { applyChangesMax, historyEntriesMax, secretReadersMax } from '../limits.ts';
import { defineMethod, type Method, type MethodCall, type MethodOutcome } from '../method.ts';
import { outdatedMembers } from '../outdated-members.ts';
import {
  countSchema,
  fingerprintSchema,
  labelSchema,
  nameSchema,
  noParams,
  paramNameSchema,
  peerAddressSchema,
  seqSchema,
  timeZoneSchema,
} from '../schemas.ts';
import { readersAnswer, watchReaders } from '../secret-readers.ts';
import { whoAsked } from '../who-asked.ts';
import { hashSchema } from './undone.ts';

type Answer = Verdict<{ readonly [key: string]: Json }, Refusal>;

/** The documented fields of the answer to each kind of command. */
export const membership = ['grove_id', 'seq', 'leader_fp', 'already_member'];
export const counted = ['seq', 'members_count'];
export const numbered = ['seq'];

/** Every change of a grove can be made conditional, hurried, and withdrawn while it waits. */
const requestIdSchema = z.string().regex(/^[\w-]{8,64}$/, 'must be 8 to 64 letters, digits, - and _');
export const changeOptions = {
  expect_seq: seqSchema.optional(),
  force: z.boolean().optional(),
  request_id: requestIdSchema.optional(),
};
export type ChangeOptions = {
  readonly expect_seq?: number | undefined;
  readonly force?: boolean | undefined;
  readonly request_id?: string | undefined;
};

const kindSchema = z.enum(paramKinds, { error: `must be one of ${paramKinds.join(', ')}` });
const paramSchema = z.strictObject({ name: paramNameSchema, kind: kindSchema, value: z.string() });

const replaceSchema = z.boolean().optional();

const inviteMethod = defineMethod(
  '/grove/invite',
  () =>
    z.strictObject({
      fingerprint: nameSchema,
      label: labelSchema.optional(),
      at: peerAddressSchema.optional(),
      replace: replaceSchema,
      ...changeOptions,
    }),
  async (call, { fingerprint: name, label, at, replace, ...options }) => {
    const member = findMember(call.control, name);
    // i[impl grove.invite-again]
    if (member.ok && replace !== true && (label ?? member.value.label) === member.value.label) {
      const status = call.control.status();
      if (!status.is_member) return refuse('not_found', 'this node is in no grove');
      const { current_seq: seq, members_count } = status;
      if (at !== undefined && (status.role !== 'leader' || member.value.fingerprint === status.own_fp))
        return refuse(
          'requirements_invalid',
          '--at makes the leader dial another member: run it on the leader',
        );
      const invite = await inviteText(call, member.value.fingerprint, at);
      return { ok: true, value: { seq, members_count, invite, already_member: true } };
    }
    const known = member.ok || isUnclear(member) ? member : findRevoked(call.control, name);
    if (!known.ok && isUnclear(known)) return known;
    const fingerprint = known.ok ? known.value.fingerprint : plainFingerprint(name);
    const problem = fingerprintProblem(fingerprint);
    if (problem !== null) {
      const isMember = `no member is called "${printable(name, 64)}", and a new node is named by its whole fingerprint`;
      const why = label === undefined ? isMember : problem;
      return refuse('invalid_request', `fingerprint: ${why}`, { field: 'fingerprint' });
    }
    const newLabel = label ?? (known.ok ? known.value.label : undefined);
    if (newLabel === undefined) {
      return refuse('invalid_request', 'label: say what members will call the new node', { field: 'label' });
    }
    const invited = { fp: fingerprint, label: newLabel };
    const wanted = { kind: 'invite' as const, member: invited, ...replacing(replace) };
    const outcome = await change(call, wanted, options, counted);
    if (!outcome.ok) return outcome;
    return { ok: true, value: { ...outcome.value, invite: await inviteText(call, fingerprint, at) } };
  },
);

/** A name that fits two is refused: the operator has to say which. */
function isUnclear(found: Verdict<unknown, Refusal>): boolean {
  return !found.ok && found.reason.code === 'invalid_request';
}

/** The member was added, so a failure to build the invite must not look like a failure of the command. */
async function inviteText(call: MethodCall, fingerprint: string, at?: string): Promise<string | null> {
  const invite = buildInvite(call, fingerprint);
  if (!invite.ok) return null;
  if (at === undefined) return encodeInvite(invite.value);
  // g[impl membership.invite-at]
  const dial = await execute(call, { type: 'add-address', fingerprint, address: at, repeats: true }, []);
  return dial.ok ? encodeInvite({ ...invite.value, leader_dials: true }) : null;
}

function replacing(replace: boolean | undefined): { readonly replace?: true } {
  return replace === true ? { replace } : {};
}

// i[impl grove.revert]
/** Restores params only; the members stay. */
const revertMethod = defineMethod(
  '/grove/revert',
  () =>
    z.strictObject({
      seq: seqSchema.optional(),
      hash: hashSchema.optional(),
      names: z.array(paramNameSchema).min(1).max(applyChangesMax).optional(),
      dry_run: z.boolean().optional(),
      ...changeOptions,
    }),
  async (call, { seq: number, hash, names, dry_run, ...options }) => {
    const seq = hash ?? number;
    if (seq === undefined) return refuse('invalid_request', 'seq: name the version', { field: 'seq' });
    const then = payloadOf(call, seq);
    if (!then.ok) return then;
    const now = payloadOf(call);
    if (!now.ok) return now;
    const known = [...then.value.params, ...now.value.params].map(({ name }) => name);
    const unknown = names?.find((name) => !known.includes(name));
    if (unknown !== undefined) {
      return refuse('not_found', `the grove has no param ${unknown}, and had none at ${seq}`, {
        name: unknown,
      });
    }
    const isWanted = ({ name }: { readonly name: string }) => names?.includes(name) ?? true;
    const { paramsSet, paramsUnset } = diffPayloads(now.value, then.value);
    const set = paramsSet.filter(isWanted).map(({ name, kind, newValue: value }) => ({ name, kind, value }));
    const unset = paramsUnset.filter(isWanted).map(({ name }) => name);
    if (dry_run === true || set.length + unset.length === 0)
      return { ok: true, value: { seq: now.value.seq, set, unset } };
    // Publishes only on top of the compared version, so that a simultaneous change is not half undone.
    const outcome = await change(
      call,
      { kind: 'params', set, unset },
      { ...options, expect_seq: options.expect_seq ?? now.value.seq },
      numbered,
    );
    return outcome.ok ? { ok: true, value: { ...outcome.value, set, unset } } : outcome;
  },
);

function payloadOf({ control }: MethodCall, seq?: number | string): Verdict<Payload, Refusal> {
  const stored = control.payload(seq);
  if (!stored.ok) return stored;
  return { ok: true, value: payloadView(stored.value.payload as { readonly [key: string]: Json }) };
}

const joinParams = z.strictObject({
  invite: z.string().max(pastedCharactersMax).optional(),
  address: peerAddressSchema.optional(),
  inviter_fp: fingerprintSchema.optional(),
  leader_fp: fingerprintSchema.optional(),
  accept_rollback: z.boolean().optional(),
  /** Leaves the node's present grove first, and returns to it if the join fails. */
  instead: z.boolean().optional(),
  request_id: requestIdSchema.optional(),
});

const joinMethod = defineMethod('/grove/join', joinParams, async (call, params) => {
  const invite = inviteOf(params);
  if (!invite.ok) return invite;
  const rollback = params.accept_rollback === true ? { acceptRollback: true } : {};
  const instead = params.instead === true ? { instead: true } : {};
  const named = params.request_id === undefined ? {} : { requestId: params.request_id };
  const options = { ...rollback, ...instead, ...named };
  return execute(call, { type: 'join', invite: invite.value, ...options }, membership);
});

// i[impl grove.join]
/** The invite string, or the same said in three fields. */
function inviteOf(params: z.infer<typeof joinParams>): Verdict<Invite, Refusal> {
  const { invite, address, inviter_fp, leader_fp } = params;
  if (invite !== undefined) {
    const other = Object.keys({ address, inviter_fp, leader_fp }).find((field) => field in params);
    if (other !== undefined) {
      return refuse('invalid_request', `${other}: not together with invite`, { field: other });
    }
    const decoded = decodeInvite(invite);
    return decoded.ok ? decoded : refuse('invalid_request', decoded.reason.message, { field: 'invite' });
  }
  if (address === undefined) return missing('address');
  if (inviter_fp === undefined) return missing('inviter_fp');
  if (leader_fp === undefined) return missing('leader_fp');
  const parts = inviteFromParts(address, inviter_fp, leader_fp);
  return parts.ok ? parts : refuse('invalid_request', parts.reason.message, { field: 'address' });
}

function missing(field: string): Refused {
  return refuse('invalid_request', `${field}: give an invite, or address, inviter_fp and leader_fp`, {
    field,
  });
}

// i[impl grove.methods]
export const groveMethods: readonly Method[] = [
  defineMethod(
    '/grove/init',
    () => z.strictObject({ label: labelSchema }),
    (call, { label }) => execute(call, { type: 'init', label }, membership),
  ),
  inviteMethod,

  defineMethod(
    '/grove/rename',
    () =>
      z.strictObject({
        fingerprint: nameSchema,
        label: labelSchema,
        replace: replaceSchema,
        ...changeOptions,
      }),
    (call, { fingerprint, label, replace, ...options }) => {
      const member = findMember(call.control, fingerprint);
      if (!member.ok) return member;
      const { fingerprint: fp } = member.value;
      return change(call, { kind: 'rename', fp, label, ...replacing(replace) }, options, counted);
    },
  ),
  defineMethod(
    '/grove/params/set',
    () =>
      z.strictObject({
        ...paramSchema.shape,
        secret: z.boolean().optional(),
        for: z.array(nameSchema).min(1).max(secretReadersMax).optional(),
        for_all: z.boolean().optional(),
        ...changeOptions,
      }),
    (call, { name, kind, value, secret, for: readers, for_all: isForAll = false, ...options }) => {
      if (isSecretKind(kind)) return setSecret(call, { name, kind, value, readers, isForAll }, options);
      if (secret === true || readers !== undefined || isForAll) return refuseSecret(name);
      return change(call, { kind: 'params', set: [{ name, kind, value }], unset: [] }, options, numbered);
    },
  ),
  defineMethod(
    '/grove/params/unset',
    () => z.strictObject({ name: paramNameSchema, ...changeOptions }),
    (call, { name, ...options }) =>
      change(call, { kind: 'params', set: [], unset: [name] }, options, numbered),
  ),
  defineMethod(
    '/grove/params/apply',
    () =>
      z.strictObject({
        set: z.array(paramSchema).max(applyChangesMax).default([]),
        unset: z.array(paramNameSchema).max(applyChangesMax).default([]),
        ...changeOptions,
      }),
    (call, { set, unset, ...options }) => change(call, { kind: 'params', set, unset }, options, numbered),
  ),
  revertMethod,
  joinMethod,
  defineMethod(
    '/grove/leave',
    () => z.strictObject({ force: z.boolean().optional() }),
    (call, { force }) => execute(call, { type: 'leave', ...(force === true ? { force } : {}) }, []),
  ),
  // i[impl grove.withdraw]
  defineMethod(
    '/grove/withdraw',
    () => z.strictObject({ request_id: requestIdSchema }),
    (call, { request_id }) => execute(call, { type: 'withdraw', requestId: request_id }, ['withdrawn']),
  ),
  defineMethod(
    '/grove/accept-jump',
    () => z.strictObject({ seq: seqSchema }),
    (call, { seq }) => execute(call, { type: 'accept-jump', seq }, numbered),
  ),
  defineMethod('/grove/status', noParams, (call) => ({
    ok: true,
    value: call.control.status() as unknown as Json,
  })),
  defineMethod('/grove/members', noParams, (call) => asJson(call.control.members())),
  defineMethod('/grove/params', noParams, (call) => asJson(call.control.params())),
  defineMethod('/grove/peers', noParams, (call) => asJson(call.control.peers())),
  defineMethod(
    '/grove/peers/add',
    () => z.strictObject({ fingerprint: nameSchema, address: peerAddressSchema }),
    async (call, { fingerprint, address }) => {
      const member = findMember(call.control, fingerprint);
      if (!member.ok) return member;
      const named = member.value.fingerprint;
      const outcome = await execute(call, { type: 'add-address', fingerprint: named, address }, []);
      return outcome.ok ? { ok: true, value: { fingerprint: named, address } } : outcome;
    },
  ),
  defineMethod(
    '/grove/rollout',
    () => z.strictObject({ time_zone: timeZoneSchema.optional() }),
    (call, { time_zone }) => ({ ok: true, value: call.control.rollout(time_zone) as unknown as Json }),
  ),
  defineMethod(
    '/grove/history',
    () =>
      z.strictObject({
        limit: countSchema(1, historyEntriesMax).optional(),
        before_seq: seqSchema.optional(),
      }),
    async (call, { limit, before_seq }) => {
      const history = await call.control.history({
        ...(limit === undefined ? {} : { limit }),
        ...(before_seq === undefined ? {} : { beforeSeq: before_seq }),
      });
      if (!history.ok) return history;
      return asJson({
        ok: true,
        value: history.value.map((entry) => ({ ...entry, ...whoAsked(entry.actor) })),
      });
    },
  ),
  defineMethod(
    '/grove/payload',
    () => z.strictObject({ seq: seqSchema.optional(), hash: hashSchema.optional() }),
    (call, { seq, hash }) => call.control.payload(hash ?? seq),
  ),
];

export async function change(
  call: MethodCall,
  wanted: Change,
  { expect_seq, force, request_id }: ChangeOptions,
  answered: readonly string[],
  secretValue?: string,
): Promise<Answer> {
  const expected = expect_seq === undefined ? {} : { expectSeq: expect_seq };
  const forced = force === true ? { force } : {};
  const named = request_id === undefined ? {} : { requestId: request_id };
  const secret = secretValue === undefined ? {} : { secretValue };
  const secretAdvice = watchReaders(call.control, wanted);
  const outcome = await execute(
    call,
    { type: 'change', change: wanted, ...expected, ...forced, ...named, ...secret },
    answered,
  );
  return outcome.ok ? { ok: true, value: { ...outcome.value, ...secretAdvice() } } : outcome;
}

/** Answers with the named fields only: what a method returns is fixed, what a node tells its surface is not. */
async function execute(
  call: MethodCall,
  command: GroveCommand,
  answered: readonly string[],
): Promise<Answer> {
  const outcome = await call.control.execute(command, call.actor);
  if (!outcome.ok) {
    return command.type === 'change' ? { ok: false, reason: namingTheLeader(call, outcome.reason) } : outcome;
  }
  const fields = Object.entries(outcome.value).filter(([name]) => answered.includes(name));
  return { ok: true, value: Object.fromEntries(fields) };
}

// i[impl grove.not-leader]
/** Only the leader publishes: who sent the change elsewhere is told where to go. */
function namingTheLeader(call: MethodCall, reason: Refusal): Refusal {
  const leader = reason.details?.leader_fp;
  const members = call.control.members();
  if (typeof leader !== 'string' || !members.ok) return reason;
  const label = members.value.find(({ fingerprint }) => fingerprint === leader)?.label;
  if (label === undefined) return reason;
  return { ...reason, message: `not the leader: run this on ${label} (${shortFingerprint(leader)}…)` };
}

interface GivenSecret {
  readonly name: string;
  readonly kind: ParamKind;
  readonly value: string;
  readonly readers: readonly string[] | undefined;
  readonly isForAll: boolean;
}

// i[impl grove.secrets]
async function setSecret(
  call: MethodCall,
  { name, kind, value, readers, isForAll }: GivenSecret,
  options: ChangeOptions,
): Promise<MethodOutcome> {
  if (isForAll && readers !== undefined)
    return refuse('invalid_request', 'for_all: not together with for', { field: 'for_all' });
  const named: string[] = [];
  for (const reader of readers ?? []) {
    const member = findMember(call.control, reader);
    if (!member.ok) return member;
    named.push(member.value.fingerprint);
  }
  const params = call.control.params();
  const isFirst = params.ok && !params.value.some((param) => param.readers !== undefined);
  const outdated = isFirst ? outdatedMembers(call, options.force === true, 'accept secrets') : null;
  if (outdated !== null) return outdated;
  const wanted = {
    kind: 'secret',
    name,
    secretKind: kind,
    for: readers === undefined ? null : named,
    keepsReaders: readers === undefined && !isForAll,
  } as const;
  const outcome = await change(call, wanted, options, numbered, value);
  return outcome.ok
    ? { ok: true, value: { ...outcome.value, ...readersAnswer(call.control, name) } }
    : outcome;
}

// i[impl grove.no-secrets]
/** A secret needs a kind that says so: other kinds are published as plain text. */
function refuseSecret(name: string): MethodOutcome {
  return refuse(
    'requirements_invalid',
    `${name} would be a secret, and every member of a grove can read params of this kind: use the kind password`,
    { name },
  );
}

/** The snapshots of `NodeControl` are plain JSON, which their types do not express. */
function asJson(verdict: Verdict<unknown, Refusal>): MethodOutcome {
  return verdict.ok ? { ok: true, value: verdict.value as Json } : verdict;
}
