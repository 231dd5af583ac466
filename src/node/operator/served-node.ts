/**
 * The interface between the operator methods and the node that they control: the commands that the node
 * accepts, and the types of its status.
 */

import type { Invite } from '../protocol/joining/invite.ts';
import type { Room } from '../protocol/payload/payload-room.ts';
import type { AdviceCode, Described, ProblemCode } from '../protocol/problems/problem.ts';
import type { Change, Json, Refusal, RequestActor, Result, Role } from '../protocol/types.ts';
import type { AuthorisedKeys } from './keys.ts';
import type { NodeView } from './node-view.ts';
import type { NamedMember } from './settings/types.ts';

/**
 * The node as the operator methods use it. The daemon implements these functions, because they need access to
 * the machine or to the code that deploys apps.
 */
export interface ServedNode extends NodeView {
  status(): GroveStatus;
  /** Lists the other members with their links. Refuses with `not_found` when the node is in no grove. */
  peers(): Result<readonly PeerStatus[], Refusal>;
  /**
   * The state of each member, sorted by fingerprint. Recently revoked members come last, the latest first.
   */
  memberStates(): readonly KnownMember[];
  /**
   * Gives the listed members a few seconds to answer, and returns those that still cannot be reached. Members
   * that have never joined are not returned.
   */
  stillAway(fingerprints: readonly string[]): Promise<readonly NamedMember[]>;
  /**
   * Whether this leader seems to be cut off: it has links to members, but no member answers within a few
   * seconds.
   */
  hasOnlyDeadLinks(): Promise<boolean>;
  execute: Execute;
  /**
   * Runs a method's handler so that the client can withdraw the request by its `requestId`. A withdrawal
   * while the handler runs also stops a change that the handler has not submitted yet.
   */
  withdrawable<Outcome extends Result<unknown, Refusal>>(
    requestId: string,
    handle: () => Promise<Outcome>,
  ): Promise<Outcome>;
  /** Called at the start, and after every change of the operators' keys. */
  keysChanged(keys: AuthorisedKeys): void;
}

/**
 * Executes a command, and resolves with its result. Depending on the command, the result has fields such as
 * `grove_id`, `seq`, `members_count`, `leader_fp` and `invite`. Never rejects.
 */
export type Execute = (
  command: GroveCommand,
  actor: RequestActor,
) => Promise<Result<{ readonly [key: string]: Json }, Refusal>>;

declare const reviewMark: unique symbol;

/**
 * A change that has been checked by the guards for values and apps. Only `guardAndSubmit` produces this type,
 * so the compiler keeps the node's own code from publishing an unchecked change.
 */
export type ReviewedChange = Change & { readonly [reviewMark]: true };

// i[impl guards.only-door]
/**
 * The kinds of change that may be published without the checks of values and apps in `guardAndSubmit`. A new
 * kind needs those checks until it is listed here. The listed kinds are exempt for these reasons:
 * - A removal or a change of leaders may be an emergency, and must never wait for a check of apps.
 * - During an enrolment no operator is present to accept a guard, so the checks run when the token is
 *   created.
 * - The other kinds change no member's values or label.
 */
export const unreviewedKinds = [
  'revoke',
  'take-over',
  'hand-over',
  'standby',
  'no-standby',
  'recovery-key',
  'enrol',
  'retry',
  'capacity',
  'republish',
  'share-keys',
] as const satisfies readonly Change['kind'][];

export type PublishableChange =
  ReviewedChange | (Change & { readonly kind: (typeof unreviewedKinds)[number] });

