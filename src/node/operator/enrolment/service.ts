/**
 * The leader's side of enrolment. It creates tokens, stores their hashes, and adds each machine that presents
 * a valid token to the grove. Machines that arrive together are added in one version.
 */

import { randomBytes } from 'node:crypto';
import { whenStoreFails } from '../../../../actors/index.ts';
import type { EnrolmentStore, StoredToken } from '../../ports/enrolment-store.ts';
import {
  encodeEnrolmentToken,
  enrolmentTokenId,
  formatTimestamp,
  guardsOf,
  hashOfSecret,
  type Invite,
  newcomerProblem,
  printable,
  refusalOf,
  refuse,
  shortFingerprint,
} from '../../protocol/index.ts';
import type { Change, Payload, Refusal, RequestActor, Result } from '../../protocol/types.ts';
import { canBeDialled } from '../invite-builder.ts';
import { messageCharactersMax } from '../limits.ts';
import type { ListedToken, RefusedMachine } from '../results.ts';
import type { PeerStatus } from '../served-node.ts';
import type { Timers } from '../timers.ts';
import {
  opensGate,
  refusalOfToken,
  refuseCopy,
  refuseRevoked,
  refuseToken,
  stateOfToken,
  type TokenUse,
} from './judge-token.ts';
import { enrolmentLimits } from './limits.ts';
import { RefusedMachines } from './refused-machines.ts';
import { TokenEnds } from './token-ends.ts';

/** The parts of the node that the enrolment service reads. The simulation has its own implementation. */
export interface EnrolmentControl {
  /** This node's fingerprint. Only the list of refused machines needs it. */
  readonly ownFingerprint?: string;
  status():
    | { readonly is_member: false; readonly own_fp: string }
    | {
        readonly is_member: true;
        readonly own_fp: string;
        readonly role: string;
        readonly grove_id: string;
        readonly leader_fp: string;
      };
  members(): Result<readonly { readonly fingerprint: string; readonly label: string }[], Refusal>;
  peers(): Result<
    readonly Pick<PeerStatus, 'fingerprint' | 'connected' | 'reached_at' | 'given_at'>[],
    Refusal
  >;
  /**
   * Returns the version in force. It is needed only to list refused machines, and for tokens that put new
   * members into groups.
   */
  version(): Result<Payload, Refusal>;
}

export interface EnrolmentServiceOptions {
  readonly store: EnrolmentStore;
  readonly control: EnrolmentControl;
  /**
   * Publishes the change, and calls `done` once when it is published or refused. It takes a callback instead
   * of returning a promise, because the simulation runs without the event loop.
   */
  publish(
    change: Change & { readonly kind: 'enrol' },
    actor: RequestActor,
    done: (outcome: Result<unknown, Refusal>) => void,
  ): void;
  readonly timers: Timers;
  /** Wall-clock time in milliseconds. */
  now(): number;
  /** Milliseconds of a monotonic clock that keeps running while the machine is suspended. Default: `now`. */
  readonly elapsedMs?: (() => number) | undefined;
  /** Called when the store fails outside a request. */
  readonly failed?: (error: unknown) => void;
  /** Generates the 32 random bytes of a token's secret. The default is the system's random generator. */
  readonly randomBytes?: (length: number) => Uint8Array;
  /** Whether the grove removed this member. */
  wasRevoked(fingerprint: string): boolean;
  /** Builds the invite with the addresses that a new member dials. */
  invite(): Result<Invite, Refusal>;
}

export interface NewToken {
  readonly usesMax: number;
  readonly expiresSeconds: number;
  readonly labelPrefix: string | null;
  readonly groups?: readonly string[];
}

export interface Admission {
  readonly label: string;
  readonly invite: Invite;
}

type AdmissionResult = Result<Admission, Refusal>;

type TokenResult = { readonly token: StoredToken } | { readonly reason: Refusal };

