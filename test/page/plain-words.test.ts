/** The page's texts for events of the node, instead of their technical names. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { eventWords } from '../../src/inspector/web/data/plain-words.ts';
import { eventShapes, operatorEventTypes } from '../tidy/documents.ts';
import { treeOf } from '../tidy/tree.ts';

const read = (path: string) => [path, readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')];
const types = operatorEventTypes(treeOf(Object.fromEntries(Object.keys(eventShapes).map(read))));

describe('an event in words', () => {
  it.each(types)('says what %s means', (type) => {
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
