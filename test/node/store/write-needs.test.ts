/** What the writes of the store declare, and that the compiler asks for it. */
import { expect, it, onTestFinished } from 'vitest';
import { openDeployStore } from '../../../src/deploy/store/index.ts';
import { type Declared, needsOf, reads, type WriteNeed, write } from '../../../src/node/store/write-needs.ts';

interface Counter {
  count(): number;
  raise(): number;
  reset(): void;
}

it('does not compile with a write that declares nothing', () => {
  const [count, raise, reset] = [() => 0, () => 1, () => {}];
  const whole: Declared<Counter> = {
    ...reads({ count }),
    raise: write('recovery-file', () => 1),
    reset: write('plain', () => {}),
  };
  const refused: Declared<Counter>[] = [
    // @ts-expect-error A write without a result declares nothing.
    { ...whole, reset },
    // @ts-expect-error A write with a result declares nothing.
    { ...whole, raise },
    // @ts-expect-error A method without a result is no read.
    { ...whole, ...reads({ reset }) },
  ];
  expect([whole, ...refused].map((table) => needsOf(table.raise))).toEqual([
    ['recovery-file'],
    ['recovery-file'],
    [],
    ['recovery-file'],
  ]);
});

it('drops, records at once and checkpoints exactly these writes', () => {
  const store = openDeployStore({ directory: ':memory:' });
  onTestFinished(store.close);
  const { operatorKeys, enrolments, apps, releases } = store;
  const methods = [store, operatorKeys, enrolments, apps, apps.assignments, releases].flatMap(Object.entries);
  const needing = (need: WriteNeed) =>
    methods
      .flatMap(([name, method]) => (method !== null && needsOf(method).includes(need) ? name : []))
      .sort();
  expect(needing('droppable')).toEqual(['appendEvents', 'keepReports', 'refuse', 'savePeers']);
  expect(needing('checkpoint')).toEqual(['admit', 'authorise', 'revoke', 'withdraw']);
  expect(needing('recovery-file')).toEqual([
    ...['authorise', 'changeApp', 'changeSafety', 'createApp', 'finishOperation'],
    ...['leave', 'ownMachine', 'removeApp', 'revoke', 'savePeers', 'setUnconfirmed'],
  ]);
});
