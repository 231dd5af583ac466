/**
 * Drafts the next payload from the current one and a change. Refuses invalid changes before a number or signature is
 * used, with messages for operators.
 */
import { assert } from '../assert.ts';
import { shortFingerprint } from '../crypto/keys.ts';
import { exceedsBytes, utf8Length } from '../encoding/bytes.ts';
import { canonicalBytes, rememberCanonical } from '../encoding/canonical.ts';
import { printable } from '../encoding/printable.ts';
import { formatTimestamp } from '../encoding/timestamp.ts';
import { withNewcomers } from '../joining/draft-enrolment.ts';
import {
  draftSuccession,
  isSuccessionChange,
  type TermsSigner,
  withoutStandbys,
} from '../leaders/draft-succession.ts';
import { successionOf } from '../leaders/terms.ts';
import { integerMax, type PayloadLimits, paramsMax, paramValueBytesMax, payloadLimits } from '../limits.ts';
import { draftSecret, draftSecrets, type NextReaders, type SecretSealer } from '../secrets/draft-secrets.ts';
import { groveKeyOf, secretsOf } from '../secrets/secrets.ts';
import type {
  Change,
  ErrorCode,
  Json,
  Member,
  Param,
  Payload,
  Refusal,
  Succession,
  Verdict,
} from '../types.ts';
import {
  isFingerprint,
  isName,
  isParamKind,
  isSecretKind,
  isWellFormed,
  labelProblem,
  nameRule,
} from './names.ts';
import { paramValueProblem, plainValue } from './param-values.ts';
import { describePayloadRefusal, toJson, validatePayload } from './payload.ts';
import { countedBytes, reservedBytes, withoutExcessKeys } from './payload-room.ts';

/** The change that creates a grove: its first payload lists the leader as the only member. */
export interface InitChange {
  readonly kind: 'init';
  readonly groveId: string;
  readonly leader: Member;
  /** Initial content, for a grove that replaces another one. */
  readonly members?: readonly Member[];
  readonly params?: readonly Param[];
  readonly secrets?: Payload['secrets'];
}

export type PayloadDraft =
  /** The change asks for what is already so: answer with the current number and publish nothing. */
  | { readonly unchanged: true }
  | {
      readonly unchanged: false;
      readonly payload: Payload;
      /** The payload as JSON, exactly as it is signed and stored. */
      readonly json: { readonly [key: string]: Json };
      readonly canonicalBytes: number;
    };

export type DraftVerdict = Verdict<PayloadDraft, Refusal>;

interface Content {
  readonly members: readonly Member[];
  readonly params: readonly Param[];
  /** Names of secrets that the change unsets. */
  readonly unsetSecrets?: readonly string[];
  /** Absent: as it was. */
  readonly succession?: Succession;
  readonly leader_fp?: string;
}

export interface DraftOptions {
  readonly now: number;
  /** The publishing node's key, needed only for changes of the present or next leader. */
  readonly signer?: TermsSigner;
  /** Needed in a grove with secrets, and to set one. */
  readonly sealer?: SecretSealer;
  /** The value of a secret that the change sets. */
  readonly secretValue?: string;
  /** Default: the protocol's. */
  readonly limits?: PayloadLimits;
  /** The sequence number of the new payload also exceeds this number. */
  readonly seqAbove?: number;
  /** `current` is an earlier version, which lacks members that may have its grove key. */
  readonly leavesOut?: boolean | undefined;
}
/** The changed content; null when the change has no effect. */
type ContentVerdict = Verdict<Content | null, Refusal>;

