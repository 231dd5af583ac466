/** Checks the signed definitions of a request, for clients that cannot run `ssh-keygen` themselves, such as the page. */
import { checkAppValue } from '../../apps/index.ts';
import { allValues, plainValue } from '../../protocol/index.ts';
import type { Payload, SettingsEdit } from '../../protocol/types.ts';
import { type Refused, refuse } from '../errors.ts';

// i[impl signing.publish]
/** This only spares the operator a failed rollout. Members verify for themselves, so a leader without `ssh-keygen` publishes. */
export async function refuseBadApps(held: Payload, { set = [] }: SettingsEdit): Promise<Refused | null> {
  const known = new Set(
    allValues(held).flatMap(({ name, kind, value }) => (kind === 'app' ? `${name} ${value}` : [])),
  );
  for (const { name, kind, value: given } of set) {
    const value = plainValue(kind, given);
    if (kind !== 'app' || value === '' || known.has(`${name} ${value}`)) continue;
    known.add(`${name} ${value}`);
    const checked = await checkAppValue(name, value, {});
    if (!checked.ok && checked.reason.code !== 'cannot-verify') {
      const message = `the value of ${name} ${checked.reason.message}. An app is the .signed file that \`apps sign\` writes`;
      return refuse('requirements_invalid', message, { name, kind });
    }
  }
  return null;
}
