/**
 * Whether a member is done with what an operator waits for. Every wait and the trial ask `memberOutcome`, and
 * choose only the scope.
 *
 * What must always hold: a member is waiting or stuck only by its own report of the newest version. An older
 * report says nothing about a version that may have ended the trouble. A trial outlasts versions, so there
 * the last report that speaks of the trial counts.
 */

import {
  type AppTrouble,
  assignedApps,
  awaitsOperator,
  changedNames,
  detailsOf,
  type FollowedBy,
  failsApartFrom,
  isInTrouble,
  listedApp,
  listedAppsOf,
  listsName,
  meaningOf,
  paramOfApp,
  type TriedApps,
} from '../../../node/protocol/index.ts';
import type { Payload, ReportFacts, VersionId } from '../../../node/protocol/types.ts';
import { isWait, mayFollow } from '../../apps/rules/windows/window-waits.ts';
import { appObstacle, cannotRunAny } from './app-readiness.ts';
import { blamesAny, type Outcome, outcomeOfApps, troublesOf, troublesWith } from './app-troubles.ts';
import type { JudgedMember } from './grove-verdicts.ts';
import { isRestartSkipped, mayHaveApp } from './member-requests.ts';
import type { Said } from './member-status.ts';

export interface GroveNow {
  readonly payload: Payload;
  readonly hash: string;
  readonly members: readonly JudgedMember[];
  /**
   * An earlier version of this leader's history; null for any other. Slow, and asked only about members that
   * are away.
   */
  payloadOf(version: VersionId): Payload | null;
  /** Without it, only a member's report says which params its signed apps follow. */
  readonly followedBy?: FollowedBy;
}

/** `since`: the version of the change or of the request. `hash` names the newest version. */
export type Scope = { readonly hash: string } & (
  | { readonly wait: 'rollout' }
  | { readonly wait: 'retry' | 'restart'; readonly app: string | undefined; readonly since: number }
  | {
      readonly wait: 'change';
      readonly names: readonly string[];
      readonly since: number;
      readonly now: GroveNow;
    }
);

/**
 * `apps`: the member's apps that follow a tried param, as it has counted them itself. Null when it has not.
 */
interface TrialScope {
  readonly wait: 'trial';
  readonly apps: TriedApps | null;
}

const refused: Outcome = { is: 'stuck', is_final: true };

// g[impl report.outcome]
export function memberOutcome(member: JudgedMember, scope: Scope | TrialScope): Outcome {
  if (scope.wait === 'trial') return answerToTrial(member, scope);
  const { verdict, evidence } = member;
  if (scope.wait !== 'restart' && verdict.hasConfirmed) return { is: 'done' };
  if (scope.wait === 'change' && hasConfirmed(member, scope.names, scope.since, scope.now))
    return { is: 'done' };
  const unanswered: Outcome = { is: ['applying', 'failing'].includes(verdict.state) ? 'busy' : 'away' };
  const report = evidence.heard?.report;
  if (report?.hash !== scope.hash || verdict.cause === 'restarted') return unanswered;
  const outcome = answerOf(member, report, scope);
  // A request concerns only apps. A version may also be held up by the node, which the verdict has judged
  // above.
  if (outcome.is === 'done') return 'app' in scope ? outcome : unanswered;
  const failsAsNode = verdict.cause !== null || (verdict.state === 'failing' && report.apps.failing === 0);
  const isAway = unanswered.is === 'away' && verdict.state !== 'up-to-date';
  return isAway || (outcome.is === 'waiting' && failsAsNode) ? unanswered : outcome;
}

function answerToTrial({ verdict }: JudgedMember, { apps }: TrialScope): Outcome {
  if (apps === null) return { is: 'busy' };
  if (apps.failing > 0) return refused;
  const troubles = apps.trouble === undefined ? [] : [apps.trouble];
  const outcome = outcomeOfApps(troubles);
  if (outcome.is === 'waiting') return outcome;
  if (verdict.cause === 'restarted') return { is: 'busy' };
  if (apps.waiting === 0) return { is: 'done' };
  // A setback has the code of its failure, and yet the app tries again by itself.
  return troubles.some(awaitsOperator) ? { is: 'stuck' } : { is: 'busy' };
}

/** What a report of the newest version says of the apps in the scope. */
function answerOf(member: JudgedMember, report: Said, scope: Scope): Outcome {
  const { evidence } = member;
  const ends = (trouble: AppTrouble) => meaningOf(trouble).ends?.includes(scope.wait) === true;
  switch (scope.wait) {
    case 'rollout':
      return troublesOf(report).some(ends) ? refused : outcomeOfApps(troublesOf(report));
    case 'change': {
      // A secret whose key is on its way does not fit, for a moment.
      const troubles = troublesWith(report, scope.names).filter(
        ({ code }) => code !== 'mapping-incompatible' || !evidence.lacksKey,
      );
      // A program takes its values whole, so its refusal of one holds back all others.
      const refusesSet = ({ app, config }: AppTrouble) => {
        const listed = config && listedApp(report, app);
        return listed !== undefined && scope.names.some((name) => mayFollow(listed, name));
      };
      // Nothing undoes the values that have made a program unhealthy.
      const isFinal = (one: AppTrouble) =>
        ends(one) || (one.code === 'app-unhealthy' && listedApp(report, one.app)?.isConfig === true);
      return troubles.some((one) => isFinal(one) && (blamesAny(one, scope.names) || refusesSet(one)))
        ? refused
        : outcomeOfApps(troubles);
    }
    case 'retry': {
      const troubles = troublesOf(report, scope.app);
      return troubles.length > 0 && troubles.every(ends) ? refused : outcomeOfApps(troubles);
    }
    case 'restart':
      return answerToRestart(member, report, scope);
  }
}

