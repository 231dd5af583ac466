/**
 * Measures whether a payload is still arriving over a link, so that a joining node and the broadcast tree do
 * not give up on a slow transfer. Bytes are counted only while one of the two waits for a payload.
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
 * An actor that sends one event to the join machine when the awaited payload is making progress. The join
 * machine then restarts its time-outs and this actor.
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
 * For a payload that was requested over this link: returns a function to call when the request times out. It
 * gives the number of milliseconds to wait longer, which is 0 if the link has gone silent.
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
 * Like `whileAnswering`, but for a payload that an eager link pushes without a request. It grants more time
 * only while a message is partly received. The waits start short and double, so that a fast connection hardly
 * delays the request to another peer (the graft).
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
