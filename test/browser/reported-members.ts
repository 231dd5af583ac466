/**
 * A large grove without its machines: a real leader whose members exist as keys. One of them is linked over the real transport, and
 * hands on a signed report of each for every version, as a hub does.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { startNode } from '../../src/daemon/index.ts';
import { packageVersion } from '../../src/operator/index.ts';
import { formatTimestamp, signReport } from '../../src/protocol/index.ts';
import { createEphemeralIdentity } from '../../src/transport/index.ts';
import { hostileEndpoint, openLink, signerOf } from '../processes/hostile-peer.ts';
import { connectLocally, type Daemon, type Place } from '../processes/support.ts';
import { startInspected } from './nodes.ts';

const actor = { kind: 'program', id: 'test', display: 'test' } as const;
const details = {
  program: packageVersion(),
  boot: '77',
  conflicts: [],
  troubles: [],
  follows: [],
  takesSeconds: 0,
};

/** So many fit into a line of 4 KiB. */
const reportsPerLine = 5;

export interface LargeGrove {
  readonly leader: Daemon;
  close(): Promise<void>;
}

/** The leader is called office, and the `count` others site-1, site-2 and so on. */
export async function growLargeGrove(place: Place, count: number): Promise<LargeGrove> {
  const hub = createEphemeralIdentity();
  const identities = [hub, ...Array.from({ length: count - 1 }, () => createEphemeralIdentity())];
  const founder = await startNode({ dataDir: place.directory('office'), listen: ['127.0.0.1:0'] });
  await founder.control.execute({ type: 'init', label: 'office' }, actor);
  const newcomers = identities.map(({ fingerprint: fp }, index) => ({
    fp,
    wanted: `site-${index + 1}`,
    isNumbered: false,
  }));
  const enrolled = await founder.control.execute(
    { type: 'change', change: { kind: 'enrol', newcomers } },
    actor,
  );
  await founder.close();
  if (!enrolled.ok) throw new Error(enrolled.reason.message);

  const leader = await startInspected(place, 'office');
  const endpoint = await hostileEndpoint(hub);
  const link = await openLink(endpoint, { address: leader.listening[0], fingerprint: leader.fingerprint });
  const client = await connectLocally(leader.dataDir);
  let reported = 0;
  async function reportAll(): Promise<void> {
    const answer = await client.request('/grove/status', {});
    if (!answer.ok) throw new Error(answer.reason.message);
    const {
      grove_id,
      current_seq: seq,
      payload_hash: hash,
    } = answer.value as { grove_id: string; current_seq: number; payload_hash: string };
    if (seq === reported) return;
    reported = seq;
    const own = {
      our_seq: seq,
      our_payload_hash: hash,
      our_role: 'follower',
      our_fingerprint: hub.fingerprint,
    };
    link.send(
      JSON.stringify({
        type: 'hello',
        grove_id,
        ...own,
        protocol_version: 2,
        nonce: 77,
        reports: true,
      }),
    );
    const facts = { seq, hash, lost: [], problems: [], apps: { followed: 0, waiting: 0, failing: 0 } };
    const about = { groveId: grove_id, at: formatTimestamp(Date.now()), count: Date.now() };
    for (let first = 0; first < count; first += reportsPerLine) {
      const entries = identities
        .slice(first, first + reportsPerLine)
        .map((one) => signReport(facts, about, signerOf(one), details));
      link.send(JSON.stringify({ type: 'reports', rank: 1, entries }));
      // Lines leave only between turns. On a busy machine, signing all reports in one turn outlasts the leader's wait for the hello.
      await nextTurn();
    }
  }
  let reporting = reportAll();
  await reporting;
  await client.subscribe(null, ({ type }) => {
    if (type === 'grove.payload-applied') reporting = reporting.then(reportAll);
  });
  return {
    leader,
    close: async () => {
      await reporting;
      await client.dispose();
      await endpoint.close();
    },
  };
}
