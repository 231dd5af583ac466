/**
 * Which histories of sent and lost datagrams count as a path that drops long ones. On a real line each takes
 * minutes.
 */
import { expect, it } from 'vitest';
import { transportLimits } from '../../../src/node/transport/limits.ts';
import { LongDatagrams } from '../../../src/node/transport/quic/long-datagrams.ts';

const full = transportLimits.datagramBytesMax;

/**
 * One second of a connection: it sends datagrams of these lengths, and the peer's answer shows so many lost
 * bytes.
 */
interface Round {
  readonly sends: readonly number[];
  readonly loses: number;
  readonly timesOut?: boolean;
}

function times<Item>(count: number, item: Item): Item[] {
  return Array.from({ length: count }, () => item);
}

function givesUp(rounds: readonly Round[]): boolean {
  let lostBytes = 0;
  let nowMs = 0;
  const long = new LongDatagrams(
    transportLimits.idleTimeoutMs / 3,
    () => lostBytes,
    () => nowMs,
  );
  return rounds.some(({ sends, loses, timesOut = true }) => {
    nowMs += 1_000;
    if (timesOut) long.timedOut();
    for (const bytes of sends) long.sent(bytes);
    lostBytes += loses;
    long.heard();
    return long.areDropped;
  });
}

// t[verify carrier.long-datagrams]
it('gives up when answers to short datagrams prevent every time-out', () => {
  expect(givesUp(times(25, { sends: [full, full, 80], loses: 2 * full, timesOut: false }))).toBe(true);
});

it('gives up a path that starts to drop full datagrams after it has carried a megabyte', () => {
  const before = times(100, { sends: times(10, full), loses: 0, timesOut: false });
  expect(givesUp([...before, ...times(35, { sends: [full, full], loses: 2 * full })])).toBe(true);
});

it('keeps a lossy line whose messages never fill a datagram', () => {
  expect(givesUp(times(100, { sends: times(5, 900), loses: 900 }))).toBe(false);
});

it('keeps a lossy line that carries many short messages and a few long ones', () => {
  expect(givesUp(times(100, { sends: [900, ...times(20, 300)], loses: 600 }))).toBe(false);
});

it('keeps a line that loses everything for a while, again and again', () => {
  const outage = times(15, { sends: [full, full], loses: 2 * full });
  const between = times(15, { sends: times(5, full), loses: full });
  expect(givesUp(times(5, [...outage, ...between]).flat())).toBe(false);
});

it('keeps a thin line whose short queue drops two of three datagrams', () => {
  expect(givesUp(times(100, { sends: times(5, full), loses: 3.4 * full }))).toBe(false);
});

it('keeps a slow line that reports the losses of an overflowing queue one by one', () => {
  const burst = { sends: times(40, full), loses: 0 };
  const recovery = times(20, { sends: [full], loses: 1.5 * full });
  expect(givesUp([burst, ...recovery, ...times(50, { sends: times(3, full), loses: full })])).toBe(false);
});

/**
 * A tally whose peer never answers. `timeOut` sends so many bytes after a time-out, and says whether a probe
 * was due.
 */
function unanswered() {
  const long = new LongDatagrams(
    transportLimits.idleTimeoutMs / 3,
    () => 0,
    () => 0,
  );
  const timeOut = (bytes: number): boolean => {
    long.timedOut();
    const { isProbeDue } = long;
    long.sent(bytes);
    return isProbeDue;
  };
  return { long, timeOut };
}

// t[verify carrier.long-datagrams]
it('sends no early probe after QUIC time-outs of short datagrams', () => {
  const { long, timeOut } = unanswered();
  expect(times(3, 80).map(timeOut)).toEqual([false, false, false]);
  long.sent(full);
  expect(times(4, full).map(timeOut)).toEqual([false, false, true, true]);
  expect(long.isProbeDue).toBe(false);
});

it('counts the time-out whose retransmission begins a period', () => {
  expect(times(3, full).map(unanswered().timeOut)).toEqual([false, false, true]);
});

it('sends no early probe when the QUIC timer fires without a retransmission', () => {
  const { long, timeOut } = unanswered();
  long.sent(full);
  expect([0, 0, full, full, full].map(timeOut)).toEqual([false, false, false, false, true]);
});
