/** Finds the apps that do not run with the present value of a secret, by their members' last reports. */
import { blamesAny, mayFollow, troublesOf } from '../../deploy/rules.ts';
import {
  isSealed,
  type KnownReport,
  type ListedApp,
  listedAppsOf,
  meaningOf,
  valuesOf,
} from '../../protocol/index.ts';
import type { Payload, SealedValue } from '../../protocol/types.ts';

export type ReportOf = (fingerprint: string) => KnownReport | undefined;

export interface AwaitedSecret {
  readonly fingerprint: string;
  readonly label: string;
  readonly app: string;
  readonly name: string;
  /** A version with the value that the app runs with instead; null when the app has never worked. */
  readonly runsSeq: number | null;
}

export function awaitedSecrets(payload: Payload, reportOf: ReportOf): readonly AwaitedSecret[] {
  return payload.members.flatMap(({ fp: fingerprint, label }) => {
    const known = reportOf(fingerprint);
    const apps = (known && listedAppsOf(known.report)?.apps) ?? [];
    const behind = apps.filter(({ state, seq }) => state !== 'running' || (seq ?? Infinity) < payload.seq);
    if (known === undefined || behind.length === 0) return [];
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

/** An app's listed version also counts a value on probation, and a later value that the app took after it had undone the secret. */
function versionInForce({ report, passedSeq = 0 }: KnownReport, listed: ListedApp, secret: SealedValue) {
  if (listed.seq === null) return null;
  const troubles = troublesOf(report, listed.app);
  if (troubles.some(({ code }) => code === 'on-probation')) return Math.min(listed.seq, passedSeq);
  const isUndone = troubles.some((one) => blamesAny(one, [secret.name]) && !meaningOf(one).isAfterChange);
  return isUndone ? Math.min(listed.seq, secret.seq - 1) : listed.seq;
}
