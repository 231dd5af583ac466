/**
 * The HTTP and WebSocket interface between the page and its server: types and constants, without any module
 * of Node, because the page imports this file. `contractVersion` lets a newer node detect an old page in a
 * browser.
 *
 *     GET    /?token=TOKEN   303 to /, with the session cookie         (what `seedling-ctl inspect` prints)
 *     POST   /session        {token} → 204, with the session cookie
 *     DELETE /session        204: the cookie is taken back
 *     GET    /, /assets/…    the page; 401 with a page that says what to do when there is no session
 *     GET    /api/about      About
 *     POST   /api/request    OperatorRequest → OperatorAnswer          (content type application/json)
 *     WS     /api/feed       FeedRequest → FeedFrame
 *     GET    /api/trace      a simulation's trace, where About.mode is `trace`; 404 elsewhere
 *     GET    /api/debug-bundle   the archive for a bug report
 *     WS     /inspect        the messages of @statelyai/inspect, for tools of others
 *     GET    /metrics /healthz /readyz
 *
 * Everything but the last line needs a session. Without one the answer is 401,
 * `{"error":{code:"unauthorized",…}}`; a foreign Host or Origin gets 403, a body over the bound of a request
 * 413. HTTP errors below /api have the shape of an operator's error.
 */

import type { ResultOf } from '../daemon/methods/index.ts';
import type {
  MemberStatus,
  RolloutSentence,
  SharedFailure,
} from '../deploy/operate/contract/rollout-results.ts';
import type { TrialStatus } from '../deploy/operate/contract/trial-results.ts';
import type { OperatorRole } from '../node/operator/roles.ts';
import type { PeerStatus } from '../node/operator/served-node.ts';
import type { HistoryChange, Json, RequestActor, RouteView, TreeView } from '../node/protocol/index.ts';

export type { MethodName, RequestOf, ResultOf } from '../daemon/methods/index.ts';
export type { RolloutSentence, SharedFailure } from '../deploy/operate/contract/rollout-results.ts';
export type { TrialStatus } from '../deploy/operate/contract/trial-results.ts';
export type { GroveState, GroveStatus, PeerStatus } from '../node/operator/served-node.ts';
export type { EventType } from './event-types.ts';
export type { HistoryChange, Json, RequestActor };

export const contractVersion = 1;

/** GET /api/about. */
export interface About {
  readonly contract: number;
  /**
   * `node`: a running node. `trace`: no node; a simulation's trace is shown, and there is no feed and no
   * request.
   */
  readonly mode: 'node' | 'trace';
  /** Only methods that read are answered; the others are refused with `unauthorized`. */
  readonly read_only: boolean;
  /** With `seedling-ctl page`: the role of the operator's key. */
  readonly role?: OperatorRole;
  readonly version: string;
  readonly hostname: string;
  /** This node's own. Empty in mode `trace`. */
  readonly fingerprint: string;
  /** Every method of the operator interface that this page may call now. */
  readonly methods: readonly string[];
  /** The actor under which changes made on this page are recorded. */
  readonly actor: RequestActor;
  /** The server's clock, milliseconds since the epoch. */
  readonly now: number;
}

/**
 * POST /api/request calls one method of the operator interface. The actor is always the session; an `actor`
 * in the request is ignored. Changes of the grove accept `expect_seq`, which the page always sends.
 */
export interface PageRequest {
  readonly method: string;
  readonly params?: { readonly [name: string]: Json };
}
/** 200 for both: the node answered. */
export type OperatorAnswer = { readonly result: Json } | { readonly error: OperatorRefusal };
export interface OperatorRefusal {
  readonly code: string;
  readonly message: string;
  readonly details?: { readonly [name: string]: Json };
}

// ── The feed. One WebSocket a page, one JSON object a message, each way.
// ────────────────────────────────────────────────────

/**
 * `events`: the node's event log. `machines`: what the actors do. `convergence`: who reached which version
 * when. Nothing is sent, nor made, for a channel nobody subscribes to: unsubscribe when a view is left, or
 * the page hidden.
 */
export type FeedChannel = 'events' | 'machines' | 'convergence';

