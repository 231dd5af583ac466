/** Names members whose program speaks protocol version 1, before a change that they would refuse. */
import { termsVersion } from '../protocol/index.ts';
import { type Refused, refuse } from './errors.ts';
import type { MethodCall } from './method.ts';

// i[impl grove.outdated-members]
/** A refusal that names them, or null. `ability` completes "cannot". */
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
  return refuse(
    'requirements_invalid',
    `${names.join(', ')} cannot ${ability}: upgrade the program there first, or use --force and leave them behind`,
    { outdated: outdated.map(({ fingerprint }) => fingerprint), needs_force: true },
  );
}