// g[impl restart.wait]
function answerToRestart(
  member: JudgedMember,
  report: Said,
  { app, since }: Extract<Scope, { app: unknown }>,
): Outcome {
  const listed = listedApp(report, app);
  if (listed === undefined) return mayHaveApp(member, app) ? { is: 'busy' } : refused;
  const troubles = troublesOf(report, app);
  if (troubles.some((one) => meaningOf(one).ends?.includes('restart'))) return refused;
  const counts = (one: AppTrouble) => meaningOf(one).restart !== 'unaffected';
  if ((listed.restartSeq ?? 0) >= since)
    return listed.hasRestartFailed ? refused : outcomeOfApps(troubles.filter(counts));
  // The restart has not begun. Either it waits for the window, or the member has skipped or missed it.
  const outcome = outcomeOfApps(troubles.filter(isWait));
  return outcome.is === 'waiting' && !isRestartSkipped(member, app) ? outcome : refused;
}

export const awayStates: readonly string[] = ['off', 'silent', 'behind'];

/**
 * The member's last word is that it has these values, and that no app which follows one of them fails or
 * waits.
 */
function hasConfirmed(
  { fp, verdict, evidence }: JudgedMember,
  names: readonly string[],
  seq: number,
  now: GroveNow,
): boolean {
  const report = evidence.heard?.report;
  // Every other cause is a doubt about the report itself, such as a copied key or a program that does not
  // understand the version.
  const isDoubted = verdict.cause !== null && verdict.cause !== 'cut-off' && verdict.cause !== 'no-signers';
  if (cannotRunAny(evidence, names)) return false;
  if (report === undefined || report.seq < seq || isDoubted || evidence.lacksKey) return false;
  if (refusesFollower(fp, report, names, now)) return false;
  const { features, waitingFollows } = detailsOf(report);
  if (features === null || report.problems.some((code) => blindingProblems.includes(code))) return false;
  const fails = report.apps.failing > 0 || hasWrongFiles(report);
  if (fails && !failsApartFrom(report, names) && !failsInOtherSignedApps(fp, report, names, now))
    return false;
  if (
    report.apps.waiting > 0 &&
    names.some((name) => waitingFollows === undefined || listsName(waitingFollows, name))
  )
    return false;
  if (report.hash === now.hash) return true;
  const current = awayStates.includes(verdict.state) ? now.payloadOf(report) : null;
  return current !== null && !changedNames(current, now.payload, fp).some((name) => names.includes(name));
}

// g[impl report.change]
/** A member reads no definition that it refuses, so only the leader knows which params that app follows. */
function refusesFollower(
  fingerprint: string,
  report: Omit<ReportFacts, 'lost'>,
  names: readonly string[],
  { payload, followedBy }: GroveNow,
): boolean {
  const refusesAll = appObstacle(report) !== null;
  if (followedBy === undefined || (!refusesAll && report.apps.failing === 0)) return false;
  const refused = troublesOf(report).flatMap((one) => (meaningOf(one).isRefusal ? paramOfApp(one.app) : []));
  return [...assignedApps(payload, fingerprint)].some(
    ([param, definition]) =>
      (refusesAll || refused.includes(param)) && followedBy(definition).some((name) => names.includes(name)),
  );
}

// g[impl report.room]
/**
 * For a report that omits the params of its failing apps for lack of space. The leader derives those of
 * signed apps from their definitions.
 */
function failsInOtherSignedApps(
  fingerprint: string,
  report: Omit<ReportFacts, 'lost'>,
  names: readonly string[],
  { payload, hash, followedBy }: GroveNow,
): boolean {
  if (followedBy === undefined || report.hash !== hash || detailsOf(report).failingFollows !== null)
    return false;
  const failing = listedAppsOf(report)?.apps.filter(isInTrouble) ?? [];
  if (failing.length < report.apps.failing || hasWrongFiles(report)) return false;
  return failing.every(({ app, state, digest }) => {
    const definition = assignedApps(payload, fingerprint).get(paramOfApp(app));
    // An app that runs another definition than the assigned one may follow other params.
    if (definition === undefined || state === 'refused' || digest !== undefined) return false;
    return ![paramOfApp(app), ...followedBy(definition)].some((name) => names.includes(name));
  });
}

// g[impl copies.edited]
/** Edited copies that `on_drift: report` leaves alone are no failure of a change. */
function hasWrongFiles(report: Omit<ReportFacts, 'lost'>): boolean {
  if (!report.problems.includes('file-differs')) return false;
  const { troubles, notices = [] } = detailsOf(report);
  const has = (app: string, kind: string) => notices.some((one) => one.app === app && one.kind === kind);
  const differing = troubles.filter(({ code }) => code === 'file-differs');
  return differing.length === 0 || differing.some(({ app }) => !has(app, 'edited') || has(app, 'too-large'));
}

/** With these problems a member cannot say how its apps stand. */
const blindingProblems: readonly string[] = ['upgrade-needed', 'store-unreadable'];
