/** A node as its methods see it: the commands that it takes, and its status. */

import type { Invite } from '../protocol/joining/invite.ts';
import type { Room } from '../protocol/payload/payload-room.ts';
import type { AdviceCode, Described, ProblemCode } from '../protocol/problems/problem.ts';
import type { Change, Json, Refusal, RequestActor, Result, Role } from '../protocol/types.ts';
import type { AuthorisedKeys } from './keys.ts';
import type { NodeView } from './node-view.ts';
import type { NamedMember } from './settings/types.ts';

/**
 * A node as its methods use it. The daemon implements these functions, because they also involve deploying or
 * the node's machine.
 */
export interface ServedNode extends NodeView {
  status(): GroveStatus;
  /** Lists the other members with their links. Refuses with `not_found` when the node is in no grove. */
  peers(): Result<readonly PeerStatus[], Refusal>;
  /**
   * The state of each member, sorted by fingerprint. Recently revoked members come last, the latest first.
   */
  memberStates(): readonly KnownMember[];
  /** Waits a few seconds for the given members, and returns those that have joined but cannot be reached. */
  stillAway(fingerprints: readonly string[]): Promise<readonly NamedMember[]>;
  /** Whether this leader has links to its members, and none of them answers within a few seconds. */
  hasOnlyDeadLinks(): Promise<boolean>;
  execute: Execute;
  /**
   * Runs a method's handler. If the client withdraws `requestId` while the handler runs, a change that the
   * handler has not submitted yet is stopped too.
   */
  withdrawable<Outcome extends Result<unknown, Refusal>>(
    requestId: string,
    handle: () => Promise<Outcome>,
  ): Promise<Outcome>;
  /** Called at the start, and after every change of the operators' keys. */
  keysChanged(keys: AuthorisedKeys): void;
}

/**
 * Executes a command, and resolves with its result: `grove_id`, `seq`, `members_count`, `leader_fp` and
 * `invite`, as far as they apply. Never rejects.
 */
export type Execute = (
  command: GroveCommand,
  actor: RequestActor,
) => Promise<Result<{ readonly [key: string]: Json }, Refusal>>;

declare const reviewMark: unique symbol;

/**
 * A change whose values and apps have been checked by the guards of deploying. Only `guardAndSubmit` produces
 * this type, so the node's own code cannot publish such a change unchecked.
 */
export type ReviewedChange = Change & { readonly [reviewMark]: true };

// i[impl guards.only-door]
/**
 * The kinds of change that may be published without the checks of values and apps in `guardAndSubmit`. A new
 * kind needs those checks until it is listed here. A removal or a change of leaders may be an emergency, and
 * must never wait for a check of apps. During an enrolment no operator is there to accept a guard, so the
 * checks run when the token is created. The other kinds change no member's values or label.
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
       * The version that must be in force. If another change came first, the command is refused with
       * `current_seq`.
       */
      readonly expectSeq?: number;
      /**
       * The version that was in force when the guards checked the change. If another one is in force by now,
       * the change is refused with `needs_review`.
       */
      readonly reviewedSeq?: number;
      /** The codes of the guards to lift. */
      readonly accept?: readonly string[];
      /** What the client calls this request, so that it can withdraw it. */
      readonly requestId?: string;
      /** The values of the `secrets` of a `settings` change, in their order. */
      readonly secretValues?: readonly string[];
    }
  | {
      readonly type: 'join';
      readonly invite: Invite;
      /** The secret of an enrolment token, with which the node first asks the leader to list it. */
      readonly secret?: string;
      readonly acceptRollback?: boolean;
      /** Leaves the present grove in order to join the new one. */
      readonly instead?: boolean;
      readonly requestId?: string;
    }
  /**
   * Withdraws a waiting change or join. The answer’s `withdrawn` is false when the request was already
   * carried out.
   */
  | { readonly type: 'withdraw'; readonly requestId: string }
  /** Leaves a grove that nobody can lead any more, and founds one with its members and params. */
  | {
      readonly type: 'found-again';
      /** The version to go on from, by number or hash. */
      readonly from?: number | string | undefined;
      readonly keepsLeader?: boolean | undefined;
      readonly accept?: readonly string[] | undefined;
    }
  /** Ends the problem about the undone version whose hash begins with `hash`. */
  | { readonly type: 'dismiss'; readonly hash: string }
  /** Where a member can be reached now: `ip:port`, `[ip]:port` or `name:port`. */
  | {
      readonly type: 'add-address';
      readonly fingerprint: string;
      readonly address: string;
      /** The member is dialled there every 10 s for an hour. */
      readonly repeats?: boolean;
    }
  | { readonly type: 'leave'; readonly accept?: readonly string[] | undefined }
  /** Takes the parked payload of this number, however far ahead it is. */
  | { readonly type: 'accept-jump'; readonly seq: number };

/** The node's life in a grove, as operators see it. */
export type GroveState =
  'outside' | 'joining' | 'following' | 'leading' | 'suspected-revoked' | 'revoked' | 'degraded';

export type Problem = Described<ProblemCode>;

/** A recommendation for a healthy node. */
export interface Advice extends Described<AdviceCode> {
  /** The member that the advice is about, if it is about one. */
  readonly fingerprint?: string;
  /** The exposed secrets that it names, such as `vpn-key on north`. */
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
      /** A member has dialled this node since its start. */
      readonly was_dialled: boolean;
      readonly problems: readonly Problem[];
      readonly advice: readonly Advice[];
      /** The room left in a version. Absent while the stored version cannot be read. */
      readonly room?: Room;
    };

export interface PeerStatus {
  readonly fingerprint: string;
  readonly label: string | null;
  readonly connected: boolean;
  readonly direction: 'inbound' | 'outbound' | null;
  /** The carrier of the link; null without a link. */
  readonly carrier: 'quic' | 'tcp' | null;
  readonly seq: number | null;
  readonly addresses: readonly string[];
  /** An address at which a dial reached the member, of this node or of a peer. Absent when none is known. */
  readonly reached_at?: string;
  /** On the leader: the address that an operator or an invite gave for a member that has linked. */
  readonly given_at?: string;
  /** The member's links come from an address that is not its own, and no dial has reached it. */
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
