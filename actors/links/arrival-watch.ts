/**
 * Watches the bytes of a payload arrive over a link, for the join and for the tree. Bytes are counted only
 * while one of the two waits for a payload.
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
 * An actor that tells the join, once, that its payload is making progress. The join then restarts its
 * time-outs and this actor.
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
 * Returns a function that tells the timer of a request over this link how many more milliseconds to wait. The
 * answer is 0 when the link is silent.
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
 * Like `whileAnswering`, but for a payload that an eager link pushes without a request. It waits only while a
 * line is still arriving. The waits start short and double, so that a graft is hardly delayed on a fast line.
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
