/** Finds linked members that receive no newer payloads, and reports them as problems. */
import type { Problem } from '../../operator/index.ts';
import { linkOf, parseTimestamp, problemOf, shortFingerprint } from '../../protocol/index.ts';
import type { ControlSources } from '../control/control-sources.ts';
import { connectedPeers, currentPayload, knownLinks } from '../control/grove-view.ts';
import { receivedMsOf } from '../control/history-cache.ts';

/** A payload takes seconds over the slowest links, and a peer says what it holds soon after. */
const behindMsMin = 30_000;
/** A newly linked peer gets this much time to receive the payload. */
const linkedMsMin = 10_000;
/** More say no more. */
const peersShownMax = 10;

// i[impl daemon.peer-behind]
export function peersBehind(parts: ControlSources): readonly Problem[] {
  const { system, clock } = parts;
  const { standing } = system.supervisor.getSnapshot().context;
  if (standing === null) return [];
  const now = clock.now();
  const spread = knownLinks(parts);
  const labels = new Map(currentPayload(parts)?.members.map(({ fp, label }) => [fp, label]));
  return [...connectedPeers(parts).values()]
    .flatMap(({ fingerprint, linkId, greetedAt }): Problem[] => {
      const { seq } = standing.version;
      const theirs = linkOf(spread, linkId)?.theirs.seq ?? 0;
      const linkedMs = now - (parseTimestamp(greetedAt ?? '') ?? now);
      if (theirs >= seq || linkedMs < linkedMsMin || now - lackingSince(parts, theirs) < behindMsMin)
        return [];
      const name = labels.get(fingerprint) ?? shortFingerprint(fingerprint);
      return [problemOf('peer-behind', { name, fingerprint, theirs }, seq)];
    })
    .slice(0, peersShownMax);
}

/** When this node received the first version that the peer lacks, if that is still stored. */
function lackingSince({ store, system }: ControlSources, theirs: number): number {
  const current = system.supervisor.getSnapshot().context.standing?.version.seq ?? 0;
  return receivedMsOf(store, theirs + 1) ?? receivedMsOf(store, current) ?? 0;
}