/** At most 4 KiB each. Anything else closes the feed with `feedCloseCodes.badRequest`. */
export type FeedRequest =
  /**
   * `since`: the id of the last event received. Empty: start with the oldest stored event. Null or absent:
   * new events only. `newest`: of the stored events only the last `newestEventsMax`, and as many routine
   * ones.
   */
  | {
      readonly type: 'subscribe';
      readonly channel: 'events';
      readonly since?: string | null;
      readonly newest?: boolean;
    }
  | { readonly type: 'subscribe'; readonly channel: 'machines' | 'convergence' }
  | { readonly type: 'unsubscribe'; readonly channel: FeedChannel }
  /** Whose contexts to send, by `ActorRecord.id`; replaces the earlier list. Needs channel `machines`. */
  | { readonly type: 'watch'; readonly actors: readonly string[] }
  /** Asks for the answer of a method that reads, or of a `PageQuery`, and for its changes until `forget`. */
  | ({ readonly type: 'query'; readonly id: number } & PageRequest)
  | { readonly type: 'forget'; readonly id: number }
  /** Has all queries read again now. The `round` that follows carries `id`. */
  | { readonly type: 'refresh'; readonly id: number };

export const watchedActorsMax = 8;
export const queriesMax = 32;
export const newestEventsMax = 200;

/** Events that come by the dozen and change nothing that an operator decides on. */
export const routineEventTypes: ReadonlySet<string> = new Set([
  'OperationStarted',
  'grove.peer-connected',
  'grove.peer-disconnected',
  'grove.payload-received',
]);

/**
 * About 20 frames a second at most; one frame has at most `feedFrameRecordsMax` records. `now`: the server's
 * clock, ms.
 */
export type FeedFrame =
  /** The first frame. */
  | { readonly type: 'hello'; readonly contract: number; readonly now: number }
  /** In order. An entry of type `gap` stands for events that are not kept any more. */
  | { readonly type: 'events'; readonly now: number; readonly events: readonly (EventRecord | EventGap)[] }
  /** All stored events were sent. Later events are new. */
  | { readonly type: 'events.caught-up'; readonly now: number }
  /**
   * All actors that run, as they are now: the first frame of `machines`, and again after records were lost.
   * Replaces what was known.
   */
  | {
      readonly type: 'actors';
      readonly now: number;
      readonly next: number;
      readonly actors: readonly ActorRecord[];
      /**
       * In the first frame: the newest records, and the newest version's way through this node. `actors` has
       * later states.
       */
      readonly past?: Past;
    }
  /**
   * Records in order. `first` is the first record's number. `lost` earlier records were dropped because this
   * page read too slowly; an `actors` frame then comes before this one.
   */
  | {
      readonly type: 'records';
      readonly now: number;
      readonly first: number;
      readonly lost: number;
      readonly records: readonly MachineRecord[];
    }
  /** Of the watched actors, those that changed since the last such frame. */
  | { readonly type: 'contexts'; readonly now: number; readonly actors: readonly ActorContext[] }
  /** The first frame of `convergence`, with the publishes recorded while any page was open, newest last. */
  | { readonly type: 'convergence'; readonly now: number; readonly publishes: readonly VersionSpread[] }
  /** Additions to what `convergence` said. */
  | { readonly type: 'reached'; readonly now: number; readonly marks: readonly ReachedMark[] }
  /** The first answer to a query, or its difference from the previous one. */
  | { readonly type: 'answer'; readonly id: number; readonly patch: Patch }
  /**
   * All queries were read, and the answers that changed were sent. `refreshed` is the newest `refresh` that
   * came before.
   */
  | {
      readonly type: 'round';
      readonly now: number;
      readonly refreshed: number;
      /** The duration of the round, which bounds the age of its first answer. */
      readonly took_ms?: number;
    }
  /** The next round is not due yet. */
  | { readonly type: 'pause'; readonly now: number };

/**
 * A page with queries is sent `round` or `pause` at least this often. One that misses both shows old data.
 */
export const beatMs = 3_000;

/** Turns one JSON value into another. The value of a query is an `OperatorAnswer`. */
export type Patch =
  | { readonly is: Json }
  /** Of an object: the fields that changed, and those that are gone. */
  | { readonly fields: { readonly [name: string]: Patch }; readonly gone: readonly string[] }
  /** Of a list: runs of the old list, and new items. */
  | { readonly items: readonly (readonly [from: number, count: number] | { readonly is: Json })[] };

