/**
 * What a view shows of the node. A query is a signal: while a component reads it, the node sends its answer
 * over the feed and then the changes. When nothing shows it any more it is forgotten, so an answer from
 * earlier is never taken for the present one.
 */

import { computed, type ReadonlySignal, signal } from '@preact/signals';
import {
  beatMs,
  type FeedFrame,
  type Json,
  type MethodName,
  type OperatorAnswer,
  type OperatorRefusal,
  type PageQuery,
  type RequestOf,
  type ResultOf,
} from '../../contract.ts';
import { applyPatch } from './apply-patch.ts';
import { onFrame, reconnect, sendToFeed } from './feed.ts';
import { FrameTimes } from './frame-times.ts';

export interface QueryState<Value> {
  /** Null until the node has answered, and when it refuses. */
  readonly value: Value | null;
  readonly refusal: OperatorRefusal | null;
  /** When `value` was confirmed last, by this page's clock; null while it is fresh. */
  readonly staleSince: number | null;
}

export type Query<Value> = ReadonlySignal<QueryState<Value>>;
type Params = { readonly [name: string]: Json };

export const notLoaded: QueryState<never> = { value: null, refusal: null, staleSince: null };

/**
 * When the node ended its last round, by this page's clock, while it is silent; null while its frames come in
 * time.
 */
export const silentSince = signal<number | null>(null);
/**
 * The node's frames arrive, but its last round is old: the line is slow, or the grove so large that rounds
 * are rare.
 */
export const isDelayed = signal(false);

/** A view that is left and one that opens often share a query. */
const lingerMs = 300;
/** A frame may be this late before the page calls its data old. */
const lateMs = 5_000;
/** A connection that brings nothing for this long is taken for dead. */
const deadMs = 60_000;
/** The node may answer the next time: what it said before stays, with its age. */
const passing: ReadonlySet<string> = new Set(['server_busy', 'internal']);

interface Asked {
  readonly method: string;
  readonly params: Params;
  answer: Json;
  take(answer: OperatorAnswer): void;
}

/** Weak, because every search text makes a query. */
const known = new Map<string, WeakRef<Query<unknown>>>();
const collected = new FinalizationRegistry<string>((key) => {
  if (known.get(key)?.deref() === undefined) known.delete(key);
});
const asked = new Map<number, Asked>();
const refreshes = new Map<number, () => void>();
let lastId = 0;
let roundAt = Date.now();
let dueAt = roundAt;
let heardAt = roundAt;
/** The last round took so long that its answers were out of date when it ended. */
let wasRoundSlow = false;
const frameTimes = new FrameTimes();
/** The unanswered refresh by which the page compares the two clocks. */
let measuring: { readonly id: number; readonly askedAt: number } | null = null;

/** The same method and params give the same signal. */
export function query<Name extends MethodName>(method: Name, params?: RequestOf<Name>): Query<ResultOf<Name>>;
export function query<Value>(method: PageQuery, params?: Params): Query<Value>;
export function query<Value>(method: string, params: Params = {}): Query<Value> {
  const key = JSON.stringify([method, params]);
  const found = known.get(key)?.deref();
  if (found !== undefined) return found as Query<Value>;
  const made = createQuery<Value>(method, params);
  known.set(key, new WeakRef(made));
  collected.register(made, key);
  return made;
}

function createQuery<Value>(method: string, params: Params): Query<Value> {
  let id: number | null = null;
  let lingering: ReturnType<typeof setTimeout> | undefined;
  const reading = signal<QueryState<Value>>(notLoaded, {
    watched: () => {
      clearTimeout(lingering);
      if (id !== null) return;
      lastId += 1;
      id = lastId;
      asked.set(id, { method, params, answer: null, take });
      sendToFeed({ type: 'query', id, method, params });
    },
    unwatched: () => {
      lingering = setTimeout(forget, lingerMs);
    },
  });
  function forget(): void {
    if (id === null) return;
    asked.delete(id);
    sendToFeed({ type: 'forget', id });
    id = null;
    reading.value = notLoaded;
  }
  function take(answer: OperatorAnswer): void {
    const { value, staleSince } = reading.peek();
    if ('result' in answer) reading.value = { ...notLoaded, value: answer.result as Value };
    else if (value !== null && passing.has(answer.error.code))
      reading.value = { value, refusal: answer.error, staleSince: staleSince ?? roundAt };
    else reading.value = { ...notLoaded, refusal: answer.error };
  }
  return computed(() => {
    const own = reading.value;
    const staleSince = own.value === null ? null : (own.staleSince ?? silentSince.value);
    return staleSince === own.staleSince ? own : { ...own, staleSince };
  });
}