export interface EnrollingMachine {
  /** The machine's fingerprint, as the handshake proved it. */
  readonly fingerprint: string;
  /** The machine's public key, from which `fingerprint` is derived. */
  readonly key?: string | undefined;
  readonly host: string;
  /**
   * A random id that is the same in every request of one machine. It distinguishes machines that were cloned
   * with the same key. A request need not have it.
   */
  readonly machineId?: string | undefined;
  /** Where the request came from, as in `RefusedMachine.from`. */
  readonly from?: string | undefined;
}

interface Applicant extends EnrollingMachine {
  readonly answer: (result: AdmissionResult) => void;
}

export class EnrolmentService {
  readonly #options: EnrolmentServiceOptions;
  /** The machines that wait to be added to the grove in the next publish, by the hash of their token. */
  readonly #waiting = new Map<string, Applicant[]>();
  readonly #ends: TokenEnds;
  readonly #refused: RefusedMachines;

  constructor(options: EnrolmentServiceOptions) {
    const { store, timers, now, elapsedMs = now, failed = rethrow } = options;
    this.#options = options;
    this.#ends = new TokenEnds({ store, timers, now, elapsedMs, failed });
    this.#refused = new RefusedMachines({ now, elapsedMs });
  }

  close(): void {
    this.#ends.close();
  }

