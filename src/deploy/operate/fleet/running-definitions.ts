/**
 * Finds the signed definition that an app runs, and names it. A report has only the start of a digest, and
 * none for the assigned definition.
 */

import type { Turns } from '../../../node/operator/turns.ts';
import { definitionIn, groupedBy, paramOfApp, shortDigest, valueAt } from '../../../node/protocol/index.ts';
import type { Payload } from '../../../node/protocol/types.ts';
import type { DeployView } from '../../method.ts';
import { reportedDefinitions } from '../../releases/actors/reported-definitions.ts';
import { definitionOutcome, troublesOf } from '../../rules.ts';
import type { RunningRelease, SignedDefinition } from '../contract/fleet-results.ts';
import type { CountedApp } from './member-apps.ts';
import { releaseIndex } from './release-index.ts';

/** Equal definitions are one object, by which they are counted. */
export interface AppDefinitions {
  readonly assigned: SignedDefinition | undefined;
  readonly running: SignedDefinition | undefined;
  /** The app has refused the assigned definition, or has failed with it. */
  readonly hasFailed: boolean;
}

const labelsMax = 3;

export async function readDefinitions(
  parts: DeployView,
  current: Payload,
  apps: readonly CountedApp[],
  turns: Turns,
): Promise<(app: CountedApp) => AppDefinitions> {
  const definitionFor = reportedDefinitions(parts.store, current);
  const reportedBy = ({ app, fingerprint, definition, member: { evidence } }: CountedApp) =>
    evidence.heard && evidence.heard.report.seq < current.seq
      ? definitionFor(fingerprint, evidence.heard.report, app)
      : definition;
  // Reads the earlier versions now, in order and in turns, so that the returned function finds them cached.
  const seqOf = ({ member }: CountedApp) => member.evidence.heard?.report.seq ?? current.seq;
  const behind = apps.filter((one) => seqOf(one) < current.seq);
  for (const one of behind.sort((left, right) => seqOf(right) - seqOf(left))) {
    reportedBy(one);
    if (turns.isOver()) await turns.pause();
  }
  const isAnySigned = apps.some((one) => one.definition ?? one.listed?.digest ?? reportedBy(one));
  const published = isAnySigned ? await releaseIndex(parts) : undefined;
  const named = new Map<string, SignedDefinition>();
  const withName = (definition: SignedDefinition | undefined) => {
    if (definition === undefined) return undefined;
    const key = definition.digest + definition.signer;
    if (!named.has(key))
      named.set(key, { ...published?.get(shortDigest(definition.digest))?.definition, ...definition });
    return named.get(key);
  };
  return (one) => {
    const { app, member, state, definition, listed } = one;
    const report = member.evidence.heard?.report;
    const troubles = report === undefined ? [] : troublesOf(report, app);
    const reported = reportedBy(one);
    const { isInPlace, hasFailed } = definitionOutcome(app, listed, troubles, state === 'refused');
    const earlier =
      listed?.digest === undefined
        ? undefined
        : (published?.get(listed.digest)?.definition ?? { digest: listed.digest, signer: 'an unknown key' });
    return {
      assigned: withName(definition),
      running: withName(isInPlace ? reported : earlier),
      hasFailed: hasFailed && (listed === undefined || reported?.digest === definition?.digest),
    };
  };
}

/** Newest first. `running` has what each member of one app runs, in the order of the labels. */
export function runningReleases(
  current: Payload,
  running: readonly (readonly [CountedApp, SignedDefinition | undefined])[],
): readonly RunningRelease[] {
  const rows = running.flatMap(([{ app, member }, release]) => {
    if (release === undefined) return [];
    const own = valueAt(current, { name: paramOfApp(app), on: member.fp });
    const isOwn = own !== undefined && definitionIn(current, own.value)?.digest === release.digest;
    return [{ release, label: member.label, isOwn }];
  });
  return [...groupedBy(rows, ({ release, isOwn }) => `${release.digest} ${isOwn}`).values()]
    .map((alike) => ({
      ...alike[0].release,
      members_count: alike.length,
      members: alike.slice(0, labelsMax).map(({ label }) => label),
      ...(alike[0].isOwn && { is_own: true as const }),
    }))
    .sort((left, right) => (right.seq ?? 0) - (left.seq ?? 0));
}
