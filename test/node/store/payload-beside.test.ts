/** Reading a stored version by its difference from another one. */
import { expect, it, onTestFinished } from 'vitest';
import type { Json } from '../../../src/node/protocol/types.ts';
import { openStore } from '../../../src/node/store/index.ts';
import { emptyDatabase } from '../../../src/simulation/world/genesis.ts';
import { member, type PayloadContent, payloadCommit, payloadOf, text } from './payload-fixture.ts';

const members = Array.from({ length: 100 }, (_, index) => member(index + 1));
const first: PayloadContent = { members, params: [text('greeting', 'héllo')] };

function readSecondBesideFirst(second: PayloadContent) {
  const store = openStore({ directory: ':memory:', image: emptyDatabase() });
  onTestFinished(() => store.close());
  const commit = payloadCommit(1, first);
  store.commitPayload(commit);
  store.commitPayload(payloadCommit(2, second));
  const similar = { canonical: commit.canonical, payload: payloadOf(1, first) };
  return { store, similar, read: store.payloadBeside(2, similar) };
}

it.each<[string, PayloadContent]>([
  ['a changed letter', { members, params: [text('greeting', 'hèllo')] }],
  ['an emptied list', { members }],
  ['a removed member', { ...first, members: members.toSpliced(50, 1) }],
  ['a further field', { ...first, extra: { share: 0.5 } }],
  ['mostly other content', { params: [text('bulk', 'x'.repeat(10_000))] }],
])('reads a version with %s as it was stored', (_difference, second) => {
  expect(readSecondBesideFirst(second).read?.payload).toEqual(payloadOf(2, second));
});

it('shares the unchanged entries with the similar version', () => {
  const { similar, read } = readSecondBesideFirst({ members: members.with(50, member(51, 'renamed')) });
  const [before, after] = [similar, read].map((one) => one?.payload.members as readonly Json[]);
  expect(after?.filter((entry) => !before?.includes(entry))).toEqual([member(51, 'renamed')]);
});

it('has no result for a version that the history lacks', () => {
  const { store, similar } = readSecondBesideFirst(first);
  expect(store.payloadBeside(3, similar)).toBeNull();
});
