/**
 * The guard against taking back an app while the release of a later app waits for it. That release would then run, in green, against
 * an earlier release than it was made for.
 *
 * The order comes from the definitions, and not from the waits that members report: a member that is off reports no wait, but will get both releases.
 */
import {
  appOfParam,
  assignedApps,
  ctlStep,
  definitionIn,
  groupedBy,
  guarded,
  listedApp,
  mayGetOtherApps,
  memoized,
  type Objections,
  paramOfApp,
  payloadView,
  shortDigest,
  someOf,
} from '../../../protocol/index.ts';
import type { Payload } from '../../../protocol/types.ts';
import { assignedDefinition } from '../../apps/index.ts';
import { leadsBack } from '../../apps/rules/index.ts';
import { verdictsOf } from '../../rollouts/actors/member-verdicts.ts';
import {
  definitionOutcome,
  downFrom,
  type EffectOf,
  type JudgedMember,
  revertTogether,
  troublesOf,
} from '../../rules.ts';
import { effectReader } from '../fleet/version-effects.ts';
import { stepBack } from '../words/app-advice.ts';
import type { Review } from './review.ts';

type Assigned = ReturnType<typeof assignedApps>;

interface Versions {
  readonly effectOf: EffectOf;
  /** Null for a version that the history has lost. */
  payloadAt(seq: number): Payload | null;
}

// g[impl order.way-back]
export function waitingReleases(review: Review): Objections {
  const { node, before, next } = review;
  const orderOn = (fp: string) => stayingAfter(assignedApps(before, fp))(assignedApps(next, fp));
  if (!mayGetOtherApps(before, next).some(({ fp }) => orderOn(fp).length > 0)) return [];
  const payloads = new Map<number, Payload | null>([[before.seq, before]]);
  const read = (seq: number) => {
    const stored = node.store.payloadAt(seq);
    return stored && payloadView(stored.signed.payload);
  };
  const effectOf = effectReader(node.store);
  const versions = { effectOf, payloadAt: (seq: number) => payloads.getOrInsertComputed(seq, read) };
  const members = verdictsOf(node.system, node.clock)?.members ?? [];
  const found = members.flatMap((member) =>
    orderOn(member.fp).flatMap(({ app, later }) => {
      const waiting = later.filter((one) => isFreed(review, versions, member, { app, waiting: one }));
      if (waiting.length === 0) return [];
      const brings = (seq: number) => effectOf(seq)?.changedFor(member.fp, [paramOfApp(app)]).length;
      const seq = downFrom(effectOf, before.seq, 0).find(brings);
      const history = { members, effectOf, newestSeq: before.seq };
      const step = seq && stepBack({ seq, revert: revertTogether(seq, [app, ...waiting], member, history) });
      const wayBack = step || ctlStep('grove revert', 'N', ...[app, ...waiting].map(paramOfApp));
      return [{ app, waiting: someOf(waiting), wayBack, label: member.label }];
    }),
  );
  return [
    ...groupedBy(found, ({ app, waiting, wayBack }) => [app, waiting, wayBack.text].join()).values(),
  ].map((alike) =>
    guarded('waiting-release', { ...alike[0], labels: someOf(alike.map(({ label }) => label)) }),
  );
}

/** Each app whose release changes, with the apps that come after it and keep their release. Members with the same levels share the answer. */
const stayingAfter = memoized((was: Assigned) =>
  memoized((is: Assigned) => {
    const afterOf = (app: string) => {
      const read = assignedDefinition(was.get(paramOfApp(app)) ?? '');
      return read.ok ? read.definition.after : undefined;
    };
    const apps = [...was.keys()].flatMap((name) => appOfParam(name) ?? []);
    const staying = apps.filter((app) => was.get(paramOfApp(app)) === is.get(paramOfApp(app)));
    return apps.flatMap((app) => {
      if (staying.includes(app)) return [];
      const later = staying.filter((one) => leadsBack(one, app, afterOf) && !leadsBack(app, one, afterOf));
      return later.length === 0 ? [] : [{ app, later }];
    });
  }),
);

/** Whether the member has finished neither release, and the change takes that of `app` back. */
function isFreed(
  { way, before, next }: Review,
  { effectOf, payloadAt }: Versions,
  { fp, evidence: { heard } }: JudgedMember,
  { app, waiting }: Readonly<Record<'app' | 'waiting', string>>,
): boolean {
  const reported = heard && payloadAt(heard.report.seq);
  if (heard === null || reported === null) return false;
  const { report } = heard;
  const releaseIn = (payload: Payload | null, name: string) => {
    const value = payload && assignedApps(payload, fp).get(paramOfApp(name));
    return payload && value ? shortDigest(definitionIn(payload, value)?.digest ?? '') : undefined;
  };
  const running = (name: string) => listedApp(report, name)?.digest ?? releaseIn(reported, name);
  const isUnheard = (name: string) => releaseIn(reported, name) !== releaseIn(before, name);
  if (releaseIn(next, app) === releaseIn(before, app)) return false;
  // A command or a file goes back only if it names the running release. Any other release is a fix, and the later app keeps waiting for it.
  if (way !== 'history' && releaseIn(next, app) !== running(app)) return false;
  if (!isUnheard(app) && troublesOf(report, app).length === 0) return false;
  if (!isUnheard(waiting)) {
    const outcome = definitionOutcome(
      waiting,
      listedApp(report, waiting) ?? undefined,
      troublesOf(report, waiting),
    );
    const isFirst = listedApp(report, waiting)?.seq === null;
    return !outcome.hasFailed && (isFirst || running(waiting) !== releaseIn(before, waiting));
  }
  // A site that was off for long lacks many releases. Do not object if an earlier version already paired the waiting release with the restored one.
  const wasPair = (seq: number) =>
    releaseIn(payloadAt(seq), waiting) === releaseIn(before, waiting) &&
    releaseIn(payloadAt(seq), app) === releaseIn(next, app);
  return (
    running(waiting) !== releaseIn(before, waiting) &&
    !downFrom(effectOf, before.seq, report.seq).some(wasPair)
  );
}
