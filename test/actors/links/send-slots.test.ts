/** The bounds on payloads in a node's send buffers. */
import { expect, it } from 'vitest';
import { unsupervisedInbox } from '../../../actors/inbox.ts';
import {
  SendSlots,
  slotLookMs,
  waitingBytesMax,
  waitingPayloadsMax,
} from '../../../actors/links/send-slots.ts';
import { arrivalBytesPerSecondMin, closeCodes } from '../../../src/node/protocol/index.ts';
import { ManualClock } from '../../machines/manual-clock.ts';

const whole = { bytes: 200_000, isWhole: true };
const patch = { bytes: 65_536, isWhole: false };

function linkNamed(id: string) {
  const link = {
    id,
    waitingBytes: 100_000,
    closedWith: null as number | null,
    close: (code: number) => {
      link.closedWith = code;
    },
  };
  return link;
}

function slotsTakenBy(count: number, size: typeof whole) {
  const manual = new ManualClock();
  const clock = Object.assign(manual, { monotonicMs: () => manual.now() });
  const slots = new SendSlots(clock, unsupervisedInbox());
  const holders = Array.from({ length: count }, (_, index) => linkNamed(`slow ${index}`));
  for (const link of holders) slots.take(link, size);
  return { slots, holders, clock };
}

it('serves waiting links in turn, and skips those that ended', () => {
  const { slots } = slotsTakenBy(waitingPayloadsMax, whole);
  const served: string[] = [];
  for (const link of ['ended', 'fast', 'slow', 'last']) {
    const send = () => {
      served.push(link);
      if (link === 'slow') slots.take(linkNamed(link), whole);
    };
    expect(slots.ask(link, whole, send)).toBe(false);
  }
  expect(slots.ask('patched', patch, () => {})).toBe(true);
  slots.release('ended');
  expect(served).toEqual([]);
  slots.release('slow 0');
  expect(served).toEqual(['fast', 'slow']);
});

// g[verify gossip.send-slots]
it('makes a patch wait when 64 MiB wait, and leaves no timer behind', () => {
  const { slots, clock } = slotsTakenBy(waitingBytesMax / patch.bytes, patch);
  const served: string[] = [];
  expect(slots.ask('next', patch, () => served.push('next'))).toBe(false);
  slots.release('slow 0');
  expect([served, clock.pending]).toEqual([['next'], 0]);
});

// g[verify gossip.send-slots]
it('closes links that read below the least rate, but only while others wait', () => {
  const { slots, holders, clock } = slotsTakenBy(waitingPayloadsMax, whole);
  const closed = () => holders.filter(({ closedWith }) => closedWith === closeCodes.busy);
  clock.advance(10 * slotLookMs);
  expect(closed()).toEqual([]);
  slots.ask('next', whole, () => {});
  for (const link of holders.slice(2)) link.waitingBytes -= (arrivalBytesPerSecondMin * slotLookMs) / 1_000;
  clock.advance(slotLookMs);
  expect(closed()).toEqual(holders.slice(0, 2));
});

// g[verify gossip.send-slots]
it('bounds large payloads by their bytes, and judges their readers by the mean rate', () => {
  const large = { bytes: 4 * 1_048_576, isWhole: true };
  const { slots, holders, clock } = slotsTakenBy(waitingBytesMax / large.bytes, large);
  for (const link of holders)
    link.waitingBytes = large.bytes - (3 * slotLookMs * arrivalBytesPerSecondMin) / 1_000;
  expect(slots.ask('next', large, () => {})).toBe(false);
  clock.advance(3 * slotLookMs);
  expect(holders[0]?.closedWith).toBeNull();
  clock.advance(slotLookMs);
  expect(holders[0]?.closedWith).toBe(closeCodes.busy);
});
