/** The supervisor goes on with a store that was opened anew. */
import { expect, it } from 'vitest';
import type { StoreReopened } from '../../../machines/events.ts';
import { ByFingerprint, type RejoinRoute } from '../../../src/node/protocol/index.ts';
import { second } from '../grove-fixtures.ts';
import { step, walk } from '../transition-rows.ts';
import { address, at, current, failed, following } from './supervisor-cases.ts';
import { appRequest, pair } from './with-links.ts';

const reopened: StoreReopened = {
  type: 'store.reopened',
  membership: current,
  revoked: false,
  formerMembers: [],
  book: [],
  reports: ByFingerprint.of<never>([]),
  rejoinRoute: null,
  unwritable: null,
  healed: null,
};
const rejoinRoute: RejoinRoute = {
  groveId: current.groveId,
  isRevoked: false,
  leaderFingerprint: current.leaderFingerprint,
  leaderKey: null,
  recoveryKey: null,
  beginner: current.leaderFingerprint,
  confirmed: { seq: current.version.seq + 1, createdAt: at },
  targets: [{ address, fingerprint: second }],
  callers: [],
};
const healing = walk(pair, following, { type: 'store.reopen-due' });

// g[verify healing.floor]
it.each([
  ['run at once when the store is whole', {}, true],
  ['wait while the store is a copy in memory', { unwritable: 'the disk is full' }, false],
  ['wait while the node lacks the version that it had confirmed', { rejoinRoute }, false],
])('the apps %s', (_when, opened, doRun) => {
  const { rows, snapshot } = step(pair, healing, { ...reopened, ...opened });
  expect(rows.some((row) => 'spawn' in row && row.spawn === 'apps')).toBe(doRun);
  const asked = step(pair, snapshot, appRequest('r'));
  expect(asked.rows.some((row) => 'to' in row && row.to === 'apps')).toBe(doRun);
});

// g[verify healing.one-way]
it.each([
  ['failure', walk(pair, failed, { type: 'beginning.due' })],
  [
    'degraded',
    walk(pair, following, { type: 'store.degraded', detail: 'full' }, { type: 'store.reopen-due' }),
  ],
] as const)('the field %s of the time before is cleared', (field, before) => {
  expect(step(pair, before, reopened).changes).toMatchObject({ [field]: null });
});

// g[verify healing.rejoin]
it('an attempt to rejoin is dropped when the store has the grove again', () => {
  const rejoining = walk(pair, healing, { ...reopened, membership: null, rejoinRoute });
  const again = walk(pair, rejoining, { type: 'store.reopen-due' });
  expect(step(pair, again, reopened).changes).toMatchObject({ join: null });
});
