/** Lets a new secret wait a moment for the roll call after a takeover or a restore, so that a script need not repeat its command. */
import { unheardMembers } from '../../../actors/index.ts';
import type { ControlSources } from './control-sources.ts';
import { connectedPeers, currentPayload, knownReports } from './grove-view.ts';

const waitMsMax = 20_000;
/** A member that has neither a link nor a report after this time is probably off. */
const silenceMsMax = 5_000;
const lookEveryMs = 100;

// g[impl secret.roll-call]
/** Only waits. The publisher decides, and refuses with the names of the members that are still unheard. */
export async function awaitMembers(parts: ControlSources): Promise<void> {
  const { store, clock, ownFingerprint } = parts;
  for (let waitedMs = 0; waitedMs < waitMsMax; waitedMs += lookEveryMs) {
    if (parts.system.supervisor.getSnapshot().status !== 'active') return;
    const [{ rollCall }, payload] = [store.notes(), currentPayload(parts)];
    if (rollCall == null || payload?.leader_fp !== ownFingerprint) return;
    const [{ known }, links] = [knownReports(parts), connectedPeers(parts)];
    const sources = { store, reportOf: (fp: string) => known.get(fp), nowMs: clock.monotonicMs() };
    const { silent, answering } = unheardMembers(rollCall, payload, sources);
    if (answering.length === 0 && !silent.some(({ fp }) => waitedMs < silenceMsMax || links.has(fp))) return;
    await new Promise<void>((resolve) => clock.setTimeout(() => resolve(), lookEveryMs));
  }
}
