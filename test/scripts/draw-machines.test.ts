/** The drawn page shows the machines as they are. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { setup } from 'xstate';
import { drawMachines, drawPictures } from '../../scripts/draw-machines.mjs';
import { diagramOf, statesOf } from '../../scripts/machine-diagram.mjs';

const root = join(import.meta.dirname, '../..');

describe('docs/machines.md', () => {
  it('is what `npm run docs` draws', async () => {
    const drawn = await drawMachines(root, (file) => import(join(root, `${file}.ts`)));
    expect(readFileSync(new URL('../../docs/machines.md', import.meta.url), 'utf8')).toBe(drawn);
    for (const [path, svg] of await drawPictures(root, (file) => import(join(root, `${file}.ts`))))
      expect(readFileSync(join(root, 'docs', path), 'utf8')).toBe(svg);
  });
});

const machine = setup({
  types: { events: {} as { type: 'go' | 'stop' | 'look' | 'leap' } },
  guards: { isReady: () => true },
  delays: { patience: 1_500, varied: () => 3 },
}).createMachine({
  id: 'sample',
  initial: 'resting',
  on: { stop: '.over', look: {} },
  states: {
    resting: {
      after: { patience: 'over' },
      on: { go: [{ guard: 'isReady', target: 'moving' }, { target: 'over' }], leap: 'moving.fast' },
    },
    moving: {
      initial: 'slow',
      on: { go: '.fast' },
      after: { varied: 'resting' },
      states: {
        slow: { always: { guard: 'isReady', target: 'fast' } },
        fast: { on: { leap: '#sample.over' } },
      },
    },
    over: { type: 'final' },
  },
});
const defaults = { varied: 120_000 };

describe('the diagram of a machine', () => {
  it('has its states, nested ones inside, with events, guards and delays on the arrows', () => {
    expect(diagramOf(machine, defaults).split('\n')).toEqual([
      'stateDiagram-v2',
      '  state moving {',
      '    state "any state" as moving_any',
      '    [*] --> slow',
      '    moving_any --> fast : go',
      '    slow --> fast : [isReady]',
      '  }',
      '  state "any state" as any',
      '  [*] --> resting',
      '  any --> over : stop',
      '  resting --> moving : go [isReady]<br>leap (to fast)',
      '  resting --> over : go [else]<br>after patience 1.5 s',
      '  moving --> resting : after varied 2 min',
      '  moving --> over : leap (from fast)',
      '  over --> [*]',
    ]);
  });

  it('tells states of one name apart, and declares a state without arrows', () => {
    const twins = setup({}).createMachine({
      initial: 'left',
      states: { left: { initial: 'idle', states: { idle: {}, lonely: {} } }, idle: {} },
    });
    expect(diagramOf(twins, {})).toContain('  state left {\n    state "idle" as left_idle\n    lonely\n');
  });

  it('does not list a delay again that an arrow shows', () => {
    expect(statesOf(machine, defaults, diagramOf(machine, defaults))).not.toContain('Delays');
  });

  it('names a transition that has neither an event nor a target by its guard', () => {
    const tidying = setup({ guards: { isUntidy: () => false } }).createMachine({
      always: { guard: 'isUntidy' },
    });
    expect(statesOf(tidying, {})).toContain('| any |  | `[isUntidy]` |');
  });

  it('leaves to a table what changes no state', () => {
    expect(statesOf(machine, defaults)).toBe(
      [
        '| state | runs | hears without leaving it |',
        '| --- | --- | --- |',
        '| any |  | `look` |',
        '',
        'Delays: `patience` 1.5 s, `varied` 2 min.',
      ].join('\n'),
    );
  });
});
