/**
 * Measures whether a payload is still arriving over a link. A joining node and the broadcast tree use this so
 * that they do not give up on a slow transfer. The bytes are counted only while a payload is awaited.
 */
import type { ArrivalInput, LinkReceiving } from '../../machines/supervisor/join-events.ts';
import type { Clock, Link } from '../../src/node/ports/index.ts';
import {
  arrivalBytesMax,
  arrivalLookMs,
  arrivalSilenceMsMax,
  arrivalStartBytes,
  type ByteCount,
  keepsLeastRate,
} from '../../src/node/protocol/index.ts';
import { callbackActor } from '../inbox.ts';
import type { Needs } from '../node-resources.ts';

// g[impl membership.join-silent]
/**
 * Watches a link while a joining node waits for its first payload. As soon as the transfer has made progress,
 * the actor sends one event to the join statechart. That statechart then resets its time-outs, and starts
 * this actor again.
 */
export function arrivalActor({ links, ports: { clock } }: Needs<'links', 'clock'>) {
  return callbackActor<{ type: string }, ArrivalInput>(({ input: { linkId, part }, sendBack, inbox }) => {
    const link = linkId === null ? undefined : links.get(linkId);
    if (link === undefined) return;
    const first = countOf(link, clock);
    const timer = inbox.timer(clock, 'count.due');
    const look = () => {
      const count = countOf(link, clock);
      if (isBeyondPayload(link, count.bytes)) return;
      const isProgress = part === 'start' ? count.bytes >= arrivalStartBytes : keepsLeastRate(first, count);
      if (isProgress) sendBack({ type: 'link.receiving' } satisfies LinkReceiving);
      else timer.set(arrivalLookMs, look);
    };
    timer.set(arrivalLookMs, look);
  });
}

// g[impl gossip.ask-one]
/**
 * Call this after requesting a payload over the link, and call the returned function whenever the request
 * times out. That function returns how many milliseconds longer to wait, or 0 if the payload has stopped
 * arriving.
 */
export function whileAnswering(link: Link, clock: Clock): () => number {
  const first = countOf(link, clock);
  let progress = first;
  return () => {
    const count = countOf(link, clock);
    if (isBeyondPayload(link, count.bytes - first.bytes)) return 0;
    if (keepsLeastRate(progress, count)) progress = count;
    const isAlive = progress !== first && count.atMs - progress.atMs < arrivalSilenceMsMax;
    return isAlive ? arrivalLookMs : 0;
  };
}

// g[impl gossip.pull]
/**
 * Call this when a payload is expected over an eager link, which sends payloads without being asked. Call the
 * returned function whenever the wait times out. It returns how many milliseconds longer to wait, or 0 if the
 * node should now request the payload from another peer (a graft).
 *
 * The wait is extended only while a message is partly received. The extensions start short and then double,
 * so on a fast connection they hardly delay the graft.
 */
export function whilePushing(link: Link, clock: Clock): () => number {
  const sinceMs = clock.monotonicMs();
  const answering = whileAnswering(link, clock);
  return () => {
    if ((link.arrivingBytes ?? 0) === 0) return 0;
    const waitedMs = clock.monotonicMs() - sinceMs;
    return waitedMs < arrivalLookMs ? Math.ceil(waitedMs) : answering();
  };
}

function isBeyondPayload({ arrivingBytesMax = 0 }: Link, receivedBytes: number): boolean {
  return receivedBytes > Math.max(arrivalBytesMax, 2 * arrivingBytesMax);
}

function countOf({ receivedBytes = 0 }: Link, clock: Clock): ByteCount {
  return { bytes: receivedBytes, atMs: clock.monotonicMs() };
}
