/** A node that waits for the invite's leader to dial it, as behind NAT. */
import { expect, it } from 'vitest';
import { closeCodes } from '../../../src/node/protocol/index.ts';
import { third } from '../grove-fixtures.ts';
import { step, walk } from '../transition-rows.ts';
import { accepted, join, joining, outside } from './supervisor-cases.ts';
import { pair } from './with-links.ts';

const leader = join.pin.leaderFingerprint;
const waiting = walk(pair, outside, { ...join, leaderDials: true });

// g[verify membership.join-dialled]
it("greets the invite's leader, and tells the join of that link", () => {
  const { linkId, address } = accepted('1', leader);
  const { rows } = step(pair, waiting, accepted('1', leader));
  expect(rows).toContainEqual(expect.objectContaining({ spawn: 'peer.1' }));
  expect(rows).toContainEqual({ to: 'join', event: { type: 'join.dialled', linkId, address } });
});

// g[verify membership.join-dialled]
it.each([
  ['another node', waiting, third],
  ['a second link of the leader', walk(pair, waiting, accepted('1', leader)), leader],
  ['the leader, if the invite does not say that it dials', joining, leader],
])('turns away %s', (_who, from, fingerprint) => {
  expect(step(pair, from, accepted('2', fingerprint)).rows).toMatchObject([
    { to: 'endpoint', event: { type: 'link.reject', linkId: '2', code: closeCodes.unauthorised } },
  ]);
});
