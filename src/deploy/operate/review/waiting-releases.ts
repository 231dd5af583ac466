/**
 * The guard against taking back an app while the release of a later app waits for it. That release would then
 * run, in green, against an earlier release than it was made for.
 *
 * The order comes from the definitions, and not from the waits that members report: a member that is off
 * reports no wait, but will get both releases.
 */
import { storedPayload } from '../../../../actors/payloads/stored-history.ts';
import { passTurn } from '../../../node/operator/turns.ts';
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
  shortDigest,
  someOf,
} from '../../../node/protocol/index.ts';
import type { Payload } from '../../../node/protocol/types.ts';
import { assignedDefinition } from '../../apps/index.ts';
import { leadsBack } from '../../apps/rules/index.ts';
import { appChangesAt } from '../../releases/actors/app-changes-at.ts';
import { judgedMembers } from '../../rollouts/actors/member-verdicts.ts';
import { definitionOutcome, downFrom, type JudgedMember, revertTogether, troublesOf } from '../../rules.ts';
import { effectReader } from '../fleet/version-effects.ts';
import { stepBack } from '../words/app-advice.ts';
import { type Review, waysBack } from './review.ts';

type Assigned = ReturnType<typeof assignedApps>;

// g[impl order.way-back]
export async function waitingReleases(review: Review): Promise<Objections> {
  const { node, before, next } = review;
  const orderOn = (fp: string) => stayingAfter(assignedApps(before, fp))(assignedApps(next, fp));
  if (!mayGetOtherApps(before, next).some(({ fp }) => orderOn(fp).length > 0)) return [];
  const versions = versionsUpTo(review);
  const { effectOf } = versions;
  const members = judgedMembers(node);
  const found = [];
  for (const member of members)
    for (const { app, later } of orderOn(member.fp)) {
      const waiting: string[] = [];
      for (const one of later) if (await isFreed(review, versions, member, app, one)) waiting.push(one);
      if (waiting.length === 0) continue;
      const brings = (seq: number) => effectOf(seq)?.changedFor(member.fp, [paramOfApp(app)]).length;
      const seq = downFrom(effectOf, before.seq, 0).find(brings);
      const history = { members, effectOf, newestSeq: before.seq };
      const step = seq && stepBack({ seq, revert: revertTogether(seq, [app, ...waiting], member, history) });
      const wayBack = step || ctlStep('grove revert', 'N', ...[app, ...waiting].map(paramOfApp));
      found.push({ app, waiting: someOf(waiting), wayBack, label: member.label });
    }
  return [
    ...groupedBy(found, ({ app, waiting, wayBack }) => [app, waiting, wayBack.text].join()).values(),
  ].map((alike) =>
    guarded('waiting-release', { ...alike[0], labels: someOf(alike.map(({ label }) => label)) }),
  );
}

/**
 * A large grove's payload takes a tenth of a second to read, so the stored scopes tell which versions are
 * worth it.
 */
function versionsUpTo({ node: { store }, before }: Review) {
  const changes = new Map<number, ReturnType<typeof appChangesAt>>();
  const payloads = new Map<number, Promise<Payload | null>>([[before.seq, Promise.resolve(before)]]);
  const read = (seq: number) => passTurn().then(() => storedPayload(store, seq));
  return {
    effectOf: effectReader(store),
    /** Null for a version that the history has lost. */
    payloadAt: (seq: number) => payloads.getOrInsertComputed(seq, read),
    /** Whether the next version is known to give the member the same releases of these apps. */
    isLikeNext(seq: number, fp: string, apps: readonly string[]): boolean {
      // In an outlook, `before` may have the values of a displaced trial, which its stored scope lacks.
      if (seq + 1 >= before.seq) return false;
      const next = changes.getOrInsertComputed(seq, () => appChangesAt(store, seq + 1));
      return next !== null && !next.moved.includes(fp) && !apps.some((app) => next.apps.includes(app));
    },
  };
}

/**
 * Each app whose release changes, with the apps that come after it and keep their release. Members with the
 * same levels share the answer.
 */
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
async function isFreed(
  { way, before, next }: Review,
  { effectOf, payloadAt, isLikeNext }: ReturnType<typeof versionsUpTo>,
  { fp, evidence: { heard } }: JudgedMember,
  app: string,
  waiting: string,
): Promise<boolean> {
  if (heard === null) return false;
  const { report } = heard;
  const isPassedOver = (seq: number) => isLikeNext(seq, fp, [app, waiting]);
  let lastAlike = report.seq;
  while (isPassedOver(lastAlike)) lastAlike += 1;
  const reported = await payloadAt(lastAlike);
  if (reported === null) return false;
  const releaseIn = (payload: Payload | null, name: string) => {
    const value = payload && assignedApps(payload, fp).get(paramOfApp(name));
    return payload && value ? shortDigest(definitionIn(payload, value)?.digest ?? '') : undefined;
  };
  const running = (name: string) => listedApp(report, name)?.digest ?? releaseIn(reported, name);
  const isUnheard = (name: string) => releaseIn(reported, name) !== releaseIn(before, name);
  if (releaseIn(next, app) === releaseIn(before, app)) return false;
  // A command or a file goes back only if it names the running release. Any other release is a fix, and the
  // later app keeps waiting for it.
  if (!waysBack.includes(way) && releaseIn(next, app) !== running(app)) return false;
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
  if (running(waiting) === releaseIn(before, waiting)) return false;
  // A site that was off for long lacks many releases. Do not object if an earlier version already paired the
  // waiting release with the restored one.
  for (const seq of downFrom(effectOf, before.seq, report.seq).filter((one) => !isPassedOver(one))) {
    const earlier = await payloadAt(seq);
    const hasWaiting = releaseIn(earlier, waiting) === releaseIn(before, waiting);
    if (hasWaiting && releaseIn(earlier, app) === releaseIn(next, app)) return false;
  }
  return true;
}