  // g[impl enrolment.gate]
  /**
   * Whether this key may connect in order to enrol. A member's key is always allowed, because a new member
   * repeats its request if the first answer was lost.
   */
  admits(fingerprint: string): boolean {
    const nowMs = this.#options.now();
    const activeTokens = this.#ends.tokens().filter(({ withdrawnAt }) => withdrawnAt === null);
    return (
      activeTokens.some((token) => opensGate(this.#useOf(token), nowMs)) ||
      this.#labelOf(fingerprint) !== undefined
    );
  }

  /**
   * Adds a machine to the list of refused machines. Call this when the machine was turned away at the
   * handshake, by this node or by a relaying member.
   */
  knocked(fingerprint: string, from: string | null): void {
    const cause = this.#options.wasRevoked(fingerprint) ? 'revoked' : 'gate-shut';
    this.#refused.note({ fingerprint, cause, token: null, groups: [], host: null, from });
  }

  /** Builds the text for `RefusedMachine.from` when `member` relayed the request, such as "through hub-1". */
  through(member: string): string {
    return `through ${this.#labelOf(member) ?? shortFingerprint(member)}`;
  }

  /**
   * Lists the refused machines that are still not members. The list is empty on a node that does not lead.
   */
  refused(): readonly RefusedMachine[] {
    const asked = this.#refused.list();
    const current = asked.length === 0 ? undefined : this.#options.control.version();
    if (current?.ok !== true || current.value.leader_fp !== this.#options.control.ownFingerprint) return [];
    const members = new Set(current.value.members.map(({ fp }) => fp));
    return asked.filter(({ fingerprint }) => !members.has(fingerprint));
  }

  /**
   * Returns the public key of a refused machine. The key is unknown if the machine was turned away before it
   * could send a request.
   */
  keyOfRefused(fingerprint: string): string | undefined {
    return this.#refused.keyOf(fingerprint);
  }

  /**
   * Whether the store holds any token, even one that is no longer valid. A node without tokens does not offer
   * the enrolment protocol.
   */
  get hasTokens(): boolean {
    return this.#options.store.tokens().length > 0;
  }

  /** Returns how long it is until the last valid token expires, or 0 if no token is valid. */
  validMs(): number {
    const nowMs = this.#options.now();
    const valid = this.#ends.tokens().filter((token) => stateOfToken(this.#useOf(token), nowMs) === 'valid');
    return Math.max(0, ...valid.map(({ leftMs }) => leftMs ?? 0));
  }

  // g[impl enrolment.hashes]
  create({
    usesMax,
    expiresSeconds,
    labelPrefix,
    groups = [],
  }: NewToken): Result<ListedToken & { token: string }, Refusal> {
    const { control, now, randomBytes: random = randomBytes } = this.#options;
    const leading = this.#leading();
    if (!leading.ok) return leading;
    const invite = this.#options.invite();
    if (!invite.ok) return invite;
    const { names = [], inviters, ...grove } = invite.value;
    const asked = askedWithToken(invite.value, control);
    const isAsked = ({ fingerprint }: { readonly fingerprint: string }) => asked.includes(fingerprint);
    const askedNames = names.filter(isAsked);
    const where = {
      inviters: inviters.filter(isAsked),
      ...(askedNames.length === 0 ? {} : { names: askedNames }),
    };
    if (where.inviters.length === 0) return refusalOf('no-address');
    const secret = Buffer.from(random(32)).toString('hex');
    const hash = hashOfSecret(secret);
    const token = {
      hash,
      groveId: leading.value,
      labelPrefix,
      ...(groups.length === 0 ? {} : { groups }),
      usesMax,
      createdAt: formatTimestamp(now()),
      expiresAt: formatTimestamp(now() + expiresSeconds * 1_000),
    };
    try {
      this.#ends.add(token);
    } catch (error) {
      if (error instanceof RangeError) return refuse('requirements_invalid', error.message);
      throw error;
    }
    const view = viewOf({ token: { ...token, withdrawnAt: null }, enrolments: [] }, now());
    return {
      ok: true,
      value: { token: encodeEnrolmentToken({ secret, invite: { ...grove, ...where } }), ...view },
    };
  }

  list(): readonly ListedToken[] {
    return this.#ends.tokens().map((token) => viewOf(this.#useOf(token), this.#options.now()));
  }

  /** Withdraws the stored token with this hash. Idempotent. */
  withdraw(hash: string): void {
    this.#options.store.withdraw(hash, formatTimestamp(this.#options.now()));
  }

  /** The tokens with which this key enrolled, except withdrawn ones. */
  tokensOf(
    fingerprint: string,
  ): readonly { readonly id: string; readonly hash: string; readonly isValid: boolean }[] {
    return this.#ends
      .tokens()
      .flatMap((token) => (token.withdrawnAt === null ? this.#useOf(token) : []))
      .filter(({ enrolments }) => enrolments.some((enrolment) => enrolment.fingerprint === fingerprint))
      .map((use) => ({
        id: enrolmentTokenId(use.token.hash),
        hash: use.token.hash,
        isValid: stateOfToken(use, this.#options.now()) === 'valid',
      }));
  }

  renameGroup(from: string, to: string): void {
    this.#options.store.renameGroup(from, to);
  }

  /**
   * Lists the groups that get their members from enrolment tokens. These are the groups of every valid token,
   * and of every ended token with which a machine has enrolled. Tokens that an operator has withdrawn are
   * ignored.
   */
  filledGroups(): readonly string[] {
    const filling = this.list().filter(
      ({ state, used, withdrawn_because }) =>
        state === 'valid' || (used > 0 && withdrawn_because !== 'operator'),
    );
    return [...new Set(filling.flatMap(({ groups = [] }) => groups))];
  }

  /** Lists the short id and the hash of each token. */
  ids(): readonly { readonly id: string; readonly hash: string }[] {
    return this.#options.store.tokens().map(({ hash }) => ({ id: enrolmentTokenId(hash), hash }));
  }

  /**
   * Makes the machine a member if `secret` belongs to a valid token. The machine must already have proved
   * that it owns its key. A machine that is already a member gets its invite again, whichever secret it
   * sends. Throws when the store fails.
   */
  enrol(secret: string, machine: EnrollingMachine, answer: Applicant['answer']): void {
    const { store, now } = this.#options;
    const { fingerprint, host } = machine;
    const judged = this.#judge(hashOfSecret(secret), machine);
    if ('reason' in judged) answer({ ok: false, reason: judged.reason });
    // g[impl enrolment.again]
    else if ('label' in judged) answer(this.#admission(judged.label));
    else {
      // g[impl enrolment.once]
      store.reserve(judged.token.hash, { fingerprint, host, at: formatTimestamp(now()) });
      this.#gather(judged.token, { fingerprint, key: machine.key, host, answer });
    }
  }

  /**
   * Decides on an enrolment request. Returns the token that admits the machine, or a refusal. If the
   * machine's key already belongs to a member, returns that member's `label` instead. Unless the machine is
   * refused, its id is stored, so that a clone with the same key can be recognised later.
   */
  #judge(hash: string, machine: EnrollingMachine): TokenResult | { readonly label: string } {
    const { fingerprint, machineId } = machine;
    const leading = this.#leading();
    if (!leading.ok) return leading;
    const label = this.#labelOf(fingerprint);
    const judged = label === undefined ? this.#judgeToken(hash, leading.value, machine) : { label };
    if ('reason' in judged) return judged;
    if (this.#isCopy(leading.value, machine)) return { reason: refuseCopy(label) };
    if (machineId !== undefined) this.#options.store.keepMachine(leading.value, fingerprint, machineId);
    return judged;
  }

  /**
   * For a machine that is not a member yet, finds the token that admits it. If the machine is refused, adds
   * it to the list of refused machines that operators can see.
   */
  #judgeToken(
    hash: string,
    groveId: string,
    { fingerprint, key, host, from }: EnrollingMachine,
  ): TokenResult {
    const { now, wasRevoked } = this.#options;
    const known = this.#ends.tokens().find((one) => one.hash === hash);
    const token = known?.groveId === groveId ? known : undefined;
    const refused = (cause: RefusedMachine['cause'], reason: Refusal) => {
      const shown = { token: token ? enrolmentTokenId(hash) : null, groups: token?.groups ?? [] };
      this.#refused.note({ fingerprint, cause, ...shown, host, from: from ?? null }, key);
      return { reason };
    };
    if (wasRevoked(fingerprint)) return refused('revoked', refuseRevoked);
    if (token === undefined) {
      const why = known
        ? 'the enrolment token is for a grove that this node left'
        : 'the leader knows no such enrolment token';
      return refused('unknown-token', refuseToken(why));
    }
    const use = this.#useOf(token);
    const [reason, state] = [refusalOfToken(use, fingerprint, now()), stateOfToken(use, now())];
    if (reason !== null)
      return refused(reason === refuseRevoked || state === 'valid' ? 'revoked' : state, reason);
    return { token };
  }

  // g[impl enrolment.together]
  #gather(token: StoredToken, applicant: Applicant): void {
    const waiting = this.#waiting.get(token.hash);
    if (waiting !== undefined) {
      waiting.push(applicant);
      return;
    }
    this.#waiting.set(token.hash, [applicant]);
    this.#options.timers.setTimeout(() => {
      const applicants = this.#waiting.get(token.hash) ?? [];
      this.#waiting.delete(token.hash);
      const tokens = whenStoreFails(
        () => this.#options.store.tokens(),
        () => [],
      );
      if (tokens.some(({ hash, withdrawnAt }) => hash === token.hash && withdrawnAt !== null))
        this.#answer(token.hash, applicants, { ok: false, reason: refuseToken('the token has ended') }, []);
      else this.#publish(token, applicants, this.#groupsFor(token));
    }, enrolmentLimits.gatherMs);
  }

  #publish(
    token: StoredToken,
    applicants: readonly Applicant[],
    { joined, leftOut, message }: TokenGroups,
  ): void {
    const { hash, labelPrefix } = token;
    const newcomers = applicants.map(({ fingerprint, key, host }) => ({
      fp: fingerprint,
      key,
      wanted: labelPrefix ?? host,
      isNumbered: labelPrefix !== null,
      ...(joined.length === 0 ? {} : { groups: joined }),
    }));
    const id = enrolmentTokenId(hash);
    const actor = { kind: 'token', id, display: `enrolment token ${id}` };
    const change = { kind: 'enrol' as const, newcomers, ...(message === null ? {} : { message }) };
    this.#options.publish(change, actor, (outcome) => {
      // Another change may have been published just before this one, and made it impossible to join all of
      // the token's groups. In that case no machine was added. Publish again with only the groups that can
      // still be joined. This cannot repeat forever, because each attempt has fewer groups.
      const fitting = this.#groupsFor(token);
      const isLeftOut = () => applicants.every(({ fingerprint }) => this.#labelOf(fingerprint) === undefined);
      if (outcome.ok && fitting.joined.length < joined.length && isLeftOut())
        this.#publish(token, applicants, fitting);
      else {
        this.#noteUnfitting(token, applicants, outcome);
        this.#answer(hash, applicants, outcome, leftOut);
      }
    });
  }

  // g[impl capacity.token]
  /**
   * If the publish failed because the grove is full, adds the machines to the list of refused machines.
   * Otherwise no operator would learn of the failure, because only the machines get the answer.
   */
  #noteUnfitting(
    { hash, groups = [] }: StoredToken,
    applicants: readonly Applicant[],
    outcome: Result<unknown, Refusal>,
  ): void {
    if (outcome.ok || (outcome.reason.details?.cap_bytes ?? outcome.reason.details?.values_max) === undefined)
      return;
    const token = enrolmentTokenId(hash);
    for (const { fingerprint, key, host, from = null } of applicants)
      this.#refused.note({ fingerprint, cause: 'grove-full', token, groups, host, from }, key);
  }

