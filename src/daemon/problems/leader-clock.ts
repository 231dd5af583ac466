/** Compares this node's clock with the leader's. Each report and each payload of the leader has the time of its clock. */
import { parseTimestamp } from '../../protocol/index.ts';
import type { ControlSources } from '../control/control-sources.ts';
import { connectedPeers, knownReports } from '../control/grove-view.ts';
import { futurePayload } from './future-payload.ts';

/** The leader reports every five minutes, so its newest report is at most this old when a new link brings it. */
const reportAgeMsMax = 6 * 60_000;

// i[impl server.status]
/**
 * Whole seconds, negative when the leader's clock is behind; 0 when the difference is below the precision of this
 * measurement. Null on the leader, outside a grove, and while nothing can be said.
 */
export function leaderClockAhead({ system, store }: Pick<ControlSources, 'system' | 'store'>): number | null {
  const { standing } = system.supervisor.getSnapshot().context;
  if (standing === null || standing.role === 'leader') return null;
  const { leaderFingerprint: leader } = standing;
  const known = knownReports({ system }).known.get(leader);
  const waiting = futurePayload({ store });
  // A clock that was set since the leader's last report shows first in the payload that waits.
  if (waiting !== null && waiting.seq > (known?.report.seq ?? 0)) {
    const createdMs = parseTimestamp(String(waiting.signed.payload['created_at']));
    const parkedMs = parseTimestamp(waiting.parkedAt);
    if (createdMs !== null && parkedMs !== null) return Math.round((createdMs - parkedMs) / 1_000);
  }
  const saidMs = parseTimestamp(known?.report.at ?? '');
  if (known === undefined || saidMs === null) return null;
  const heardMs = known.heardMs + system.reporter.wallOffsetMs;
  const aheadMs = saidMs - heardMs;
  if (aheadMs > 0) return Math.round(aheadMs / 1_000);
  // An old report may have waited at another member, so only the leader's own link shows that its clock is behind.
  const link = connectedPeers({ system }).get(leader);
  const linkedMs = parseTimestamp(link?.greetedAt ?? '');
  if (linkedMs === null || heardMs < linkedMs) return null;
  return aheadMs < -reportAgeMsMax ? Math.round((aheadMs + reportAgeMsMax) / 1_000) : 0;
}
