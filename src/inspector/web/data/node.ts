/** The page's copy of the state of its node and grove, updated after each event that changes it. */
import { batch, computed, effect, signal } from '@preact/signals';
import type {
  About,
  EventRecord,
  FeedFrame,
  GroveStatus,
  HistoryEntry,
  Json,
  OperatorRefusal,
  PeerStatus,
  RequestActor,
  Rollout,
} from '../../contract.ts';
import { feedState, onFrame, rememberEvent, subscribe } from './feed.ts';
import { askAbout, request } from './request.ts';

export interface Member {
  readonly fingerprint: string;
  readonly label: string;
}
export interface Param {
  readonly name: string;
  readonly kind: string;
  readonly value: string;
  readonly version_seq: number;
  /** Fingerprints of the members that can open a secret, which has no value here. */
  readonly readers?: readonly string[];
  /** Only for secrets: whether every member can read the value. */
  readonly for_all?: boolean;
}
/** A history entry, with the operator who made the change if the node knows it. */
export type History = HistoryEntry & {
  readonly actor?: RequestActor | null;
  /** For a command on the node's own machine, the system's user who ran it. */
  readonly user?: string | null;
};
export interface Mapping {
  readonly app: string;
  readonly app_param: string;
  readonly grove_param: string;
  readonly state: string;
  readonly applied_seq: number | null;
  readonly last_error: string | null;
}

/** Who leads the grove, and who may when the leader is lost. */
export interface Succession {
  readonly standbys: readonly { readonly rank: number; readonly fingerprint: string }[];
  /** The public half; null while the grove has none. */
  readonly recovery_key: string | null;
  /** The number that the next grant of the recovery key has to bear. */
  readonly next_recovery: number;
  /** Keys that can take the grove until a recovery. */
  readonly can_still_lead?: readonly { readonly fingerprint: string; readonly why: string }[];
}

export interface ServerStatus {
  readonly version: string;
  readonly hostname: string;
  readonly uptime_secs: number;
  readonly listen: readonly string[];
  readonly grove: GroveStatus;
}
/** The rest of an app's fields differ; what is shown is read with care. */
export type App = { readonly [field: string]: Json };

export const about = signal<About | null>(null);
export const aboutRefusal = signal<OperatorRefusal | null>(null);
export const status = signal<GroveStatus | null>(null);
export const members = signal<readonly Member[]>([]);
export const peers = signal<readonly PeerStatus[]>([]);
export const params = signal<readonly Param[]>([]);
export const history = signal<readonly History[]>([]);
export const mappings = signal<readonly Mapping[]>([]);
/** Newest first, bounded. Routine events such as opened links have their own list, so that they cannot displace changes. */
export const events = signal<readonly EventRecord[]>([]);
export const routineEvents = signal<readonly EventRecord[]>([]);
/** The answer to `/grove/rollout`; null if the node does not support this method. */
export const rollout = signal<Rollout | null>(null);
/** When the node answered last, by this page's clock, while it does not answer now; null while it does. */
export const silentSince = signal<number | null>(null);
export const succession = signal<Succession | null>(null);
export const server = signal<ServerStatus | null>(null);
export const apps = signal<readonly App[]>([]);

const eventsMax = 200;
const historyMax = 100;
const refreshMs = 5_000;
/** While members are being told of a new version: no event says that a report about it arrived. */
const refreshWhileApplyingMs = 1_000;
const settleMs = 40;
/** Request time-out. A suspended process still accepts connections but never answers. */
const answerMs = 6_000;
let answeredAt = Date.now();
/** Times in the node's sentences are this browser's. */
const timeZone = Intl.DateTimeFormat().resolvedOptions().timeZone;

export function can(method: string): boolean {
  return about.value?.methods.includes(method) ?? false;
}

export async function loadAbout(): Promise<boolean> {
  const answer = await askAbout();
  batch(() => {
    about.value = answer.ok ? answer.value : null;
    aboutRefusal.value = answer.ok ? null : answer.refusal;
  });
  return answer.ok;
}

let follows = false;

/** Whether the page polls the node and receives its events. False before the first valid session. */
export function isFollowing(): boolean {
  return follows;
}

/** Keeps everything above fresh until the returned function is called. */
export function followNode(): () => void {
  follows = true;
  const stops = [
    onFrame(takeFrame),
    subscribe('events'),
    // A lost feed is the first sign of a node that is gone.
    effect(() => {
      if (feedState.value === 'lost') refreshSoon();
    }),
  ];
  const timer = setInterval(() => {
    if (!document.hidden) refreshSoon();
  }, refreshMs);
  const applyingTimer = setInterval(() => {
    const isApplying = rollout.value?.members.some(({ state }) => state === 'applying') === true;
    if (isApplying && !document.hidden) refreshSoon();
  }, refreshWhileApplyingMs);
  refreshSoon();
  return () => {
    follows = false;
    clearInterval(timer);
    clearInterval(applyingTimer);
    for (const stop of stops) stop();
  };
}

