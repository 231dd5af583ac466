/**
 * The leader's advice for an app in trouble.
 *
 * Operators run advice as it is printed. So it names the narrowest command, with app and member, and says
 * when that skips a window.
 */

import {
  type AppTrouble,
  ctlStep,
  isFingerprint,
  type ListedApp,
  type Machine,
  meaningOf,
  onIt,
  paramOfApp,
  run,
  runOn,
  say,
  secretArguments,
  valuesOf,
  type Wording,
} from '../../../node/protocol/index.ts';
import type { Payload } from '../../../node/protocol/types.ts';
import { isTemporary } from '../../apps/rules/index.ts';
import { awaitsCure, blamesAny, keepsOutput, type LikelyCause, shutWindowOf } from '../../rules.ts';

export interface Advised {
  readonly fingerprint: string;
  /** Without it, advice names the member by its fingerprint. */
  readonly label?: string;
  /** The version in force, which says where the member's apps are set. */
  readonly payload?: Payload | null;
  readonly troubles?: readonly AppTrouble[];
  /** The likely causes, by app. */
  readonly causes?: ReadonlyMap<string, LikelyCause>;
  /** Whether `apps rollback` would go through at this level. Default: it would. */
  readonly findsRollback?: ((app: string, level: string | undefined) => boolean) | undefined;
  /** The words are for the member's own operator. */
  readonly isHere?: boolean;
  /** The words are for the leader's operator. */
  readonly isOnLeader?: boolean;
  /** The words are for the leader's operator, and the member trusts a signer of apps. */
  readonly runsSignedApps?: boolean;
  /** Whether a missing param should be set as a secret. */
  readonly wantsSecret?: (name: string) => boolean;
  /** What the member has sent the leader about the app in its first trouble. */
  readonly reportedApp?: AppWithReason | null;
}

/** `own`: Grove's own reason, or empty. */
export type AppWithReason = ListedApp & { readonly own: string };

/** `hasWayBack`: it includes the advice for a failed release. */
type Advice = Wording & { readonly hasWayBack?: true };

// g[impl report.advice]
/** Null where only somebody on site can help. */
export function adviceOnLeader(trouble: AppTrouble, member: Advised, machine: Machine): Advice | null {
  const { app, code, params = [] } = trouble;
  const { reportedApp = null, isOnLeader, runsSignedApps } = member;
  const more = moreAbout(trouble, reportedApp, machine);
  const request = requestAdvice(trouble, reportedApp, member);
  if (request !== null) return triesAgain(trouble) ? request : { ...request, ...say`${request}${more}` };
  if (member.isHere === true) return null;
  if (code === 'on-hold' && isOnLeader)
    return say`${run(ctlStep('apps resume', app, '--on', member))} when the work there is done`;
  if (code === 'param-missing' && isOnLeader && params[0] !== undefined)
    return say`set the param on the leader, for this member alone with ${ctlStep('grove param set', params[0], ...(member.wantsSecret?.(params[0]) ? secretArguments : ['VALUE']), '--on', member)}; or correct the name that ${app} follows, or give an optional app param default_value: ""`;
  if (trouble.config !== undefined)
    return say`publish values that fit; if the cause is on the site, fix it and ${run(ctlStep('retry', app, '--on', member))}`;
  if (code === 'mapping-incompatible' && trouble.has_label && params.length === 0 && isOnLeader)
    return say`give the member a label that fits with ${ctlStep('grove rename', member, 'LABEL')}${more}`;
  if (code === 'mapping-incompatible' && reportedApp?.hasOwnReason)
    return say`publish a value that fits${more}`;
  if (code === 'file-differs' && isOnLeader)
    return say`publish another value for that file, which writes it again; change a carried file, or list it in \`keep\`; without \`on_drift: report\` in its definition, ${app} repairs its files by itself`;
  if (code === 'not-installed' && runsSignedApps)
    return say`sign and publish the definition of ${app} with \`prepare\` in place of \`install\`, and no other change`;
  if (code === 'value-missing' && runsSignedApps)
    return say`if ${app} is a signed app, publish a definition that follows a param for that value; for a local app, ${runOn(machine, 'apps show', app)}`;
  return null;
}