// g[impl payload.draft] g[impl payload.refusals]
/** Drafts the payload that follows `current`, dated `now` (milliseconds since the epoch). Refusals change nothing. */
export function draftPayload(
  current: Payload | null,
  change: Change | InitChange,
  options: DraftOptions,
): DraftVerdict {
  const { now, limits = payloadLimits } = options;
  if (change.kind === 'init') return draftFirst(current, change, now);
  if (current === null)
    return refuse('not_found', 'this node is in no grove: run `grove init` or `grove join` first');
  const content = apply(current, change, options);
  if (!content.ok) return content;
  // g[impl payload.idempotent]
  if (content.value === null) return { ok: true, value: { unchanged: true } };
  if (current.seq >= integerMax)
    return refuse('requirements_invalid', 'the grove has used its last sequence number');
  const { grove_id } = current;
  // g[impl terms.numbers]
  const above = Math.max(change.kind === 'republish' ? (change.above ?? 0) : 0, options.seqAbove ?? 0);
  const {
    members,
    params,
    unsetSecrets = [],
    leader_fp = current.leader_fp,
    succession = successionOf(current),
  } = content.value;
  const seq = Math.max(current.seq, above) + 1;
  const secrets = nextSecrets(
    current,
    change,
    { members, params, unsetSecrets, leader_fp, succession, seq },
    options,
  );
  if (!secrets.ok) return secrets;
  if (secrets.value === null) return { ok: true, value: { unchanged: true } };
  const payload = makePayload({
    members,
    params,
    leader_fp,
    succession,
    secrets: secrets.value,
    grove_id,
    seq,
    now,
  });
  const draft = measured(payload, { current, isUrgent: isUrgent(change, current, payload), limits });
  const isIdle = change.kind === 'share-keys' && draft.ok && hasSameSecrets(draft.value.payload, current);
  return isIdle ? { ok: true, value: { unchanged: true } } : draft;
}

// g[impl payload.removal-fits]
/**
 * Changes that must always be possible: publishing the same again ends a fork, a grove whose leader is gone needs another,
 * and a member or a standby that is no longer trusted has to go.
 */
function isUrgent(change: Change, current: Payload, next: Payload): boolean {
  if (change.kind === 'standby') return !change.add;
  if (change.kind === 'invite' || change.kind === 'rename')
    return next.members.length < current.members.length + (change.kind === 'invite' ? 1 : 0);
  return ['republish', 'take-over', 'revoke', 'no-standby'].includes(change.kind);
}

function hasSameSecrets(one: Payload, other: Payload): boolean {
  return JSON.stringify(one.secrets) === JSON.stringify(other.secrets);
}

/** Null when the change concerns only secrets and would not alter them. */
function nextSecrets(
  current: Payload,
  change: Change,
  { members, leader_fp, succession, seq, unsetSecrets }: Content & Pick<Payload, 'leader_fp' | 'seq'>,
  { sealer, secretValue, leavesOut }: DraftOptions,
): Verdict<Payload['secrets'] | null, Refusal> {
  if (change.kind === 'params' && current.secrets.length === 0) return { ok: true, value: current.secrets };
  const next: NextReaders = {
    members: ascending(members, 'fp'),
    leader_fp,
    standby: succession?.standby ?? [],
    seq,
    leavesOut,
  };
  if (change.kind === 'secret') {
    assert(secretValue !== undefined, 'a secret comes with its value');
    return draftSecret(current, next, sealer, change, secretValue);
  }
  return { ok: true, value: draftSecrets(current, next, sealer, unsetSecrets) };
}

function draftFirst(current: Payload | null, init: InitChange, now: number): DraftVerdict {
  if (current !== null) return refuse('already_installed', 'this node is already in a grove: leave it first');
  const problem = memberProblem(init.leader);
  if (problem !== null) return problem;
  const { groveId, leader, members = [], params = [], secrets = [] } = init;
  const payload = makePayload({
    grove_id: groveId,
    leader_fp: leader.fp,
    seq: 1,
    now,
    members: [leader, ...members.filter(({ fp }) => fp !== leader.fp)],
    params,
    secrets,
  });
  // The grove that this one replaces may be fuller than a leader lets its own become.
  return measured(payload, { current: null, isUrgent: true, limits: payloadLimits });
}

function apply(current: Payload, change: Change, options: DraftOptions): ContentVerdict {
  const { now, signer } = options;
  // g[impl terms.hand-over]
  if (current.now === true && !isSuccessionChange(change) && change.kind !== 'republish') {
    return refuse(
      'operation_in_progress',
      'the grove is just being handed over: change it on its next leader, or run `grove take-over` here to stay the leader',
    );
  }
  switch (change.kind) {
    case 'invite':
      return invite(current, change, options);
    case 'enrol': {
      const { membersMax } = options.limits ?? payloadLimits;
      const members = withNewcomers(current.members, change.newcomers, membersMax);
      const isChanged = members.length > current.members.length;
      return { ok: true, value: isChanged ? { members, params: current.params } : null };
    }
    case 'rename':
      return rename(current, change, signer);
    case 'revoke':
      return revoke(current, change.fp, signer);
    case 'params':
      return changeParams(current, change);
    case 'secret': {
      // The param may have been set as plain text before.
      const params = current.params.filter(({ name }) => name !== change.name);
      return { ok: true, value: { members: current.members, params } };
    }
    case 'share-keys':
      return { ok: true, value: { members: current.members, params: current.params } };
    case 'republish':
      if (change.above !== undefined && change.above <= current.seq) return { ok: true, value: null };
      return { ok: true, value: { members: current.members, params: current.params } };
    default: {
      assert(signer !== undefined, 'who leads is changed with a key');
      const draft = draftSuccession(current, change, { signer, now });
      if (!draft.ok || draft.value === null) return draft as ContentVerdict;
      return { ok: true, value: { members: current.members, params: current.params, ...draft.value } };
    }
  }
}