export const feedFrameRecordsMax = 500;
export const convergencePublishesMax = 50;

/** Why the server ends a feed. */
export const feedCloseCodes = {
  /** The node stops. Connect again. */
  goingAway: 1001,
  /** A mistake of the node's; its log has it. */
  failed: 1011,
  badRequest: 4400,
  /** The session has ended, and the page has to be opened with a token again. */
  sessionOver: 4401,
  /** Too many pages are open. */
  tooMany: 4429,
} as const;

export interface EventRecord {
  /** Sortable. Send it as `since` to continue after this event. */
  readonly id: string;
  readonly type: string;
  /** RFC 3339 UTC, whole seconds. */
  readonly timestamp: string;
  /** Milliseconds since the epoch. */
  readonly at: number;
  readonly actor?: RequestActor;
  readonly data: { readonly [name: string]: Json };
}

export interface EventGap {
  readonly type: 'gap';
  readonly from: string;
  readonly to: string;
}

/** One running actor. */
export interface ActorRecord {
  /** Unique in this process, never used again. The next process gives the same ids to other actors. */
  readonly id: string;
  /** Readable, unique among its siblings at a time: `applier`, `peer.3`, `wire`. */
  readonly name: string;
  /** The id of the actor that spawned it; null for the supervisor. */
  readonly parent: string | null;
  /** The id of the machine in charts.json; null for an actor that is no statechart. */
  readonly machine: string | null;
  /** The node at the other end, for a peer actor, its wire, and a dial. */
  readonly peer: PeerOfActor | null;
  /** XState's state value. Null for what is no statechart. */
  readonly value: StateValue | null;
}

export interface PeerOfActor {
  readonly fingerprint: string;
  readonly direction: 'inbound' | 'outbound' | null;
}

export type StateValue = string | { readonly [state: string]: StateValue };

export type MachineRecord = ActorStarted | ActorEnded | EventSent | StepTaken;

/**
 * What happened before a page subscribed: the last publish, the last failures and the newest records, in
 * order.
 */
export interface Past {
  /** A `gap` stands for records that are not kept. It has the time of the record after it. */
  readonly records: readonly (MachineRecord | (RecordBase & { readonly kind: 'gap' }))[];
  /** The actors that the records name, as each was first seen. Some have ended. */
  readonly actors: readonly ActorRecord[];
  /**
   * When the node began to record, and the newest failures that its event log has from before. Absent in a
   * past that is only a gap.
   */
  readonly beginning?: { readonly at: number; readonly failures: readonly EventRecord[] };
}

interface RecordBase {
  /** Milliseconds since the epoch. */
  readonly at: number;
}

type ActorStarted = RecordBase & { readonly kind: 'started'; readonly actor: ActorRecord };

/** The actor is gone; forget it once it was shown. */
type ActorEnded = RecordBase & {
  readonly kind: 'ended';
  readonly actor: string;
  readonly status: 'done' | 'error' | 'stopped';
};

/** An event was put into an actor's mailbox. */
type EventSent = RecordBase & {
  readonly kind: 'event';
  /**
   * The sender. Null for events from outside the actors, such as an operator's request. The same as `to` for
   * a delayed event that an actor sent to itself.
   */
  readonly from: string | null;
  readonly to: string;
  readonly event: ShownEvent;
};

/**
 * `type`, and those fields of the event that may be shown. Long ones are cut; `hidden` names those left out.
 */
export type ShownEvent = { readonly type: string; readonly hidden?: readonly string[] } & {
  readonly [field: string]: Json;
};

/**
 * A statechart handled an event and is now in state `value`. `transitions` is empty when the event changed
 * nothing.
 */
export type StepTaken = RecordBase & {
  readonly kind: 'step';
  readonly actor: string;
  readonly event: string;
  readonly value: StateValue;
  readonly transitions: readonly TransitionTaken[];
};

