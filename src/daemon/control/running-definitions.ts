/** Finds the signed definition that an app runs, and names it. A report has only the start of a digest, and none for the assigned definition. */
import type { SignedDefinition } from '../../operator/fleet-control.ts';
import {
  blamesAny,
  isBeforeChange,
  meaningOf,
  paramOfApp,
  payloadView,
  readSignedApp,
  shortDigest,
  troublesOf,
} from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';
import type { ControlSources } from './control-sources.ts';
import { type CountedApp, definitionsOf } from './member-apps.ts';
import { readHistory } from './read-history.ts';
import type { Turns } from './turns.ts';

/** Equal definitions are one object, by which they are counted. */
export interface AppDefinitions {
  readonly assigned: SignedDefinition | undefined;
  readonly running: SignedDefinition | undefined;
  /** The app has refused the assigned definition, or has failed with it. */
  readonly hasFailed: boolean;
}

/** By a report about an earlier version: what that version assigned to its author. */
const assignedEarlier = new WeakMap<object, ReadonlyMap<string, SignedDefinition>>();

// i[impl fleet.definitions]
export async function readDefinitions(
  parts: ControlSources,
  current: Payload,
  apps: readonly CountedApp[],
  turns: Turns,
): Promise<(app: CountedApp) => AppDefinitions> {
  const signed = apps.filter(({ definition, listed }) => definition ?? listed?.digest);
  const published = signed.length === 0 ? undefined : await publishedDefinitions(parts, current);
  const named = new Map<string, SignedDefinition>();
  const withName = (definition: SignedDefinition | undefined) => {
    if (definition === undefined) return undefined;
    const key = definition.digest + definition.signer;
    if (!named.has(key)) named.set(key, { ...published?.get(shortDigest(definition.digest)), ...definition });
    return named.get(key);
  };
  await readEarlier(parts, current, signed, turns);
  return ({ app, member, state, definition, listed }) => {
    const report = member.evidence.heard?.report;
    const troubles = report === undefined ? [] : troublesOf(report, app);
    const reported =
      report && assignedEarlier.has(report) ? assignedEarlier.get(report)?.get(app) : definition;
    const isBlamed =
      state === 'refused' ||
      troubles.some((one) => one.code !== 'app-unhealthy' && blamesAny(one, [paramOfApp(app)]));
    const isHeldBack =
      isBlamed || troubles.some((one) => one.fetch || meaningOf(one).isIdle || one.code === 'param-missing');
    const hasRun = listed !== undefined && (listed.seq !== null || !isHeldBack);
    const earlier =
      listed?.digest === undefined
        ? undefined
        : (published?.get(listed.digest) ?? { digest: listed.digest, signer: 'an unknown key' });
    return {
      assigned: withName(definition),
      running: withName(earlier ?? (hasRun ? reported : undefined)),
      hasFailed:
        isBlamed &&
        (listed === undefined || reported?.digest === definition?.digest) &&
        !troubles.some(isBeforeChange),
    };
  };
}

/** A member that is off or behind runs what an earlier version assigned. Each such version is read once. */
async function readEarlier(
  { store }: ControlSources,
  current: Payload,
  apps: readonly CountedApp[],
  turns: Turns,
): Promise<void> {
  const behind = apps.flatMap(
    ({
      fingerprint,
      member: {
        evidence: { heard },
      },
    }) => (heard && heard.report.seq < current.seq ? { fingerprint, report: heard.report } : []),
  );
  let payload: Payload | null = null;
  for (const { fingerprint, report } of behind.sort((left, right) => left.report.seq - right.report.seq)) {
    if (assignedEarlier.has(report)) continue;
    if (payload?.seq !== report.seq) {
      const stored = store.payloadAt(report.seq);
      payload = stored && payloadView(stored.signed.payload);
    }
    assignedEarlier.set(report, payload === null ? new Map() : definitionsOf(payload, fingerprint));
    if (turns.isOver()) await turns.pause();
  }
}

const publishedMax = 4_096;
/** What the history held up to a version. The page asks often, and then only newer versions are read. */
const searched = new WeakMap<
  object,
  { readonly term: string; readonly seq: number; readonly found: readonly [string, SignedDefinition][] }
>();

/** By short digest. The first message names a release: later ones are about a revert, or a further group. */
async function publishedDefinitions(parts: ControlSources, { grove_id, leader_fp, seq }: Payload) {
  const [term, last] = [`${grove_id} ${leader_fp}`, searched.get(parts.system)];
  const known = last?.term === term && last.seq <= seq ? last : { seq: 0, found: [] };
  const found = new Map(known.found);
  const entries = await readHistory(parts, { limit: seq - known.seq, beforeSeq: seq + 1 });
  for (const { changes, message } of entries.toReversed())
    for (const change of changes) {
      if (!('kind' in change) || change.kind !== 'app') continue;
      for (const value of [change.old_value, change.new_value]) {
        const read = readSignedApp(value ?? '');
        if (!read.ok) continue;
        const { digest, signer } = read.value;
        if (!found.has(shortDigest(digest)))
          found.set(shortDigest(digest), {
            digest,
            signer,
            ...(value === change.new_value && message && { message }),
          });
      }
    }
  searched.set(parts.system, { term, seq, found: [...found].slice(-publishedMax) });
  return found;
}