function invite(
  current: Payload,
  change: Extract<Change, { kind: 'invite' }>,
  { signer, limits: { membersMax } = payloadLimits }: DraftOptions,
): ContentVerdict {
  const { member, replace = false } = change;
  const problem = memberProblem(member);
  if (problem !== null) return problem;
  const present = current.members.find(({ fp }) => fp === member.fp);
  if (present !== undefined && (present.label !== member.label || replace)) {
    return refuse(
      'already_installed',
      `${shortFingerprint(member.fp)} is already a member, as ${present.label}: use \`grove rename\` to change that`,
    );
  }
  if (present !== undefined) return { ok: true, value: null };
  const staying = replace
    ? current.members.filter(({ label }) => !isSameLabel(label, member.label))
    : current.members;
  if (staying.length >= membersMax) {
    return refuse(
      'requirements_invalid',
      `the grove has ${membersMax} members, the most there can be: revoke one first`,
      {
        members_count: staying.length,
        members_max: membersMax,
      },
    );
  }
  const others = withoutHolder(current, member, { replace, signer });
  if (!others.ok) return others;
  return { ok: true, value: { ...others.value, members: [...others.value.members, member] } };
}

function rename(
  current: Payload,
  change: Extract<Change, { kind: 'rename' }>,
  signer: TermsSigner | undefined,
): ContentVerdict {
  const { fp, label, replace = false } = change;
  const problem = memberProblem({ fp, label });
  if (problem !== null) return problem;
  const present = current.members.find((member) => member.fp === fp);
  if (present === undefined) return unknownMember(fp);
  if (present.label === label && !replace) return { ok: true, value: null };
  const others = withoutHolder(current, { fp, label }, { replace, signer });
  if (!others.ok) return others;
  const members = others.value.members.map((member) => (member.fp === fp ? { fp, label } : member));
  return { ok: true, value: { ...others.value, members } };
}

// g[impl payload.label-taken]
/** Removes the present holder of the label from the content. Refuses unless the request allows replacing that member. */
function withoutHolder(
  current: Payload,
  { fp, label }: Member,
  { replace, signer }: { readonly replace: boolean; readonly signer: TermsSigner | undefined },
): Verdict<Content, Refusal> {
  const { members, params, leader_fp } = current;
  const holders = members.filter((member) => member.fp !== fp && isSameLabel(member.label, label));
  const [holder] = holders;
  if (holder === undefined) return { ok: true, value: { members, params } };
  const taken = `the label ${label} is taken by ${shortFingerprint(holder.fp)}`;
  const details = { label: holder.label, fingerprint: holder.fp };
  if (holders.some((member) => member.fp === leader_fp)) {
    return refuse(
      'already_installed',
      `${taken}, the leader, which cannot be replaced: use another`,
      details,
    );
  }
  if (!replace) {
    const remedy = 'use another, or --replace to revoke that machine in the same publish';
    return refuse('already_installed', `${taken}: ${remedy}`, details);
  }
  const gone = holders.map((member) => member.fp);
  return { ok: true, value: withoutMembers(current, gone, signer) };
}

/** Labels that differ in letter case only are one to whoever reads or types them. */
function isSameLabel(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase();
}

function unknownMember(fp: string): RefusalVerdict {
  return refuse('not_found', `no member has the fingerprint ${printable(fp, 64)}: see \`grove members\``);
}

function revoke(current: Payload, fp: string, signer: TermsSigner | undefined): ContentVerdict {
  if (fp === current.leader_fp) {
    return refuse('requirements_invalid', 'the leader cannot be revoked: it is the one who signs');
  }
  if (!current.members.some((member) => member.fp === fp)) return unknownMember(fp);
  return { ok: true, value: withoutMembers(current, [fp], signer) };
}

