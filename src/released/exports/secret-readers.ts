/** Released exports of `src/operator/secret-readers.ts`, which Grove no longer uses. */

import { isSealed, secretsOf } from '../../protocol/index.ts';
import type { Change, Payload } from '../../protocol/types.ts';

/** @deprecated The leader refuses a secret that lacks its `--on`: see `refuseUnaskedReaders`. */
export function firstForAllNotes(before: Payload, change: Change, isDryRun: boolean): readonly string[] {
  const secrets = change.kind === 'settings' ? (change.secrets ?? []) : [];
  const isFirstForAll = (name: string) =>
    secrets.every((given) => given.name !== name || (given.on === undefined && given.for === undefined)) &&
    before.values?.some((value) => value.name === name && isSealed(value)) === true &&
    !secretsOf(before).some((secret) => secret.name === name);
  return secrets
    .filter(({ name }) => isFirstForAll(name))
    .map(({ name }) => {
      const remedy = isDryRun
        ? 'Name its readers with --on or --for, or confirm with --for-all.'
        : `Unless that is meant, run \`unset ${name}\` and set another value with --on or --for.`;
      return `${name} had values only for some members, but this value is for every member. ${remedy}`;
    });
}
