/**
 * The reference fleet without its machines: a real leader whose members exist as keys. One of them is linked
 * over the real transport, and hands on a signed report of each for every version, as a hub does.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { startNode } from '../../src/daemon/index.ts';
import { followedBy } from '../../src/deploy/apps/index.ts';
import type { GroveCommand } from '../../src/node/operator/index.ts';
import { packageVersion } from '../../src/node/operator/index.ts';
import {
  appOfParam,
  entryParams,
  fingerprintOfKey,
  formatTimestamp,
  LinkChunks,
  nameDigests,
  type PayloadSigner,
  signReport,
} from '../../src/node/protocol/index.ts';
import type { Report } from '../../src/node/protocol/types.ts';
import { openStore } from '../../src/node/store/index.ts';
import { createEphemeralIdentity } from '../../src/node/transport/index.ts';
import { sharedSettings, siteSettings } from '../../src/simulation/reference-fleet.ts';
import { hostileEndpoint, openLink, signerOf } from '../processes/hostile-peer.ts';
import { connectLocally, type Daemon, type Place } from '../processes/support.ts';
import { unreviewed } from '../support/unreviewed.ts';
import { startInspected } from './nodes.ts';

const actor = { kind: 'program', id: 'test', display: 'test' } as const;
const shared = sharedSettings(signerOf(createEphemeralIdentity()));
const recipes = shared.change.set ?? [];

type Status = { readonly grove_id: string; readonly current_seq: number; readonly payload_hash: string };

/** So many fit into a line of 4 KiB. */
const reportsPerLine = 4;

export interface LargeGrove {
  readonly leader: Daemon;
  close(): Promise<void>;
}

/** The leader is called office, and the `count` others site-1, site-2 and so on. */
export async function growLargeGrove(place: Place, count: number): Promise<LargeGrove> {
  const hub = createEphemeralIdentity();
  const sites = [hub, ...Array.from({ length: count - 1 }, () => createEphemeralIdentity())].map(signerOf);
  await foundFleet(place.directory('office'), sites);

  const leader = await startInspected(place, 'office');
  const endpoint = await hostileEndpoint(hub);
  const link = await openLink(endpoint, { address: leader.listening[0], fingerprint: leader.fingerprint });
  const client = await connectLocally(leader.dataDir);
  const chunks = new LinkChunks();
  let reported = 0;
  let newest = 1;
  async function reportAll(): Promise<void> {
    if (reported >= newest) return;
    const answer = await client.request('/grove/status', {});
    if (!answer.ok) throw new Error(answer.reason.message);
    const status = answer.value as Status;
    const { grove_id, current_seq: seq, payload_hash: hash } = status;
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
        large: true,
      }),
    );
    const reportOf = reportsAt(status);
    // A hub forwards only the newest report of a site, so a newer version ends this round.
    for (let first = 0; first < count && seq >= newest; first += reportsPerLine) {
      const message = {
        type: 'reports',
        rank: 1,
        entries: sites.slice(first, first + reportsPerLine).map(reportOf),
      } as const;
      for (const line of chunks.linesBefore(message)) link.send(Buffer.from(line).toString());
      link.send(JSON.stringify(message));
      // Lines leave only between turns. On a busy machine, signing all reports in one turn outlasts the
      // leader's wait for the hello.
      await nextTurn();
    }
  }
  let reporting = reportAll();
  await reporting;
  await client.subscribe(null, ({ type, seq }) => {
    if (type !== 'grove.payload-applied') return;
    newest = Number(seq);
    reporting = reporting.then(reportAll);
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

/** The recipes are for the group `sites`, so that no real node of a test is asked to run them. */
async function foundFleet(dataDir: string, sites: readonly PayloadSigner[]): Promise<void> {
  const add = sites.map(({ publicKey }) => fingerprintOfKey(publicKey));
  const newcomers = add.map((fp, index) => ({ fp, wanted: `site-${index + 1}`, isNumbered: false }));
  const status = await execute(dataDir, [
    { type: 'init', label: 'office' },
    { type: 'change', change: { kind: 'capacity', bytes: 4 * 1_048_576 } },
    { type: 'change', change: { kind: 'enrol', newcomers } },
  ]);
  // The leader seals secrets for the keys in its members' reports.
  const store = openStore({ directory: dataDir });
  store.keepReports(
    sites.map(reportsAt(status)).map((report) => ({
      fingerprint: fingerprintOfKey(report.key),
      report,
      heardAt: report.at,
      since: report.at,
    })),
  );
  store.close();
  const set = recipes.map((recipe) => ({ ...recipe, on: 'sites' }));
  const change = { ...shared.change, set, groups: [{ name: 'sites', add, remove: [] }] };
  const own = siteSettings(add, 1);
  await execute(dataDir, [
    { type: 'change', accept: ['holding'], ...shared, change: unreviewed(change) },
    { type: 'change', accept: ['holding'], ...own, change: unreviewed(own.change) },
  ]);
}

async function execute(dataDir: string, commands: readonly GroveCommand[]): Promise<Status> {
  const node = await startNode({ dataDir, listen: ['127.0.0.1:0'] });
  try {
    for (const command of commands) {
      const outcome = await node.served.execute(command, actor);
      if (!outcome.ok) throw new Error(outcome.reason.message);
    }
    return node.control.status() as Status;
  } finally {
    await node.close();
  }
}

/** Signs the report of a site on which every recipe is healthy with this version. */
function reportsAt({
  grove_id: groveId,
  current_seq: seq,
  payload_hash: hash,
}: Status): (site: PayloadSigner) => Report {
  const apps = recipes.map(({ name, value }) => ({
    ...({ app: appOfParam(name) ?? name, state: 'running', health: 'healthy', seq } as const),
    ...entryParams(nameDigests(followedBy(value))),
  }));
  const details = {
    ...{ program: packageVersion(), boot: '77', hasSigners: true, isBrief: true },
    ...{ conflicts: [], troubles: [], takesSeconds: 0 },
    follows: recipes.flatMap(({ name, value }) => [name, ...followedBy(value)]),
    listed: { apps, cutCount: 0, hostname: null, seq },
  };
  const facts = {
    seq,
    hash,
    lost: [],
    problems: [],
    apps: { followed: apps.length, waiting: 0, failing: 0 },
  };
  const about = { groveId, at: formatTimestamp(Date.now()), count: Date.now() };
  return (site) => signReport(facts, about, site, details);
}