/** Removes members, and in the same payload their right to take over the grove. */
function withoutMembers(current: Payload, gone: readonly string[], signer: TermsSigner | undefined): Content {
  const members = current.members.filter(({ fp }) => !gone.includes(fp));
  const { params } = current;
  if (current.standby === undefined) return { members, params };
  assert(signer !== undefined, 'grants are taken back with a key');
  return { members, params, succession: withoutStandbys(current, gone, signer) };
}

function changeParams(current: Payload, change: Extract<Change, { kind: 'params' }>): ContentVerdict {
  const params = new Map(current.params.map((param) => [param.name, param]));
  const secrets = secretsOf(current).map(({ name }) => name);
  const unsetSecrets = change.unset.filter((name) => secrets.includes(name));
  const named = new Set<string>();
  let changed = unsetSecrets.length > 0;
  for (const { name, kind, value: given } of change.set) {
    const param = { name, kind, value: plainValue(kind, given) };
    const problem = paramProblem(param) ?? namedTwice(named, name);
    if (problem !== null) return problem;
    if (secrets.includes(name)) return isSecretAlready(name);
    const before = params.get(name);
    if (before?.kind === kind && before.value === param.value) continue;
    const misfit = unfit(param);
    if (misfit !== null) return misfit;
    params.set(name, param);
    changed = true;
  }
  for (const name of change.unset) {
    const problem = namedTwice(named, name);
    if (problem !== null) return problem;
    if (!params.delete(name) && !unsetSecrets.includes(name)) {
      return refuse('not_found', `the grove has no param ${printable(name, 64)}: see \`grove params\``, {
        name: printable(name, 64),
      });
    }
    changed = true;
  }
  if (params.size > paramsMax) {
    return refuse(
      'requirements_invalid',
      `that would be ${params.size} params, at most ${paramsMax} are allowed`,
      {
        params_count: params.size,
        params_max: paramsMax,
      },
    );
  }
  if (!changed) return { ok: true, value: null };
  return { ok: true, value: { members: current.members, params: [...params.values()], unsetSecrets } };
}

// g[impl secret.names]
function isSecretAlready(name: string): RefusalVerdict {
  return refuse(
    'requirements_invalid',
    `${name} is a secret: set it with --kind password, or unset it first if every member may read the new value`,
    { name },
  );
}

function namedTwice(named: Set<string>, name: string): RefusalVerdict | null {
  if (named.has(name))
    return refuse('invalid_request', `the name ${printable(name, 64)} is given twice in one change`);
  named.add(name);
  return null;
}

function memberProblem({ fp, label }: Member): RefusalVerdict | null {
  if (!isFingerprint(fp)) return refuse('invalid_request', 'a fingerprint is 64 lowercase hex digits');
  const problem = labelProblem(label);
  return problem === null ? null : refuse('requirements_invalid', `the label ${problem}`);
}

function paramProblem({ name, kind, value }: Param): RefusalVerdict | null {
  if (!isName(name))
    return refuse('requirements_invalid', `${printable(name, 64)} is not a name: ${nameRule}`);
  if (!isParamKind(kind)) return refuse('requirements_invalid', `${name} has an unknown kind`);
  if (isSecretKind(kind)) {
    return refuse(
      'requirements_invalid',
      `${name} would be readable for every member as plain text: set a secret by itself, with \`grove param set ${name} --kind ${kind}\``,
      {
        name,
        kind,
      },
    );
  }
  if (!isWellFormed(value))
    return refuse('requirements_invalid', `the value of ${name} is not valid Unicode`);
  if (exceedsBytes(value, paramValueBytesMax)) {
    const bytes = utf8Length(value);
    return refuse(
      'requirements_invalid',
      `the value of ${name} has ${bytes} bytes, at most ${paramValueBytesMax} are allowed`,
      { name, value_bytes: bytes, value_bytes_max: paramValueBytesMax },
    );
  }
  return null;
}