/** Paths of states are joined by dots, without the machine's id; empty for the machine itself. */
export interface TransitionTaken {
  readonly from: string;
  /** As in the definition, wildcards included; empty for `always`. */
  readonly event: string;
  /** Which candidate of that event, in the order of the definition. */
  readonly index: number;
  /** Empty: it left no state. */
  readonly to: readonly string[];
}

export interface ActorContext {
  readonly id: string;
  readonly value: StateValue | null;
  /** The context as far as the allow-list shows it. Long lists and texts are cut and marked. */
  readonly context: Json;
  readonly delays: readonly ArmedDelay[];
  /** Only of the actors `tree` and `reports`. */
  readonly gossip?: Gossip | undefined;
}

export type Gossip = TreeGossip | ReportsGossip;

/** Rows of links in one direction. */
export const gossipRowsMax = 9;

/** The link with one peer, or without a fingerprint the links with `count` peers that are alike. */
export type PeerLinksRow<Kind> = Kind & { readonly fingerprint: string | null; readonly count: number };

/**
 * One direction of a link: its receiver chooses the mode. `newest` is what this node did with the newest
 * version there.
 */
type TreeRow = PeerLinksRow<{
  readonly mode: 'eager' | 'lazy';
  readonly newest: TreeView['links'][number]['newest'];
}>;

export interface TreeGossip extends Omit<TreeView, 'links'> {
  readonly actor: 'tree';
  readonly inbound: readonly TreeRow[];
  readonly outbound: readonly TreeRow[];
}

export interface ReportsGossip extends Omit<RouteView, 'links'> {
  readonly actor: 'reports';
  /** The peers that hand their own reports to this node. */
  readonly inbound: readonly PeerLinksRow<object>[];
  /** On a member, all other peers. */
  readonly outbound: readonly PeerLinksRow<{ readonly isNextHop: boolean; readonly isSilent: boolean }>[];
}

export interface ArmedDelay {
  /** The delay's name, or the event that will be raised. */
  readonly name: string;
  /** The state it belongs to, as in `TransitionTaken`; null for an event raised with a delay. */
  readonly state: string | null;
  /** Milliseconds since the epoch. */
  readonly fires_at: number;
}

/** One version of the grove as this node saw it spread. */
export interface VersionSpread {
  readonly seq: number;
  /**
   * When this node applied the version, in ms since the epoch. Null while only peers have applied the
   * version.
   */
  readonly at: number | null;
  readonly reached: readonly { readonly fingerprint: string; readonly at: number }[];
}

/** `fingerprint` said that it holds `seq`. This node's own fingerprint: it was applied here. */
export interface ReachedMark {
  readonly seq: number;
  readonly fingerprint: string;
  readonly at: number;
}

// ── Queries that only the page has. They say about thousands of members what fits on a screen.
// ─────────────────────────────

export type PageQuery =
  '/page/standing' | '/page/members' | '/page/names' | '/page/tokens' | '/page/links' | '/page/former';

/**
 * How a member stands, worst first. Finer than `MemberStatus.state`: `lost` is off, `undid` failing,
 * `probation` and `window` applying, `follows` up to date.
 */
export const statusCategories = [
  'lost',
  'undid',
  'failing',
  'behind',
  'off',
  'silent',
  'probation',
  'applying',
  'fetching',
  'window',
  'invited',
  'unknown',
  'follows',
  'revoked',
] as const;
export type StatusCategory = (typeof statusCategories)[number];
export type CategoryCounts = { readonly [category in StatusCategory]?: number };

/** The words after a number of members: "1 fails", "2 fail". The search for members knows them too. */
export const categoryWords: { readonly [category in StatusCategory]: readonly [one: string, many: string] } =
  {
    lost: ['lost after it', 'lost after it'],
    undid: ['undid it', 'undid it'],
    failing: ['fails', 'fail'],
    behind: ['behind', 'behind'],
    off: ['off', 'off'],
    silent: ['silent', 'silent'],
    probation: ['on probation', 'on probation'],
    applying: ['applying it', 'applying it'],
    fetching: ['is fetching files', 'are fetching files'],
    window: ['waits for its window', 'wait for their windows'],
    invited: ['invited', 'invited'],
    unknown: ['not known', 'not known'],
    follows: ['up to date', 'up to date'],
    revoked: ['revoked', 'revoked'],
  };

