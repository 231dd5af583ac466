/** Names members whose program speaks protocol version 1, before a change that they would refuse. */
import { guarded, termsVersion } from '../protocol/index.ts';
import type { Refused } from './errors.ts';
import type { MethodCall } from './method.ts';

// i[impl grove.outdated-members]
/** A refusal that names them, or null. `ability` completes "cannot". `isForced` is for callers of version 0.2.0: others pass false, and let `standing` decide. */
export function outdatedMembers(
  { control }: Pick<MethodCall, 'control'>,
  isForced: boolean,
  ability: string,
): Refused | null {
  const peers = control.peers();
  if (isForced || !peers.ok) return null;
  const outdated = peers.value.filter(
    ({ protocol_version: version }) => typeof version === 'number' && version < termsVersion,
  );
  if (outdated.length === 0) return null;
  const names = outdated.map(({ label, fingerprint }) => label ?? fingerprint.slice(0, 8));
  return guarded(
    'left-behind',
    { labels: names.join(', '), ability },
    { outdated: outdated.map(({ fingerprint }) => fingerprint) },
  );
}

export function leftByNewLeader(call: Pick<MethodCall, 'control'>): Refused | null {
  return outdatedMembers(call, false, 'accept another leader');
}