// g[impl param.fits]
/** What every app would leave aside is refused here, where somebody can mend it. Members take any text, whatever its kind. */
function unfit({ name, kind, value }: Param): RefusalVerdict | null {
  const problem = isParamKind(kind) ? paramValueProblem(kind, value) : null;
  if (problem === null) return null;
  const isLine = kind === 'text' && paramValueProblem('multiline', value) === null;
  const remedy = isLine ? ': set it with the kind multiline, or as one line' : '';
  return refuse('requirements_invalid', `the value of ${name} ${problem}${remedy}`, { name, kind });
}

interface Parts extends Content {
  readonly grove_id: string;
  readonly leader_fp: string;
  readonly seq: number;
  readonly now: number;
  readonly secrets: Payload['secrets'];
}

function makePayload({
  grove_id,
  leader_fp,
  seq,
  now,
  members,
  params,
  secrets,
  succession,
}: Parts): Payload {
  return {
    grove_id,
    seq,
    created_at: formatTimestamp(now),
    leader_fp,
    members: ascending(members, 'fp'),
    params: ascending(params, 'name'),
    secrets,
    ...succession,
  };
}

/** A list that ascends already stays the same list, so that cached judgements of it hold. */
function ascending<Entry>(list: readonly Entry[], key: keyof Entry): readonly Entry[] {
  const isSorted = list.every((entry, index) => index === 0 || (list[index - 1] ?? entry)[key] < entry[key]);
  return isSorted ? list : list.toSorted((left, right) => (left[key] < right[key] ? -1 : 1));
}

interface Size {
  readonly current: Payload | null;
  /** The change may use the room that a leader otherwise leaves free. */
  readonly isUrgent: boolean;
  readonly limits: PayloadLimits;
}

/** The size rule, then the same judgement every receiver will make. */
function measured(
  drafted: Payload,
  size: Size,
): Verdict<PayloadDraft & { readonly unchanged: false }, Refusal> {
  const whole = printed(drafted);
  const excess = whole.bytes - size.limits.payloadBytesLeaderMax;
  const { payload, json, bytes } =
    excess > 0 && size.current !== null ? printed(withoutExcessKeys(size.current, drafted, excess)) : whole;
  const problem = sizeProblem(payload, bytes, size);
  if (problem !== null) return problem;
  const { grove_id, leader_fp } = payload;
  const verdict = validatePayload(json, {
    leaderFingerprint: leader_fp,
    groveId: grove_id,
    canonicalBytes: bytes,
    limits: size.limits,
  });
  assert(
    verdict.ok,
    verdict.ok ? '' : `a draft must be valid, but ${describePayloadRefusal(verdict.reason)}`,
  );
  return { ok: true, value: { unchanged: false, payload, json, canonicalBytes: bytes } };
}

function printed(payload: Payload) {
  const json = toJson(payload);
  const canonical = canonicalBytes(json);
  rememberCanonical(json, canonical);
  return { payload, json, bytes: canonical.length };
}

// g[impl payload.leader-size] g[impl payload.keys-counted]
function sizeProblem(
  payload: Payload,
  bytes: number,
  { current, isUrgent, limits }: Size,
): RefusalVerdict | null {
  const reserved = isUrgent ? 0 : reservedBytes(payload);
  const capBytes = isUrgent ? limits.payloadBytesMax : limits.payloadBytesLeaderMax;
  const counted = bytes + reserved;
  if (counted <= capBytes) return null;
  // A longer number alone is no growth.
  const isGrowing = current === null || counted > countedBytes({ ...current, seq: payload.seq });
  if (!isGrowing && bytes <= limits.payloadBytesMax) return null;
  const keys =
    reserved === 0 ? '' : ` with the keys of secrets that members still have to get (${reserved} bytes)`;
  const isFirstForAll = groveKeyOf(payload) !== null && current !== null && groveKeyOf(current) === null;
  const remedy = `${isFirstForAll ? 'name the readers of the secret with --for, ' : ''}shorten or unset params, or revoke members`;
  return refuse(
    'requirements_invalid',
    `the payload would have ${counted} bytes${keys}, at most ${capBytes} are allowed: ${remedy}`,
    {
      current_bytes: counted,
      cap_bytes: capBytes,
      published_bytes: current === null ? 0 : countedBytes(current),
    },
  );
}

interface RefusalVerdict {
  readonly ok: false;
  readonly reason: Refusal;
}

function refuse(
  code: ErrorCode,
  message: string,
  details?: { readonly [key: string]: Json },
): RefusalVerdict {
  return { ok: false, reason: details === undefined ? { code, message } : { code, message, details } };
}
