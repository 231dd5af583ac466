/** The state of a mapping, derived from its stored fields. */
import { describe, expect, it } from 'vitest';
import { mappingState } from '../../../src/released/exports/mapping-views.ts';

type Standing = NonNullable<Parameters<typeof mappingState>[1]>;

const mapping = {
  app: 'web',
  appParam: 'greeting',
  groveParam: 'hail',
  appliedSeq: 5,
  pendingSeq: null,
  misfit: null,
};
const applied: Standing = {
  toldGeneration: 3,
  runs: false,
  isInstalled: true,
  lastError: null,
  filesState: 'same',
  difference: null,
  isOwed: false,
  generations: new Map([['greeting', 3]]),
};
const undelivered = { ...applied, toldGeneration: 2 };

describe('a mapping', () => {
  // g[verify mapping.states]
  it.each([
    ['is in sync when the app was told', mapping, applied, 'in-sync', null],
    ['is pending while a change waits', { ...mapping, pendingSeq: 6 }, applied, 'pending', null],
    ['does not fit', { ...mapping, misfit: 'too odd' }, applied, 'incompatible', 'too odd'],
    [
      'no longer does not fit when another change waits',
      { ...mapping, misfit: 'x', pendingSeq: 6 },
      applied,
      'pending',
      null,
    ],
    ['is applied while something runs', mapping, { ...undelivered, runs: true }, 'applying', null],
    ['failed', mapping, { ...undelivered, lastError: 'exited with 3' }, 'failed', 'exited with 3'],
    ['waits for a value that is missing', mapping, undelivered, 'pending', null],
    [
      'is in sync with an app that is not installed',
      mapping,
      { ...undelivered, isInstalled: false },
      'in-sync',
      null,
    ],
    [
      'waits until the files of its app were looked at',
      mapping,
      { ...applied, filesState: 'unseen' },
      'pending',
      'the files of the app were not looked at yet',
    ],
    [
      'says which file of its app differs',
      mapping,
      { ...applied, filesState: 'differs', difference: '/etc/a is missing' },
      'pending',
      '/etc/a is missing',
    ],
    [
      'waits for a grove that has its param',
      { ...mapping, appliedSeq: null },
      applied,
      'pending',
      'the grove has no param hail: the app keeps its value',
    ],
    ['of an app that is not there waits', mapping, null, 'pending', 'there is no app web on this node'],
  ] as const)('%s', (_title, row, standing, state, last_error) => {
    expect(mappingState(row, standing)).toEqual({ state, last_error });
  });

  it('is in sync although another param of its app is not delivered yet', () => {
    const other = new Map([
      ['greeting', 2],
      ['motto', 3],
    ]);
    expect(mappingState(mapping, { ...undelivered, generations: other, lastError: 'x' }).state).toBe(
      'in-sync',
    );
  });
});
