/**
 * Lists a difference between the clocks of the leader and a member as a problem, on both. Either clock may be wrong.
 * A report may have waited on its way, so an old date alone proves nothing.
 */

import {
  connectedPeers,
  currentPayload,
  futurePayload,
  knownReports,
  type Problem,
} from '../operator/index.ts';
import {
  futureToleranceMs,
  parseTimestamp,
  problemOf,
  relayTimes,
  shortFingerprint,
} from '../protocol/index.ts';
import { spanText } from '../text/index.ts';
import type { ControlSources } from './control-sources.ts';
import { leaderClockAhead } from './leader-clock.ts';

const membersShownMax = 10;
/** A running member reports once in each pulse. An older report says nothing about the member's clock. */
const reportAgeMsMax = relayTimes.pulse + futureToleranceMs;

// g[impl payload.clock-difference]
export function clockProblems(parts: ControlSources): readonly Problem[] {
  const { membership } = parts.system.supervisor.getSnapshot().context;
  if (membership === null) return [];
  if (membership.role === 'leader') return ofMembers(parts);
  const differences = ofLeader(parts);
  return differences === null ? [] : [problemOf('created-in-future', { differences })];
}

function ofLeader(parts: ControlSources): string | null {
  const aheadMs = (leaderClockAhead(parts) ?? 0) * 1_000;
  // A payload that waits is listed already.
  if (Math.abs(aheadMs) <= futureToleranceMs || futurePayload(parts) !== null) return null;
  return `the leader's clock is ${differenceText(aheadMs)} this node's`;
}

function ofMembers(parts: ControlSources): readonly Problem[] {
  const payload = currentPayload(parts);
  if (payload === null) return [];
  const { startedMs, wallOffsetMs } = parts.system.reporter;
  const freshFromMs = Math.max(startedMs, parts.clock.monotonicMs() - reportAgeMsMax);
  const createdMs = parseTimestamp(payload.created_at) ?? 0;
  const { known } = knownReports(parts);
  const links = connectedPeers(parts);
  const differing = payload.members.flatMap(({ fp, label }) => {
    const heard = known.get(fp);
    if (heard === undefined || fp === parts.ownFingerprint || heard.heardMs < freshFromMs) return [];
    const cameMs = heard.heardMs + wallOffsetMs;
    const saidMs = Date.parse(heard.report.at);
    // A report cannot be older than the version that it names, nor than the pulse of a linked member.
    const earliestMs = Math.max(
      heard.report.seq === payload.seq ? Math.min(createdMs, cameMs) : Number.NEGATIVE_INFINITY,
      links.has(fp) ? cameMs - relayTimes.pulse : Number.NEGATIVE_INFINITY,
    );
    const differs = saidMs > cameMs + futureToleranceMs || saidMs < earliestMs - futureToleranceMs;
    return differs ? [{ fp, name: label || shortFingerprint(fp), aheadMs: saidMs - cameMs }] : [];
  });
  if (differing.length === 0) return [];
  const shown = differing
    .slice(0, membersShownMax)
    .map(({ name, aheadMs }) => `the clock of ${name} is ${differenceText(aheadMs)} this node's`);
  const more = differing.length > shown.length ? `; ${differing.length - shown.length} more differ` : '';
  const problem = problemOf('created-in-future', { differences: `${shown.join('; ')}${more}` });
  return [{ ...problem, fingerprints: differing.map(({ fp }) => fp) }];
}

function differenceText(aheadMs: number): string {
  return `${spanText(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'}`;
}
