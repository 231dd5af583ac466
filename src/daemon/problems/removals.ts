/** What a leader has to know about keys that could lead in its place, for `grove status` and the page. */
import type { Advice, Problem } from '../../operator/index.ts';
import { problemOf, shortFingerprint } from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';
import { StoreError } from '../../store/index.ts';
import type { ControlSources } from '../control/control-sources.ts';
import { leadingKeys, wasHeard } from '../control/next-leaders.ts';

export function removalProblems(parts: ControlSources): readonly Problem[] {
  const { standing, revoked, revocationVoices } = parts.system.supervisor.getSnapshot().context;
  if (standing?.role !== 'leader' || revoked) return [];
  const replaced = problemOf('suspected-revoked', { leads: true });
  try {
    return [...(revocationVoices.length > 0 ? [replaced] : []), ...removedKeys(parts)];
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return [problemOf('store-unreadable', { part: 'the keys of former leaders', error: error.message })];
  }
}

// g[impl removal.key-problem]
function removedKeys(parts: ControlSources): readonly Problem[] {
  const hasRecoveryKey = parts.system.standing?.succession?.recoveryKey != null;
  return leadingKeys(parts)
    .filter(({ is_member, is_destroyed }) => !is_member && !is_destroyed)
    .map(({ fingerprint, label, why }) => {
      const short = shortFingerprint(fingerprint);
      return problemOf(
        'removed-key-can-lead',
        { name: label ?? short, short, hasLed: why === 'former-leader' },
        hasRecoveryKey,
      );
    });
}

// g[impl terms.heard]
/** A standby that never had a link does not hold its grant, so the grove is as unprotected as without one. */
export function unheardStandbys(
  parts: ControlSources,
  { standby = [], members }: Payload,
): readonly Advice[] {
  const named = standby.filter(({ rank }) => rank > 0).map(({ leader_fp }) => leader_fp);
  if (named.length === 0 || named.some((fingerprint) => wasHeard(parts, fingerprint))) return [];
  const labels = members.filter(({ fp }) => named.includes(fp)).map(({ label }) => label);
  return [problemOf('no-standby', { unheard: labels })];
}