/**
 * An entry of `/page/names`, which lists all members, and of `/page/former`, which lists those that were
 * revoked.
 */
export interface MemberName {
  readonly fingerprint: string;
  readonly label: string;
}

/** `/page/standing`, with `time_zone`: how the grove stands towards its newest version. */
export interface GroveStanding {
  /** Null outside a grove. */
  readonly seq: number | null;
  readonly published_at: string | null;
  /** False on a node that does not lead: it does not hear every member. */
  readonly is_complete: boolean;
  readonly sentences: readonly RolloutSentence[];
  readonly brief?: {
    readonly sentences: readonly RolloutSentence[];
    readonly failures: readonly SharedFailure[];
  };
  readonly counts: CategoryCounts;
  /** This node, the leader, and the members that the sentences are about. */
  readonly named: readonly MemberRow[];
  /** Why members are not up to date, worst first: one entry for all members with the same reason. */
  readonly troubles: readonly SharedTrouble[];
  /** The newest versions, newest first. */
  readonly recent: readonly {
    readonly seq: number;
    readonly created_at: string;
    readonly text: string;
    readonly author: string | null;
  }[];
  /**
   * The newest version that changed params; null when there is no recent one, or its undo would be refused.
   */
  readonly change: number | null;
  /** On the leader: the trial that runs, or that the newest version ended. */
  readonly trial: Pick<TrialStatus, 'id' | 'state' | 'verdict' | 'text'> | null;
}

export interface SharedTrouble
  extends Partial<Pick<MemberStatus, 'text_form' | 'fingerprint' | 'cause_seq' | 'way_back'>> {
  readonly stand: StatusCategory;
  readonly app: string | null;
  /** Follows the label of a member. */
  readonly text: string;
  /** The first of the members. */
  readonly label: string;
  readonly count: number;
}

/** The params of `/page/members`. */
export type MembersWanted = {
  readonly time_zone?: string;
  /** Words that a member has all of, in its label, groups, program, fingerprint or state. */
  readonly find?: string;
  readonly state?: StatusCategory;
  readonly group?: string;
  readonly program?: string;
  readonly offset?: number;
  readonly limit?: number;
};

export const findCharactersMax = 100;
/** Fewer digits of a fingerprint would find members by chance. */
export const fingerprintDigitsMin = 6;

/**
 * `/page/members`: a part of the members that match, worst first and then in the natural order of their
 * labels.
 */
export interface MembersPage {
  /** Of the members that match everything but `state`. */
  readonly counts: CategoryCounts;
  readonly matching: number;
  /** The place of the first row. Less than asked for when fewer members match. */
  readonly offset: number;
  readonly rows: readonly MemberRow[];
  /** Of the whole grove, with the number of their members. */
  readonly programs: readonly (readonly [name: string, count: number])[];
  readonly groups: readonly (readonly [name: string, count: number])[];
}

export interface MemberRow
  extends Pick<
    MemberStatus,
    | 'fingerprint'
    | 'label'
    | 'text'
    | 'text_form'
    | 'reason'
    | 'next'
    | 'actions'
    | 'seq'
    | 'heard_at'
    | 'cause_seq'
    | 'way_back'
  > {
  readonly stand: StatusCategory;
  /** The version of its program; null when the member has not reported. */
  readonly program: string | null;
  readonly groups: readonly string[];
  readonly is_in_trial: boolean;
  /** Only in `/page/members`, and not for this node. */
  readonly peer?: Pick<PeerStatus, 'connected' | 'addresses' | 'last_error' | 'carrier'>;
}

/** An entry of `/page/tokens`. */
export interface TokenRow
  extends Pick<
    ResultOf<'/grove/token/list'>[number],
    'id' | 'state' | 'uses' | 'used' | 'created_at' | 'expires_at' | 'label_prefix'
  > {
  readonly groups: readonly string[];
  /** The newest few, newest first. */
  readonly arrivals: readonly (Pick<MemberRow, 'fingerprint' | 'label' | 'stand' | 'text'> & {
    readonly host: string | null;
  })[];
}

/** What the server answers below /api when it does not answer as asked. */
export interface HttpRefusal {
  readonly error: OperatorRefusal;
}
