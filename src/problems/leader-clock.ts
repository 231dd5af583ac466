/** Compares this node's clock with the leader's. Each report and each payload of the leader has the time of its clock. */

import { connectedPeers, futurePayload, knownReports } from '../operator/index.ts';
import { futureToleranceMs, parseTimestamp } from '../protocol/index.ts';
import type { ControlSources } from './control-sources.ts';

/** The leader reports every five minutes, so its newest report is at most this old when a new link brings it. */
const reportAgeMsMax = 6 * 60_000;

// i[impl server.status]
/**
 * Whole seconds, negative when the leader's clock is behind; 0 when the difference is below the precision of this
 * measurement. Null on the leader, outside a grove, and while nothing can be said.
 */
export function leaderClockAhead(parts: Pick<ControlSources, 'system' | 'store' | 'clock'>): number | null {
  const { system, store, clock } = parts;
  const { membership } = system.supervisor.getSnapshot().context;
  if (membership === null || membership.role === 'leader') return null;
  const { leaderFingerprint: leader } = membership;
  const known = knownReports({ system }).known.get(leader);
  const { startedMs, wallOffsetMs } = system.reporter;
  const nowMs = clock.now();
  // A clock that was set since the leader's last report shows first in a payload: one that waits, or the one in force.
  const waiting = futurePayload({ store });
  const newest =
    waiting === null
      ? { seq: membership.version.seq, at: membership.createdAt }
      : { seq: waiting.seq, at: String(waiting.signed.payload.created_at) };
  const payloadAheadMs = (parseTimestamp(newest.at) ?? 0) - nowMs;
  if (newest.seq > (known?.report.seq ?? 0) && payloadAheadMs > futureToleranceMs)
    return Math.round(payloadAheadMs / 1_000);
  const saidMs = parseTimestamp(known?.report.at ?? '');
  if (known === undefined || saidMs === null) return null;
  // A report from before the start was heard by a clock that may have been set since.
  if (known.heardMs < startedMs) return saidMs > nowMs ? Math.round((saidMs - nowMs) / 1_000) : null;
  const heardMs = known.heardMs + wallOffsetMs;
  const aheadMs = saidMs - heardMs;
  if (aheadMs > 0) return Math.round(aheadMs / 1_000);
  // An old report may have waited at another member, so only the leader's own link shows that its clock is behind.
  const link = connectedPeers({ system }).get(leader);
  const linkedMs = parseTimestamp(link?.greetedAt ?? '');
  if (linkedMs === null || heardMs < linkedMs) return null;
  return aheadMs < -reportAgeMsMax ? Math.round((aheadMs + reportAgeMsMax) / 1_000) : 0;
}
