/** The page's texts for events of the node, instead of their technical names. */
import { describe, expect, it } from 'vitest';
import { groveEventTypes } from '../../machines/grove-events.ts';
import { deployEventTypes } from '../../src/deploy/machine/deploy-events.ts';
import { eventWords } from '../../src/inspector/web/data/plain-words.ts';

describe('an event in words', () => {
  it.each([...groveEventTypes, ...deployEventTypes])('says what %s means', (type) => {
    const words = eventWords({ id: '1', type, timestamp: '2026-01-01T00:00:00Z', at: 0, data: {} });
    expect(words).not.toContain(type);
    expect(words).toMatch(/ /);
  });

  it('shows an unknown event with its data', () => {
    const event = {
      id: '1',
      type: 'grove.later',
      timestamp: '2026-01-01T00:00:00Z',
      at: 0,
      data: { seq: 4 },
    };
    expect(eventWords(event)).toBe('grove.later seq 4');
  });
});
