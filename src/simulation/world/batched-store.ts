/**
 * Runs the frequent writes of one database in batches. A thousand databases that take turns push each other
 * out of the processor's caches, and each write then costs several times as much as in a row of writes to one
 * database.
 *
 * A batch is written before the next call that could see its rows, and that call throws the batch's errors.
 */

import type { DeployNodeStore } from '../../deploy/store/index.ts';
import type { PayloadCommit, PeerRow, ReportRow, StoredEvent } from '../../node/ports/index.ts';

const waitingWritesMax = 256;

export function withBatchedWrites(store: DeployNodeStore): DeployNodeStore {
  const commits: PayloadCommit[] = [];
  const events: StoredEvent[] = [];
  const peers: PeerRow[] = [];
  /** By author. The store keeps the report with the highest count. */
  const reports = new Map<string, ReportRow>();
  let writes = 0;
  /**
   * A node asks for its apps and parked payloads at each report. No waiting write creates an app or parks a
   * payload.
   */
  let hasNoApps = false;
  let hasNothingParked = false;

  function writeCommits(): void {
    for (const commit of commits.splice(0)) store.commitPayload(commit);
  }

  function catchUp(): void {
    hasNoApps = false;
    hasNothingParked = false;
    if (writes === 0) return;
    writes = 0;
    writeCommits();
    if (events.length > 0) store.appendEvents(events.splice(0));
    if (peers.length > 0) store.savePeers(peers.splice(0));
    const newest = [...reports.values()];
    reports.clear();
    if (newest.length > 0) store.keepReports(newest);
  }

  function batched<Given>(keep: (given: Given) => void): (given: Given) => void {
    return (given) => {
      keep(given);
      writes += 1;
      if (writes >= waitingWritesMax) catchUp();
    };
  }

  const current = afterCalling(catchUp, store);
  return {
    ...current,
    membership: () => {
      writeCommits();
      return store.membership();
    },
    commitPayload: batched((commit) => {
      // The removal of a member deletes the reports that were written before.
      if (commit.removedFingerprints.length > 0) catchUp();
      commits.push(commit);
    }),
    appendEvents: batched((more) => events.push(...more)),
    // Nodes save these rows without labels, so their order among the commits does not matter.
    savePeers: batched((more) => peers.push(...more)),
    keepReports: batched((more) => {
      for (const row of more)
        if (row.report.count > (reports.get(row.fingerprint)?.report.count ?? -1))
          reports.set(row.fingerprint, row);
    }),
    // Read after every payload. Few commits add a row.
    replacedPayloads: () => {
      if (commits.some(({ replaced }) => replaced !== undefined)) catchUp();
      return store.replacedPayloads();
    },
    parked: () => {
      hasNothingParked ||= store.parked().length === 0;
      return hasNothingParked ? [] : current.parked();
    },
    apps: {
      ...afterCalling(catchUp, store.apps),
      appsCount: () => {
        const count = hasNoApps ? 0 : store.apps.appsCount();
        hasNoApps = count === 0;
        return count;
      },
    },
  };
}

/** A copy of the object whose functions call `first` before their own work. */
function afterCalling<Methods extends object>(first: () => void, methods: Methods): Methods {
  const entries = Object.entries(methods).map(([name, method]: [string, unknown]) => {
    if (typeof method !== 'function') return [name, method];
    const call = (...given: unknown[]): unknown => {
      first();
      return method(...given);
    };
    return [name, call];
  });
  return Object.fromEntries(entries) as Methods;
}