  #groupsFor({ groups = [] }: StoredToken): TokenGroups {
    const current = groups.length === 0 ? undefined : this.#options.control.version();
    return current?.ok === true
      ? fitGroups(current.value, groups)
      : { joined: groups, leftOut: [], message: null };
  }

  /**
   * Records which machines were admitted, and answers each waiting machine. Never throws: if the store fails,
   * the machine gets that failure as its answer.
   */
  #answer(
    hash: string,
    applicants: readonly Applicant[],
    outcome: Result<unknown, Refusal>,
    groupsLeftOut: readonly string[],
  ): void {
    const { store, control } = this.#options;
    const members = control.members();
    const labels = new Map(
      members.ok ? members.value.map(({ fingerprint, label }) => [fingerprint, label]) : [],
    );
    for (const { fingerprint, answer } of applicants) {
      const label = labels.get(fingerprint);
      try {
        if (label !== undefined) store.admit(hash, fingerprint, label, groupsLeftOut);
        else store.release(hash, fingerprint);
      } catch (cause) {
        answer(refuse('internal', `the leader cannot store who came: ${(cause as Error).message}`));
        continue;
      }
      if (label !== undefined) answer(this.#admission(label));
      else if (outcome.ok) answer(groveIsFull);
      else answer(guardsOf(outcome.reason).length > 0 ? leaderRefusesChanges : outcome);
    }
  }

  // g[impl enrolment.copy]
  /** Whether this machine is a clone: another machine already uses its key. */
  #isCopy(groveId: string, { fingerprint, machineId }: EnrollingMachine): boolean {
    const { store, control } = this.#options;
    const first = store.machineOf(groveId, fingerprint);
    if (first !== null) return first !== machineId;
    if (fingerprint === control.status().own_fp) return true;
    // A clone is normally recognised by its different machine id. But no id is stored for this key, for
    // example because the member was invited without a token. So look at the links instead. A member that has
    // a link has already joined, and would not ask to enrol. If the key has a link now, the request must come
    // from a clone.
    if (machineId === undefined || this.#labelOf(fingerprint) === undefined) return false;
    const peers = control.peers();
    return peers.ok && peers.value.some((peer) => peer.fingerprint === fingerprint && peer.connected);
  }

  #labelOf(fingerprint: string): string | undefined {
    const members = this.#options.control.members();
    return members.ok ? members.value.find((member) => member.fingerprint === fingerprint)?.label : undefined;
  }

  #admission(label: string): AdmissionResult {
    const invite = this.#options.invite();
    return invite.ok ? { ok: true, value: { label, invite: invite.value } } : invite;
  }

  #useOf(token: StoredToken): TokenUse {
    return { token, enrolments: this.#options.store.enrolments(token.hash) };
  }

  /** The id of the grove that this node leads. */
  #leading(): Result<string, Refusal> {
    const status = this.#options.control.status();
    if (status.is_member && status.role === 'leader') return { ok: true, value: status.grove_id };
    if (!status.is_member) return refuse('requirements_invalid', refusalOf('no-grove').reason.message);
    const message = 'this node does not lead its grove, and only the leader lets machines in with tokens';
    return refuse('requirements_invalid', message, { leader_fp: status.leader_fp });
  }
}

