/** Receives the lacking objects of a source from one peer, slice by slice, until the peer lacks one or something fails. */
import type { EventObject } from 'xstate';
import type { PeerInput } from '../../machines/files/fetch-machine.ts';
import type { FetchEvent } from '../../machines/files/file-events.ts';
import { type FileAnswer, type ObjectRef, relayMark } from '../../src/protocol/index.ts';
import { callbackActor } from '../inbox.ts';
import type { Needs } from '../node-resources.ts';
import { nodeBytes } from './block-room.ts';
import { eventOfAnswer, hopsOf } from './find-holder.ts';
import type { Holding } from './holding.ts';

type ReceiveNeeds = Needs<'sources' | 'fileLinks' | 'fetchTurns', 'clock' | 'signer' | 'blocks'>;

interface Slice {
  readonly object: ObjectRef;
  readonly offset: number;
  readonly length: number;
}

/** The shortest interval between two progress events for the fetch machine. */
const progressEveryMs = 5_000;
/** The remaining objects are being received for another source, whose fetch may end without them. */
const claimedRetryMs = 1_000;

export function receiveBlocksActor(needs: ReceiveNeeds) {
  const { sources, fileLinks, fetchTurns: turns, ports } = needs;
  return callbackActor<EventObject, PeerInput>(({ input: { source, peer }, sendBack, inbox }) => {
    const tell: (event: FetchEvent) => void = sendBack;
    const holding = sources.fetched(source);
    const link = fileLinks.peers().get(peer);
    if (link === undefined) return tell({ type: 'peer.unlinked' });
    sources.noteVia(holding, [relayMark(peer)]);
    const timer = inbox.timer(ports.clock, 'request.due');
    /** With the function that cancels each request. */
    const outstanding = new Map<Slice, () => void>();
    const claimed = new Set<string>();
    /** The part of the current object that has not been asked for. */
    let rest: Slice | null = null;
    /** Set when nothing more is asked. The chart hears it after the outstanding answers, which the line is carrying anyway. */
    let ending: FetchEvent | null = null;
    let told = { atMs: Number.NEGATIVE_INFINITY, lackingBytes: holding.lackingBytes };

    const claimNext = (): Slice | null => {
      const object = holding.next(turns.claimed);
      if (object === null) return null;
      for (const claims of [claimed, turns.claimed]) claims.add(object.sha256);
      const offset = holding.partial?.object.sha256 === object.sha256 ? holding.partial.filledBytes : 0;
      return { object, offset, length: object.size - offset };
    };
    const releaseClaim = (sha256: string) => {
      for (const claims of [claimed, turns.claimed]) claims.delete(sha256);
    };
    const askMore = (): void => {
      while (ending === null) {
        rest ??= claimNext();
        if (rest === null) {
          timer.set(claimedRetryMs, askMore);
          return;
        }
        const { bytes: length, waitMs } = turns.take(waiter, rest.length);
        if (waitMs > 0) timer.set(waitMs, askMore);
        if (length === 0) return;
        const slice: Slice = { ...rest, length };
        rest =
          length === rest.length
            ? null
            : { ...rest, offset: rest.offset + length, length: rest.length - length };
        const question = {
          source,
          object: slice.object.sha256,
          offset: slice.offset,
          length,
          hops: hopsOf(holding),
        };
        outstanding.set(
          slice,
          fileLinks.ask(
            link,
            question,
            inbox.callback('answer.heard', (answer) => take(slice, answer)),
          ),
        );
      }
      turns.leave(waiter);
      if (outstanding.size > 0) return;
      if (holding.lackingBytes < told.lackingBytes) tell({ type: 'bytes.arrived', hasStored: true });
      tell(ending);
    };
    const waiter = inbox.callback('turn.came', askMore);
    const take = (slice: Slice, answer: FileAnswer | null) => {
      outstanding.delete(slice);
      if (answer?.type === 'bytes') turns.received(slice.length, link.roundTripMs);
      turns.release(waiter, slice.length);
      const outcome =
        answer?.type === 'bytes'
          ? addSlice(needs, holding, { ...slice, peer, bytes: answer.bytes })
          : eventOfAnswer(answer, ports.signer.fingerprint);
      ending ??= outcome;
      if (slice.offset + slice.length === slice.object.size) releaseClaim(slice.object.sha256);
      const nowMs = ports.clock.monotonicMs();
      if (ending === null && nowMs >= told.atMs + progressEveryMs) {
        tell({ type: 'bytes.arrived', hasStored: holding.lackingBytes < told.lackingBytes });
        told = { atMs: nowMs, lackingBytes: holding.lackingBytes };
        if (holding.manifest !== null && ports.blocks.freeBytes() < nodeBytes)
          ending = { type: 'room.shrunk' };
      }
      askMore();
    };

    waiter();
    return () => {
      for (const sha256 of claimed) releaseClaim(sha256);
      turns.leave(waiter);
      for (const [{ length }, cancel] of outstanding) {
        cancel();
        turns.release(waiter, length);
      }
    };
  });
}

// g[impl transfer.resumes] g[impl transfer.wrong-bytes]
/** Adds a slice to its object, and stores a complete object. Returns an event if the receiving has to end. */
function addSlice(
  { sources, fileLinks }: ReceiveNeeds,
  holding: Holding,
  { object, offset, length, peer, bytes }: Slice & { readonly peer: string; readonly bytes: Uint8Array },
): FetchEvent | null {
  const blame = (): FetchEvent => {
    fileLinks.skip(peer);
    sources.noteObstacle(holding, { kind: 'wrong-bytes', peer });
    return { type: 'peer.failed' };
  };
  if (bytes.length !== length) return blame();
  // An upload has brought the object meanwhile.
  if (!holding.lacks(object.sha256)) return null;
  const partial =
    offset === 0
      ? { object, bytes: new Uint8Array(object.size), filledBytes: 0, senders: [] }
      : holding.partial;
  // The peer lacked the object when it was asked for the slice before, or answers out of order.
  if (partial?.object.sha256 !== object.sha256 || partial.filledBytes !== offset)
    return { type: 'peer.failed' };
  partial.bytes.set(bytes, offset);
  const senders = new Set([...partial.senders, peer]);
  sources.notePartial(holding, { ...partial, filledBytes: offset + length, senders });
  if (offset + length < object.size) return null;
  const refusal = sources.putFetched(holding, object.sha256, partial.bytes);
  if (refusal === null) return object.sha256 === holding.source.sha256 ? { type: 'manifest.stored' } : null;
  // With slices of two peers, nobody can tell whose were wrong. The object is asked for again, from this peer alone.
  if (refusal.kind === 'wrong-bytes') return senders.size === 1 ? blame() : null;
  return { type: 'room.lacking' };
}
