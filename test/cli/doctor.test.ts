/** What `seedling-ctl doctor` makes of a node's answers. */
import { expect, it } from 'vitest';
import { nameFindings, nodeFindings } from '../../src/cli/doctor/node-findings.ts';
import { packageVersion } from '../../src/node/operator/index.ts';

const status = {
  version: packageVersion(),
  hostname: 'clinic-7',
  uptime_secs: 90,
  spki_fingerprint: 'aa',
  listen: ['[::]:7891'],
  addresses: ['192.0.2.7:7891'],
  carriers: { quic: null, tcp: null },
  leader_clock_ahead_secs: 0,
  connections: 1,
  grove: { is_member: false as const, state: 'outside' as const, own_fp: '', problems: [] },
};
const linked = {
  fingerprint: 'bb',
  label: 'clinic-1',
  connected: true,
  direction: 'inbound' as const,
  seq: 1,
  addresses: [],
  last_connected_at: null,
  last_seen_at: null,
  last_error: null,
  protocol_version: 2,
  carrier: 'quic' as const,
};
const findings = (changed: object = {}, peers: readonly object[] = []) =>
  nodeFindings({
    status: { ...status, ...changed },
    rollout: { sentences: [] },
    peers: peers as (typeof linked)[],
  });

it('says in which direction the clocks differ, from a minute on', () => {
  const clock = (leader_clock_ahead_secs: number) =>
    findings({ leader_clock_ahead_secs }).find(({ check }) => check === 'clock');
  expect(clock(60)).toMatchObject({ state: 'good' });
  expect(clock(432)).toMatchObject({
    state: 'bad',
    message: "the leader's clock is 7 min 12 s ahead of this machine's",
  });
  expect(clock(-7_200)).toMatchObject({
    state: 'bad',
    message: "the leader's clock is 2 h behind this machine's",
  });
});

it('names members without a link', () => {
  const away = {
    ...linked,
    label: 'clinic-4',
    connected: false,
    last_error: 'timed out',
    protocol_version: null,
  };
  const found = findings({}, [linked, away]);
  expect(found.slice(-1)).toMatchObject([
    {
      check: 'links',
      state: 'good',
      message: '1 of 2 other members linked; without a link: clinic-4 (timed out)',
    },
  ]);
});

it('finds nothing wrong with a machine without QUIC, and advises to switch TCP on', () => {
  const ports = (quic: string | null, tcp: string | null) =>
    findings({ carriers: { quic, tcp } }).find(({ check }) => check === 'ports')?.state;
  expect([ports('no build', null), ports(null, 'switched off')]).toEqual(['good', 'advice']);
});

it('looks up each advertised host name in DNS', async () => {
  const lookUp = async (name: string) => {
    if (name === 'clinic-7.example.org') return ['192.0.2.7'];
    throw Object.assign(new Error('not found'), { code: 'ENOTFOUND' });
  };
  const announced = ['clinic-7.example.org:7891', 'clinic-7.example.org:7892', 'mistyped.example.org:7891'];
  expect(await nameFindings([...announced, '192.0.2.7:7891', '[2001:db8::7]:7891'], lookUp)).toEqual([
    { check: 'names', state: 'good', message: 'clinic-7.example.org is 192.0.2.7', next: null },
    {
      check: 'names',
      state: 'bad',
      message:
        'this node advertises mistyped.example.org, and this machine finds no address of that name (ENOTFOUND)',
      next: 'correct the name in DNS, or the option advertise, and restart the node',
      node: 'restart',
    },
  ]);
});