function takeFrame(frame: FeedFrame): void {
  // A peer that reaches a version changes its row, and no event says so.
  if (frame.type === 'reached') refreshSoon();
  if (frame.type !== 'events') return;
  const fresh = frame.events.filter((event): event is EventRecord => 'id' in event);
  const last = fresh.at(-1);
  if (last !== undefined) rememberEvent(last.id);
  const isRoutine = ({ type }: EventRecord) => routineTypes.has(type);
  const newest = fresh.toReversed();
  batch(() => {
    events.value = [...newest.filter((event) => !isRoutine(event)), ...events.value].slice(0, eventsMax);
    routineEvents.value = [...newest.filter(isRoutine), ...routineEvents.value].slice(0, eventsMax);
  });
  refreshSoon();
}

/** What happens by the dozen and changes nothing that an operator decides on. */
const routineTypes: ReadonlySet<string> = new Set([
  'OperationStarted',
  'grove.peer-connected',
  'grove.peer-disconnected',
  'grove.payload-received',
]);

let reading: Promise<void> | null = null;
let next: Promise<void> | null = null;
let isDue = false;

/** Several events at once are one refresh. */
function refreshSoon(): void {
  // After the end of the session the node refuses all requests.
  if (isDue || aboutRefusal.value !== null) return;
  isDue = true;
  setTimeout(() => {
    isDue = false;
    void refresh();
  }, settleMs);
}

/** Resolves when everything was read after the call began. */
export function refresh(): Promise<void> {
  if (reading === null) {
    reading = readAll().finally(() => {
      reading = null;
    });
    return reading;
  }
  next ??= reading.then(() => {
    next = null;
    return refresh();
  });
  return next;
}

async function readAll(): Promise<void> {
  const read = <Result>(method: string, params: { readonly [name: string]: Json } = {}) =>
    request<Result>(method, params, answerMs);
  const answer = await read<ServerStatus>('/server/status');
  if (!answer.ok) {
    if (answer.refusal.code === 'unauthorized') aboutRefusal.value = answer.refusal;
    if (answer.refusal.code === 'unreachable') silentSince.value ??= answeredAt;
    return;
  }
  answeredAt = Date.now();
  silentSince.value = null;
  const { grove } = answer.value;
  const [memberList, peerList, paramList, historyList, mappingList, appList, stands, leaders] =
    await Promise.all([
      grove.is_member ? read<Member[]>('/grove/members') : none,
      grove.is_member ? read<PeerStatus[]>('/grove/peers') : none,
      grove.is_member ? read<Param[]>('/grove/params') : none,
      grove.is_member ? read<History[]>('/grove/history', { limit: historyMax }) : none,
      grove.is_member && can('/grove/mappings') ? read<Mapping[]>('/grove/mappings') : none,
      can('/apps/list') ? read<App[]>('/apps/list') : none,
      can('/grove/rollout') ? read<Rollout>('/grove/rollout', { time_zone: timeZone }) : null,
      grove.is_member && can('/grove/standby/list') ? read<Succession>('/grove/standby/list') : null,
    ]);
  batch(() => {
    server.value = answer.value;
    status.value = grove;
    if (memberList.ok) members.value = memberList.value;
    if (peerList.ok) peers.value = peerList.value;
    if (paramList.ok) params.value = paramList.value;
    if (historyList.ok) history.value = historyList.value;
    if (mappingList.ok) mappings.value = mappingList.value;
    if (appList.ok) apps.value = appList.value;
    if (stands?.ok === true) rollout.value = stands.value;
    if (leaders?.ok === true) succession.value = leaders.value;
  });
}

const none = { ok: true as const, value: [] };

/** Number of grove members without this node. A removed node is no member. */
export function othersCount({ members_count, state }: Extract<GroveStatus, { is_member: true }>): number {
  return state === 'revoked' ? members_count : members_count - 1;
}

/** This node's label; outside of any grove, or removed from it, the name of its machine. */
export function ownName(): string {
  const { fingerprint, hostname } = about.value ?? { fingerprint: '', hostname: '' };
  return members.value.find((member) => member.fingerprint === fingerprint)?.label ?? hostname;
}

/** The label of a member or former member; null for any other node. */
export function labelOf(fingerprint: string): string | null {
  const label = members.value.find((member) => member.fingerprint === fingerprint)?.label;
  return label ?? formerLabels.value.get(fingerprint) ?? null;
}

/** The node's label, or the first 8 characters of its fingerprint. */
export function nameOf(fingerprint: string): string {
  return labelOf(fingerprint) ?? fingerprint.slice(0, 8);
}

const formerLabels = computed(
  () =>
    new Map(
      history.value.flatMap(({ changes }) =>
        changes.flatMap((change) =>
          'fingerprint' in change ? [[change.fingerprint, change.label] as const] : [],
        ),
      ),
    ),
);

/** Whether this member may take over when the leader is lost. */
export function isStandby(fingerprint: string): boolean {
  return succession.value?.standbys.some((standby) => standby.fingerprint === fingerprint) ?? false;
}
