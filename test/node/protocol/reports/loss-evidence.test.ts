/** What a node remembers of lost links, and of the processes that made reports. */
import { expect, it } from 'vitest';
import { conflictsOf, type RelayEvent, signReport } from '../../../../src/node/protocol/index.ts';
import { groveId, leader } from '../fixtures.ts';
import {
  far,
  greeted,
  member,
  now,
  numbersFrom,
  one,
  other,
  reportOf,
  run,
  signers,
} from './relay-fixture.ts';

// g[verify report.lost-links]
it('a member counts as lost when its last link broke, and not when the link ended in good order', () => {
  const loss = { sinceMs: 30_000, hasLeft: false };
  const { state } = run(member, greeted('a', one), greeted('b', one), greeted('c', other));
  const broken = run(
    state,
    { type: 'link.gone', linkId: 'a', loss },
    { type: 'link.gone', linkId: 'c', loss: null },
  );
  expect(broken.state.lost).toEqual([]);
  const lost = run(broken.state, { type: 'link.gone', linkId: 'b', loss }).state;
  expect(lost.lost).toEqual([{ fp: one, ...loss }]);
  expect(run(lost, greeted('d', one)).state.lost).toEqual([]);
});

// g[verify report.conflicts]
it('reports of two processes that take turns show a copied key, and a restart does not', () => {
  const signer = signers.find(({ fingerprint }) => fingerprint === far) ?? leader;
  const fromBoot = (boot: string, count: number): RelayEvent => {
    const details = { program: '0.2.0', boot, conflicts: [], troubles: [], follows: [], takesSeconds: 0 };
    const report = signReport(
      reportOf(far, count),
      { groveId, at: '2026-05-07T12:00:00Z', count },
      signer,
      details,
    );
    return numbersFrom('a', { reports: [{ fingerprint: far, report }] });
  };
  const restarted = run(member, fromBoot('1', 1), fromBoot('2', 2), fromBoot('2', 3)).state;
  expect([...conflictsOf(restarted.known, [], now)]).toEqual([]);
  expect([...conflictsOf(run(restarted, fromBoot('1', 4)).state.known, [], now)]).toEqual([far]);
});