/** Resolves when every query was read after the call, or when the node turns out to be silent. */
export function refresh(): Promise<void> {
  if (silentSince.peek() !== null) return Promise.resolve();
  lastId += 1;
  const id = lastId;
  sendToFeed({ type: 'refresh', id });
  return new Promise((resolve) => refreshes.set(id, resolve));
}

/** Takes the answers from the feed, and notices when they stay away. */
export function followQueries(): void {
  onFrame(takeFrame);
  // A page that stood still reads its waiting frames before the second look.
  let wasLate = false;
  setInterval(() => {
    const isLate = Date.now() > dueAt + lateMs;
    if (isLate && wasLate) fallSilent();
    if (wasLate && Date.now() > heardAt + beatMs + lateMs) isDelayed.value = false;
    if (Date.now() > heardAt + deadMs && wasLate) {
      heardAt = Date.now();
      reconnect();
    }
    wasLate = isLate;
  }, 1_000);
}

export function fallSilent(): void {
  silentSince.value ??= roundAt;
  endRefreshes(lastId);
}

function takeFrame(frame: FeedFrame): void {
  if (frame.type === 'hello') askAgain();
  if (frame.type === 'answer') {
    const one = asked.get(frame.id);
    if (one === undefined) return;
    one.answer = applyPatch(one.answer, frame.patch);
    one.take(one.answer as unknown as OperatorAnswer);
  }
  if (frame.type === 'round' || frame.type === 'pause') takeBeat(frame);
}

function takeBeat(frame: Extract<FeedFrame, { type: 'round' | 'pause' }>): void {
  heardAt = Date.now();
  const wasMeasuring = measuring !== null;
  if (frame.type === 'round' && measuring !== null && frame.refreshed >= measuring.id) {
    frameTimes.measured({ askedAt: measuring.askedAt, nodeTime: frame.now });
    measuring = null;
  }
  const sentAt = frameTimes.sentAt(frame.now);
  dueAt = sentAt + beatMs;
  if (frame.type === 'round') {
    const { took_ms = 0 } = frame;
    wasRoundSlow = took_ms > beatMs + lateMs;
    roundAt = wasRoundSlow ? sentAt - took_ms : sentAt;
    endRefreshes(frame.refreshed);
  }
  const isLate = heardAt > sentAt + lateMs;
  isDelayed.value = isLate || heardAt > roundAt + beatMs + lateMs;
  if (wasRoundSlow) silentSince.value = roundAt;
  else if (!isLate) silentSince.value = null;
  else if (silentSince.peek() !== null) silentSince.value = roundAt;
  // Measuring makes the node read a round, so one measurement does not follow the other at once.
  if (isLate && !wasMeasuring) measure();
}

function measure(): void {
  lastId += 1;
  measuring = { id: lastId, askedAt: Date.now() };
  sendToFeed({ type: 'refresh', id: lastId });
}

/** A new connection knows no query, and sends whole answers. */
function askAgain(): void {
  measuring = null;
  for (const [id, { method, params }] of asked) sendToFeed({ type: 'query', id, method, params });
  if (asked.size > 0 || refreshes.size > 0) measure();
}

function endRefreshes(upTo: number): void {
  for (const [id, resolve] of refreshes) {
    if (id > upTo) continue;
    refreshes.delete(id);
    resolve();
  }
}
