/** The bound on whole payloads in a node's send buffers. */
import { expect, it } from 'vitest';
import { SendSlots, waitingPayloadsMax } from '../../../actors/links/send-slots.ts';

it('serves waiting links in turn, and skips those that ended', () => {
  const slots = new SendSlots();
  const served: string[] = [];
  for (let index = 0; index < waitingPayloadsMax; index += 1) slots.take(`slow ${index}`);
  for (const link of ['ended', 'fast', 'slow', 'last']) {
    const send = () => {
      served.push(link);
      if (link === 'slow') slots.take(link);
    };
    expect(slots.ask(link, send)).toBe(false);
  }
  slots.release('ended');
  expect(served).toEqual([]);
  slots.release('slow 0');
  expect(served).toEqual(['fast', 'slow']);
});
