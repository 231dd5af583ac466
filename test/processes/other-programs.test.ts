/** A real node with a leader of another program, which leaves out what the protocol lets it leave out. */
import { afterEach, expect, it } from 'vitest';
import { digestPayload } from '../../src/node/protocol/index.ts';
import { createEndpoint, createEphemeralIdentity, type Endpoint } from '../../src/node/transport/index.ts';
import { groveAlpn, signedBy } from './hostile-peer.ts';
import { createPlace } from './support.ts';

const place = createPlace();
let leader: Endpoint | null = null;
afterEach(async () => {
  await leader?.close();
  await place.clear();
});

const groveId = '0b0f6c1e-6a3e-4f0e-9f53-1d2c3b4a5968';
const third = 'fe'.repeat(32);

// g[verify payload.key-of-link] g[verify message.peers]
it('a node joins by address though the leader sends no key, and reads addresses without a time', async () => {
  const identity = createEphemeralIdentity();
  const { fingerprint } = identity;
  const node = await place.start('node');
  const members = [
    { fp: fingerprint, label: 'leader' },
    { fp: node.fingerprint, label: 'node' },
    { fp: third, label: 'third' },
  ].sort((left, right) => (left.fp < right.fp ? -1 : 1));
  const { payload, signature } = signedBy(identity, {
    ...{ grove_id: groveId, seq: 3, created_at: '2026-05-07T12:00:00Z', leader_fp: fingerprint },
    ...{ members, params: [], secrets: [] },
  });
  const hello = {
    ...{ type: 'hello', grove_id: groveId, our_seq: 3, our_payload_hash: digestPayload(payload).hash },
    ...{ our_role: 'leader', our_fingerprint: fingerprint, protocol_version: 2, large: true, nonce: 7 },
  };
  const entries = [{ fingerprint: third, addresses: ['127.0.0.1:9'], last_seen: null }];
  const lines = [hello, { type: 'version', payload, signature }, { type: 'peers', entries }];
  leader = await createEndpoint({ identity, listen: ['127.0.0.1:0'] });
  leader.register({
    alpn: groveAlpn,
    trust: () => null,
    connectionsMax: 8,
    streamsPerConnectionMax: 2,
    accept: (connection) =>
      connection.onStream((stream) => {
        stream.open({ data: () => {}, end: () => stream.end(), aborted: () => {} });
        for (const line of lines) stream.write(Buffer.from(`${JSON.stringify(line)}\n`));
      }),
  });
  const [address = ''] = leader.listening;
  const joined = await node.ask('grove', 'join', address, fingerprint, fingerprint);
  expect(joined).toEqual({ grove_id: groveId, seq: 3, leader_fp: fingerprint });
  await expect
    .poll(async () => {
      const peers = (await node.ask('grove', 'peers')) as { label: string; addresses: string[] }[];
      return peers.find(({ label }) => label === 'third')?.addresses;
    })
    .toEqual(['127.0.0.1:9']);
});