/** The advice to `retry` or `restart`; null where neither helps. */
export function requestAdvice(trouble: AppTrouble, listed: ListedApp | null, member: Advised): Advice | null {
  const { app, code } = trouble;
  const { troubles = [] } = member;
  const window = listed && shutWindowOf(listed, troubles);
  const ask = (command: string) =>
    say`${run(ctlStep(command, app, '--on', member))}${window ? ` (this skips its window ${window})` : ''}`;
  if (triesAgain(trouble)) return say`wait: ${app} tries again by itself, or ${ask('retry')} to try now`;
  const { remedy } = meaningOf(trouble);
  const waits = awaitsCure(trouble, troubles);
  if (member.isOnLeader !== true || (remedy === undefined && !waits)) return null;
  const hurry = say`to hurry the change that waits, ${ask('retry')}`;
  if (remedy === 'restart' && listed?.isConfig)
    return say`publish other values, or fix the cause on the site`;
  if (remedy === 'restart' && !listed?.isRetryable)
    return say`fix the cause and ${ask('restart')}${waits ? say`, which keeps its present values; ${hurry}` : ''}`;
  if (waits) return hurry;
  if (code === 'definition-refused') return say`correct the definition and ${ask('retry')}`;
  const ofSite = say`if the cause is on the site, fix it and ${ask('retry')}`;
  if (isOfRelease(trouble))
    return { ...say`${releaseAdvice(trouble, listed, member)}; ${ofSite}`, hasWayBack: true };
  return say`${code === 'app-rolled-back' ? 'publish another value, or ' : ''}fix the cause and ${ask('retry')}`;
}

/** The app fails with a release that has never worked on this member. */
export function isOfRelease(trouble: AppTrouble): boolean {
  return blamesAny(trouble, [paramOfApp(trouble.app)]);
}

// g[impl report.release-advice]
/** Stands in for `undo`. A first release has no way back, and a trial takes its release back by itself. */
function releaseAdvice(
  { app }: AppTrouble,
  listed: ListedApp | null,
  { fingerprint, label, payload, troubles = [], causes, findsRollback }: Advised,
): Wording {
  const value = payload && valuesOf(payload, fingerprint).find(({ name }) => name === paramOfApp(app));
  if (!value || value.isTried || (listed?.seq === null && listed.digest === undefined))
    return say`deploy a fix`;
  // g[impl order.way-back]
  // After a rollback of this app alone, the waiting releases would run against its earlier one.
  if (troubles.some(({ after }) => after === app)) {
    const cause = causes?.get(app);
    const back = cause && stepBack(cause);
    return back
      ? say`deploy a fix, or ${run(back)}, which also takes back the change that waits`
      : say`deploy a fix`;
  }
  if (findsRollback?.(app, value.on) === false) return say`deploy a fix`;
  const place =
    value.on === undefined
      ? ['--on-all']
      : ['--on', value.on === fingerprint ? { fingerprint, label } : value.on];
  return say`deploy a fix, or ${run(ctlStep('apps rollback', app, ...place))}`;
}

/** `count` is set only if the undone change will be retried. */
export function triesAgain(trouble: AppTrouble): boolean {
  const { code, count, exit = null } = trouble;
  return code === 'app-rolled-back' && count !== undefined && isTemporary({ ...trouble, exitCode: exit });
}

/**
 * Where the operator learns more than the sentence says. Empty when the leader has said all that the member
 * knows.
 */
function moreAbout(trouble: AppTrouble, reportedApp: AppWithReason | null, machine: Machine): Wording {
  const { app } = trouble;
  if (reportedApp === null) return say`; ${onIt(machine, ctlStep('apps show', app))} says more`;
  if (keepsOutput(reportedApp, trouble))
    return say`; to see the command's output here, put \`tell_leader: true\` into the definition of ${app}`;
  const isAllSaid =
    reportedApp.sealedReason === undefined || (reportedApp.own !== '' && reportedApp.tellsLeader !== true);
  return isAllSaid ? say`` : say`; ${ctlStep('apps fleet', app)} says more`;
}

/** `releaseAdvice`, unless the other advice has it. */
export function furtherReleaseAdvice(
  advice: Advice | null,
  trouble: AppTrouble,
  member: Advised,
): Wording | null {
  return advice?.hasWayBack ? null : releaseAdvice(trouble, member.reportedApp ?? null, member);
}

/** Null where only an old secret could go back. */
export function stepBack({ seq, revert }: Pick<LikelyCause, 'seq' | 'revert'>): Wording | null {
  if (revert === undefined) return ctlStep('undo', String(seq));
  const { names, levels = [] } = revert;
  const only = levels.flatMap((level) =>
    level ? ['--on', isFingerprint(level) ? { fingerprint: level } : level] : ['--on-all'],
  );
  return names.length === 0 ? null : ctlStep('grove revert', String(revert.seq), ...names, ...only);
}