export type GroveCommand =
  | { readonly type: 'init'; readonly label: string }
  | {
      readonly type: 'change';
      readonly change: PublishableChange;
      /**
       * The change is published only if this version is in force. Otherwise the command is refused, and the
       * refusal names the actual version as `current_seq`.
       */
      readonly expectSeq?: number;
      /**
       * The version that was in force when the guards checked the change. If another one is in force by now,
       * the change is refused with `needs_review`.
       */
      readonly reviewedSeq?: number;
      /** The codes of the guards to lift. */
      readonly accept?: readonly string[];
      /** An id that the client chose for this request, with which it can withdraw the request. */
      readonly requestId?: string;
      /** For a `settings` change: one value for each of its `secrets`, in the same order. */
      readonly secretValues?: readonly string[];
    }
  | {
      readonly type: 'join';
      readonly invite: Invite;
      /**
       * The secret of an enrolment token. If it is given, the node first asks the leader to add it as a
       * member, and then joins.
       */
      readonly secret?: string;
      readonly acceptRollback?: boolean;
      /** If true, the node leaves its current grove in order to join the new one. */
      readonly instead?: boolean;
      readonly requestId?: string;
    }
  /**
   * Withdraws a waiting change or join. The answer’s `withdrawn` is false when the request was already
   * carried out.
   */
  | { readonly type: 'withdraw'; readonly requestId: string }
  /**
   * Leaves a grove that nobody can lead any more, and founds a new grove with the same members and params.
   */
  | {
      readonly type: 'found-again';
      /** The version whose members and params the new grove starts with, given by number or hash. */
      readonly from?: number | string | undefined;
      readonly keepsLeader?: boolean | undefined;
      readonly accept?: readonly string[] | undefined;
    }
  /**
   * Dismisses the problem that reports the lost changes of a discarded version. `hash` is the beginning of
   * that version's hash.
   */
  | { readonly type: 'dismiss'; readonly hash: string }
  /** Tells the node an address at which a member can be reached: `ip:port`, `[ip]:port` or `name:port`. */
  | {
      readonly type: 'add-address';
      readonly fingerprint: string;
      readonly address: string;
      /** If true, the node dials the member at this address every 10 s for an hour. */
      readonly repeats?: boolean;
    }
  | { readonly type: 'leave'; readonly accept?: readonly string[] | undefined }
  /**
   * Applies the payload with this `seq`, which the node has stored but not applied (parked) because it is too
   * far ahead.
   */
  | { readonly type: 'accept-jump'; readonly seq: number };

/** The state of the node's membership in a grove, as operators see it. */
export type GroveState =
  'outside' | 'joining' | 'following' | 'leading' | 'suspected-revoked' | 'revoked' | 'degraded';

export type Problem = Described<ProblemCode>;

/** A recommendation for a healthy node. */
export interface Advice extends Described<AdviceCode> {
  /** The member that the advice is about, if it is about one. */
  readonly fingerprint?: string;
  /** The secrets that a revoked member may still know, such as `vpn-key on north`. */
  readonly secrets?: readonly string[];
}

export type GroveStatus =
  | {
      readonly is_member: false;
      readonly state: GroveState;
      readonly own_fp: string;
      readonly problems: readonly Problem[];
    }
  | {
      readonly is_member: true;
      readonly state: GroveState;
      readonly role: Role;
      readonly grove_id: string;
      readonly leader_fp: string;
      readonly own_fp: string;
      readonly current_seq: number;
      readonly payload_hash: string;
      readonly created_at: string;
      readonly members_count: number;
      readonly params_count: number;
      readonly connected_peers: number;
      /** Whether any member has dialled this node since the node started. */
      readonly was_dialled: boolean;
      readonly problems: readonly Problem[];
      readonly advice: readonly Advice[];
      /**
       * How much room is left below the size limit of a version. Absent while the stored version cannot be
       * read.
       */
      readonly room?: Room;
    };

export interface PeerStatus {
  readonly fingerprint: string;
  readonly label: string | null;
  readonly connected: boolean;
  readonly direction: 'inbound' | 'outbound' | null;
  /** The link's transport; null without a link. */
  readonly carrier: 'quic' | 'tcp' | null;
  readonly seq: number | null;
  readonly addresses: readonly string[];
  /** An address at which this node or a peer has successfully dialled the member. Absent if none is known. */
  readonly reached_at?: string;
  /**
   * On the leader: the member's address as an operator or an invite gave it. Absent until the member has
   * connected.
   */
  readonly given_at?: string;
  /**
   * The member seems to be behind NAT: it connects from an address that is not its own, and no dial has
   * reached it.
   */
  readonly behind_nat?: true;
  readonly last_connected_at: string | null;
  readonly last_seen_at: string | null;
  readonly last_error: string | null;
  /** The member's protocol version; null while it is not linked. */
  readonly protocol_version: number | null;
}

export interface KnownMember extends NamedMember {
  readonly state: string;
  readonly since: string | null;
  /** The newest version that the member is known to have. */
  readonly seq: number | null;
  readonly heard_at: string | null;
}
