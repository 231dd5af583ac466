/** Which members the removal of a hub would cut off, by what a leader behind NAT knows. */
import { expect, it } from 'vitest';
import { type FleetEvidence, strandedWithout } from '../../../src/node/operator/stranded-members.ts';

type Known = FleetEvidence['peers'][number] & FleetEvidence['members'][number];

const [before, joinedAt, after] = ['2026-05-07T11:00:00Z', '2026-05-07T12:00:00Z', '2026-05-07T13:00:00Z'];
const [address, elsewhere] = ['203.0.113.7:7891', '203.0.113.8:7891'];

function member(label: string, known: Partial<Known> = {}): Known {
  const unlinked = { connected: false, addresses: [], last_connected_at: null };
  return {
    fingerprint: label,
    label,
    state: 'up-to-date',
    since: null,
    heard_at: null,
    seq: 5,
    ...unlinked,
    ...known,
  };
}

const at = (reached_at: string) => ({
  reached_at,
  addresses: [reached_at],
  connected: true,
  last_connected_at: joinedAt,
});
const second = at(elsewhere);

interface Case {
  readonly site?: Partial<Known>;
  readonly hub?: Partial<Known>;
  /** Version 5 invited it. */
  readonly second?: Partial<Known>;
  readonly successorAt?: string;
}

// g[verify removal.last-hub]
it.each<[string, boolean, Case]>([
  ['there is no other hub', true, {}],
  ['it has never joined', false, { site: { state: 'invited', seq: null } }],
  ['it is linked with the leader', false, { site: { connected: true } }],
  [
    'it was set up beside the leader, and shipped',
    true,
    { site: { ...at('192.168.1.3:7891'), connected: false } },
  ],
  [
    'it has reached the leader from afar',
    false,
    { site: { addresses: [elsewhere], last_connected_at: before } },
  ],
  ['it can be dialled itself', false, { site: { reached_at: elsewhere } }],
  ['a second hub runs', false, { second }],
  ['the second hub is off', true, { second: { ...second, state: 'off' } }],
  ["the second hub is in the leader's private network", true, { second: at('192.168.1.3:7891') }],
  [
    'it went off before the second hub was invited',
    true,
    { second, site: { state: 'off', seq: 4, since: after } },
  ],
  ['it went off before the second hub joined', true, { second, site: { state: 'off', since: before } }],
  ['it went off after the second hub joined', false, { second, site: { state: 'off', since: after } }],
  ['a new hub has the same address', false, { second: at(address), site: { state: 'off', seq: 4 } }],
  ['a successor gets the same address', false, { successorAt: address }],
  ['a successor gets another address', true, { successorAt: elsewhere }],
  [
    'a successor can get the name',
    false,
    { successorAt: elsewhere, hub: { addresses: ['hub.example:7891'] } },
  ],
])('a site is stranded when %s: %s', (_, isStranded, known) => {
  const members = [member('hub', { ...at(address), ...known.hub }), member('site', known.site)];
  if (known.second !== undefined) members.push(member('second', known.second));
  const listedBy = (seq: number) => (seq < 5 ? ['hub', 'site'] : ['hub', 'second', 'site']);
  const stranded = strandedWithout(
    { peers: members, members, wasDialled: false, listedBy },
    'hub',
    known.successorAt,
  );
  expect(stranded.map(({ label }) => label)).toEqual(isStranded ? ['site'] : []);
});
