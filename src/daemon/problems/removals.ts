/** What a leader has to know about keys that could lead in its place, for `grove status` and the page. */
import type { Advice, Problem } from '../../operator/index.ts';
import { shortFingerprint } from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';
import { StoreError } from '../../store/index.ts';
import type { ControlSources } from '../control/control-sources.ts';
import { leadingKeys, wasHeard } from '../control/next-leaders.ts';

export function removalProblems(parts: ControlSources): readonly Problem[] {
  const { standing, revoked, revocationVoices } = parts.system.supervisor.getSnapshot().context;
  if (standing?.role !== 'leader' || revoked) return [];
  const replaced: Problem = {
    code: 'suspected-revoked',
    message:
      'this node takes itself for the leader, but a member says that another leader revoked it: what it publishes may reach nobody. Look at `grove status` on a member',
  };
  try {
    return [...(revocationVoices.length > 0 ? [replaced] : []), ...removedKeys(parts)];
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return [
      { code: 'store-unreadable', message: `the keys of former leaders could not be read: ${error.message}` },
    ];
  }
}

// g[impl removal.key-problem]
function removedKeys(parts: ControlSources): readonly Problem[] {
  const hasRecoveryKey = parts.system.standing?.succession?.recoveryKey != null;
  const first = hasRecoveryKey ? '' : '`grove recovery-key create FILE` and then ';
  return leadingKeys(parts)
    .filter(({ is_member, is_destroyed }) => !is_member && !is_destroyed)
    .map(({ fingerprint, label, why }) => {
      const short = shortFingerprint(fingerprint);
      const right = why === 'former-leader' ? 'as a former leader' : 'with the grant of an earlier leader';
      return {
        code: 'removed-key-can-lead',
        message: `${label ?? short} was revoked, but its key can still take the grove ${right}. Only a recovery ends that: run ${first}\`grove take-over --recovery-key FILE\` here. If the machine is destroyed, run \`grove revoke ${short} --destroyed\``,
      };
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
  const message = `if this machine is lost, nobody can publish: no standby (${labels.join(', ')}) has ever had a link. Let one join, or run \`seedling-ctl grove standby add MEMBER\` for a member that runs`;
  return [{ code: 'no-standby', message }];
}