// g[impl enrolment.reachable]
/**
 * Chooses the nodes whose addresses go into a token, and returns their fingerprints. These are the leader,
 * and the first few members in the invite that can be dialled.
 */
function askedWithToken({ inviters, leader_fp }: Invite, control: EnrolmentControl): readonly string[] {
  const peers = control.peers();
  const reached = new Set((peers.ok ? peers.value : []).filter(canBeDialled).map((peer) => peer.fingerprint));
  const members = inviters.map(({ fingerprint }) => fingerprint).filter((member) => reached.has(member));
  return [leader_fp, ...[...new Set(members)].slice(0, enrolmentLimits.tokenMembersMax)];
}

function rethrow(error: unknown): never {
  throw error;
}

// g[impl enrolment.guarded]
/**
 * The answer for an enrolling machine when a guard keeps the leader from adding it. The guard's own message
 * advises `--accept`, which is of no use on the enrolling machine.
 */
const leaderRefusesChanges = refuse(
  'requirements_invalid',
  'the leader refuses changes at present, so it cannot add this machine: look at `seedling-ctl status` on the leader',
);

const groveIsFull = refuse(
  'requirements_invalid',
  'the grove has as many members as there can be: revoke one on the leader',
);

// i[impl token.list]
function viewOf(use: TokenUse, now: number): ListedToken {
  const { token, enrolments } = use;
  return {
    id: enrolmentTokenId(token.hash),
    state: stateOfToken(use, now),
    uses: token.usesMax,
    used: enrolments.length,
    label_prefix: token.labelPrefix,
    ...(token.groups === undefined ? {} : { groups: token.groups }),
    created_at: token.createdAt,
    expires_at: token.expiresAt,
    withdrawn_at: token.withdrawnAt,
    withdrawn_because: token.withdrawnAt === null ? null : (token.withdrawnBecause ?? 'operator'),
    members: enrolments
      .flatMap(({ label, ...rest }) => (label === null ? [] : [{ label, ...rest }]))
      .map(({ fingerprint, label, host, at, groupsLeftOut }) => ({
        fingerprint,
        label,
        host,
        enrolled_at: at,
        ...(groupsLeftOut === undefined ? {} : { groups_left_out: groupsLeftOut }),
      })),
  };
}

export interface TokenGroups {
  readonly joined: readonly string[];
  readonly leftOut: readonly string[];
  /** A message for the history that says why groups were left out. Null if no group was left out. */
  readonly message: string | null;
}

/**
 * Decides which of a token's groups a new machine joins. The groups may have changed since the token was
 * created, and a member may no longer be able to belong to all of them at once. So the groups are tried in
 * the token's order, and one is left out if it cannot be combined with those already chosen.
 */
function fitGroups(payload: Payload, groups: readonly string[]): TokenGroups {
  const joined: string[] = [];
  const leftOut: string[] = [];
  let why: string | null = null;
  for (const group of groups) {
    const problem = newcomerProblem(payload, [...joined, group]);
    (problem === null ? joined : leftOut).push(group);
    why ??= problem?.reason.message ?? null;
  }
  const message =
    why === null ? null : printable(`Not put into ${leftOut.join(', ')}: ${why}`, messageCharactersMax - 1);
  return { joined, leftOut, message };
}
