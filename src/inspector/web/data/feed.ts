/**
 * The one WebSocket to the node. Views subscribe to channels while they are shown; a hidden page keeps only
 * its queries. A lost connection is made again, slower each time.
 */

import { signal } from '@preact/signals';
import { backOffMs } from '../../../node/protocol/index.ts';
import {
  type FeedChannel,
  type FeedFrame,
  type FeedRequest,
  feedCloseCodes,
  type OperatorRefusal,
} from '../../contract.ts';

import { askAbout } from './request.ts';

/** `refused`: the node answers over HTTP, and the WebSocket fails again and again. */
export type FeedState = 'off' | 'connecting' | 'live' | 'lost' | 'refused' | 'session-over' | 'too-many';

export const feedState = signal<FeedState>('off');
/** Why `seedling-ctl page` has ended for good. */
export const pageEnd = signal<OperatorRefusal | null>(null);
/** The server's clock minus this page's, in milliseconds. */
export const clockOffset = signal(0);

type Listener = (frame: FeedFrame) => void;

const retryMsMax = 10_000;
const aboutMs = 10_000;
const refusalsMax = 3;
const listeners = new Set<Listener>();
/** How many views want a channel. */
const wanted = new Map<FeedChannel, number>();
let watched: readonly string[] = [];
let eventsSince: string | null = '';
let socket: WebSocket | null = null;
let isGreeted = false;
let failures = 0;
/** Failures in a row after which the node still answered over HTTP. */
let refusals = 0;

export function openFeed(): void {
  document.addEventListener('visibilitychange', changeVisibility);
  connect();
}

/** Receives every frame from now on. */
export function onFrame(listener: Listener): void {
  listeners.add(listener);
}

/** Wants a channel, and receives every frame, until the returned function is called. */
export function subscribeToChannel(channel: FeedChannel, listener: Listener): () => void {
  listeners.add(listener);
  const count = wanted.get(channel) ?? 0;
  wanted.set(channel, count + 1);
  if (count === 0) sayIfShown(subscription(channel));
  return () => {
    listeners.delete(listener);
    const left = (wanted.get(channel) ?? 1) - 1;
    if (left > 0) wanted.set(channel, left);
    else {
      wanted.delete(channel);
      sendToFeed({ type: 'unsubscribe', channel });
    }
  };
}

/** After a new session began. */
export function reopenFeed(): void {
  if (socket === null && feedState.value === 'session-over') connect();
}

export function watchActors(actors: readonly string[]): void {
  watched = actors;
  if (wanted.has('machines')) sayIfShown({ type: 'watch', actors });
}

/** Stores the last received event, after which a new connection continues. */
export function rememberEvent(id: string): void {
  eventsSince = id;
}

function subscription(channel: FeedChannel): FeedRequest {
  return channel === 'events'
    ? { type: 'subscribe', channel, since: eventsSince, newest: true }
    : { type: 'subscribe', channel };
}

/** Lost without a connection: whoever needs it says it again after `hello`. */
export function sendToFeed(request: FeedRequest): void {
  // While the node closes the WebSocket, `onclose` has not run yet and `send` would log an error.
  if (isGreeted && socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify(request));
}

function sayIfShown(request: FeedRequest): void {
  if (!document.hidden) sendToFeed(request);
}

/** Gives up a connection that brings nothing. Its close would wait for the other side. */
export function reconnect(): void {
  if (socket === null) return;
  socket.onclose = null;
  socket.onmessage = null;
  socket.close();
  connect();
}

function connect(): void {
  if (feedState.value === 'off' || feedState.value === 'session-over') feedState.value = 'connecting';
  isGreeted = false;
  const opened = new WebSocket(
    `${location.protocol === 'https:' ? 'wss' : 'ws'}://${location.host}/api/feed`,
  );
  socket = opened;
  opened.onmessage = ({ data }) => {
    const frame = JSON.parse(String(data)) as FeedFrame;
    if ('now' in frame) clockOffset.value = frame.now - Date.now();
    if (frame.type === 'hello') begin();
    for (const listener of listeners) listener(frame);
  };
  opened.onclose = ({ code }) => {
    socket = null;
    isGreeted = false;
    if (code === feedCloseCodes.tooMany) feedState.value = 'too-many';
    else void goOnOrEnd(code === feedCloseCodes.sessionOver);
  };
}

/**
 * A browser does not tell why a WebSocket failed, so a request asks whether the session is over. It may have
 * begun another since.
 */
async function goOnOrEnd(wasEnded: boolean): Promise<void> {
  if (!wasEnded && feedState.value !== 'refused') feedState.value = 'lost';
  const answer = await askAbout(aboutMs);
  if (!answer.ok && answer.refusal.code === 'page_ended') {
    pageEnd.value = answer.refusal;
    return;
  }
  if (!answer.ok && answer.refusal.code === 'unauthorized') {
    feedState.value = 'session-over';
    return;
  }
  failures += 1;
  refusals = answer.ok ? refusals + 1 : 0;
  if (!wasEnded) feedState.value = refusals >= refusalsMax ? 'refused' : 'lost';
  setTimeout(connect, backOffMs(125, failures, retryMsMax));
}

function begin(): void {
  isGreeted = true;
  failures = 0;
  refusals = 0;
  feedState.value = 'live';
  changeVisibility();
}

function changeVisibility(): void {
  for (const channel of wanted.keys())
    sendToFeed(document.hidden ? { type: 'unsubscribe', channel } : subscription(channel));
  if (wanted.has('machines') && watched.length > 0) sayIfShown({ type: 'watch', actors: watched });
}
