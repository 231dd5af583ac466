/** Finds the apps that do not run with the present value of a secret, by their members' last reports. */
import {
  type AwaitedSecret,
  isSealed,
  type KnownReport,
  type ListedApp,
  listedAppsOf,
  meaningOf,
  memoized,
  secretsByKey,
  valuesOf,
} from '../../../node/protocol/index.ts';
import type { Payload, SealedValue } from '../../../node/protocol/types.ts';
import { mayFollow } from '../../apps/rules/windows/window-waits.ts';
import { blamesAny, troublesOf } from './app-troubles.ts';

export function awaitedSecrets(
  payload: Payload,
  reportOf: (fingerprint: string) => KnownReport | undefined,
): readonly AwaitedSecret[] {
  const newestSeq = newestSecretSeq(payload);
  if (newestSeq === 0) return [];
  return payload.members.flatMap(({ fp: fingerprint, label }) => {
    const known = reportOf(fingerprint);
    if (known === undefined) return [];
    const { report } = known;
    // Reading the lists of thousands of members would slow down every `status`.
    if (report.seq >= newestSeq && report.apps.failing + report.apps.waiting === 0) return [];
    const apps = listedAppsOf(report)?.apps ?? [];
    const behind = apps.filter(({ state, seq }) => state !== 'running' || (seq ?? Infinity) < newestSeq);
    if (behind.length === 0) return [];
    const secrets = valuesOf(payload, fingerprint).flatMap((value) => (isSealed(value) ? value : []));
    return behind.flatMap((listed) =>
      secrets.flatMap((secret) => {
        if (!mayFollow(listed, secret.name)) return [];
        const runsSeq = versionInForce(known, listed, secret);
        return (runsSeq ?? 0) < secret.seq
          ? { fingerprint, label, app: listed.app, name: secret.name, runsSeq }
          : [];
      }),
    );
  });
}

const newestSecretSeq = memoized((payload: Payload) =>
  [...secretsByKey(payload).values()].flat().reduce((newest, { seq }) => Math.max(newest, seq), 0),
);

/**
 * An app's listed version also counts a value on probation, and a later value that the app took after it had
 * undone the secret.
 */
function versionInForce({ report, passedSeq = 0 }: KnownReport, listed: ListedApp, secret: SealedValue) {
  if (listed.seq === null) return null;
  const troubles = troublesOf(report, listed.app);
  if (troubles.some(({ code }) => code === 'on-probation')) return Math.min(listed.seq, passedSeq);
  const isUndone = troubles.some((one) => blamesAny(one, [secret.name]) && !meaningOf(one).isAfterChange);
  return isUndone ? Math.min(listed.seq, secret.seq - 1) : listed.seq;
}
