/**
 * The table of all problems and advice that a node can have, each with its severity, its words and its next
 * steps. Code that finds a problem passes only the facts to `problemOf`. The codes are stable, and
 * docs/operating/problems.md has a row for each problem.
 *
 * The order matters, because when a member reports several problems, the leader shows the one that comes
 * first in this table.
 */

import { fewOf } from '../encoding/few-of.ts';
import { natWaysOut } from '../joining/behind-nat.ts';
import { moreRoom } from '../payload/capacity.ts';
import { memberLabelName } from '../payload/names.ts';
import type { Room } from '../payload/payload-room.ts';
import { fetchText, obstacleWords } from '../reports/fetch-words.ts';
import type { FetchProgress } from '../reports/report-files.ts';
import type { Member } from '../types.ts';
import { guardTable } from './guard-table.ts';
import {
  atMachine,
  ctlStep,
  joinWordings,
  type Machine,
  onIt,
  programStep,
  run,
  runOn,
  say,
  secretArguments,
  step,
  unquoted,
  type Wording,
} from './wording.ts';

/**
 * How serious a problem is. `grave` means that this node has stopped doing its work in the grove. `advice`
 * means that nothing is wrong, so monitoring need not raise an alert.
 */
export type Severity = 'grave' | 'warning' | 'advice';

export interface ProblemEntry {
  readonly gravity: Severity;
  readonly title: string;
  /** Builds the message that is shown on the node that has the problem. */
  readonly words: (...facts: never[]) => Wording;
  /**
   * The state that the leader shows for a member that reports this problem. `behind` means that the member
   * accepts no new version. `failing` means that it fails to apply the version that it has.
   */
  readonly memberIs?: 'behind' | 'failing';
  /**
   * How the notifier treats the problem. By default it notifies operators, and attributes the problem to the
   * machine that has it.
   * - `never`: no notification is sent. Use this if the problem ends by itself, is reported in another way,
   *   or is over before a message could arrive.
   * - `unless-held`: no notification is sent while an operator has put an app on hold, because the hold
   *   explains the problem.
   * - `as-leader`: the problem concerns the whole grove, but only the leader can see it. When a node stops
   *   leading, it no longer sees the problem, but the notifier must not conclude that the problem has ended.
   * - `blinds`: the problem keeps the node from reading its database, where most other failures are recorded.
   *   While it lasts, the notifier must not conclude that those failures have ended.
   */
  readonly notify?: 'never' | 'unless-held' | 'as-leader' | 'blinds';
  /**
   * Builds the text that the leader shows for a member that reports this problem without naming an affected
   * app.
   */
  readonly ofMember?: (member: Machine) => MemberReason;
  /**
   * If this is set, the leader lists the problem in its own status while any member reports it. The function
   * builds that message from the members' names.
   *
   * This field also affects what members report. A problem that one of the daemon's actors detects goes into
   * the member's report only if its entry has this field.
   */
  readonly ofMembers?: (members: string) => Wording;
  /**
   * Builds the text that the leader shows for a member that reports this problem and names the affected app.
   */
  readonly ofApp?: (app: ReportedApp, member: Machine) => MemberReason;
}

/**
 * The grammatical form of a text that follows a member's name in a message.
 * - `state` describes the member: "off since 19:35".
 * - `verb` continues the sentence: "has started again".
 * - `deed` continues the sentence and contains a colon: "undid release: the health check failed".
 * - `app` begins with an app's name: "shop failed once".
 */
export type TextForm = 'state' | 'verb' | 'deed' | 'app';

export interface MemberReason {
  readonly reason: string;
  readonly next: Wording | null;
  /** The grammatical form of `reason`, if the reason is about an app. The default is `app`. */
  readonly form?: TextForm;
}

interface RefusingConfig extends Pick<ReportedApp, 'app' | 'names'> {
  readonly hasValues: boolean;
}

export function refusalText({ app, names, hasValues }: RefusingConfig): string {
  return `${app} refuses ${names}, and ${hasValues ? 'keeps its last accepted values' : 'waits for values to start with'}`;
}

export interface ReportedApp {
  readonly app: string;
  /** The names of the affected params, joined into one text for a message. */
  readonly names: string;
  readonly count: number;
  /** How the app failed, such as "on_change exited with 3". */
  readonly failure: string | null;
  /**
   * The name of the app's maintenance window and when it opens. Messages put this text after the word
   * "window".
   */
  readonly window: string;
  readonly fetch: FetchProgress;
}

type AppFailure = { readonly app: string; readonly error: string };
type Following = { readonly app: string; readonly appParam: string };

/** When a message lists names, such as those of members or params, each list shows at most this many. */
const namedMax = 10;
const emptyDefault = 'An app param that needs no value gets default_value: "" in its definition';
const windowExamples = 'hours such as "Mon-Fri 19:00-06:00", or "always"';
const lookAtDisk = 'Look at the disk of this machine before it loses more';

/**
 * Builds a table entry for the case that a member refuses an app's signed definition. Each reason for
 * refusing has its own entry.
 */
function refusedApp(title: string, why: string, remedy: (app: string) => Wording) {
  return {
    gravity: 'warning',
    title,
    words: ({ app, error }: AppFailure) =>
      say`app-${app} ${error}. It is offered again by itself: ${remedy(app)}`,
    memberIs: 'failing',
    ofMember: () => ({ reason: `an app does not run as assigned: ${why}`, next: remedy('NAME') }),
    ofApp: ({ app }) => ({ reason: `${app} does not run as assigned: ${why}`, next: remedy(app) }),
  } as const satisfies ProblemEntry;
}

/**
 * Builds a table entry for the case that a member cannot fetch an app's files. Each cause has its own entry.
 * `state` is the text that follows the app's name in the message.
 */
function stuckFetch(title: string, state: string) {
  return {
    gravity: 'warning',
    title,
    words: (app: string, fetch: FetchProgress) =>
      say`${app} ${state} (${fetchText(fetch)}): ${obstacleWords(fetch).remedy}`,
    memberIs: 'failing',
    ofApp: ({ app, fetch }) => ({
      reason: `${app} ${state} (${fetchText(fetch)})`,
      next: obstacleWords(fetch).remedy,
    }),
  } as const satisfies ProblemEntry;
}

export const problemTable = {
  // Problems with versions that a node cannot accept or use.
  'disk-read-only': {
    gravity: 'grave',
    title: 'The disk takes no writes',
    words: (error: string | null) =>
      say`the disk is read-only: the node keeps new versions in memory only, and its apps wait. It goes on by itself when the disk takes writes: ${error ?? ''}`,
    memberIs: 'failing',
    ofMember: () => ({
      reason: 'its disk is read-only, so it stores nothing and its apps wait',
      next: say`have its disk checked or replaced; it then goes on by itself`,
    }),
  },
  'store-denied': {
    gravity: 'grave',
    title: 'The database has the wrong owner or mode',
    words: (error: string) =>
      say`permission denied: the node keeps new versions in memory only, and its apps wait. It goes on by itself when owner and mode are right: ${error}`,
    memberIs: 'failing',
    ofMember: (member) => ({
      reason: 'its database has the wrong owner or mode (permission denied), so its apps wait',
      next: say`${runOn(member, 'doctor')}, which names the file`,
    }),
  },
  'disk-full': {
    gravity: 'grave',
    title: 'The disk is full',
    words: (error: string | null) =>
      error === null
        ? say`the disk of the data directory is full, and the node uses its reserved space: make room`
        : say`the disk is full: the node keeps new versions in memory only, and its apps wait. It goes on by itself when there is room: ${error}`,
    memberIs: 'failing',
    ofMember: () => ({
      reason: 'its disk is full',
      next: say`publish a signed app that makes room there; it then goes on by itself`,
    }),
  },
  'version-lost': {
    gravity: 'grave',
    title: 'The apps wait for a version that the disk lost',
    words: (facts: { seq: number; hasGrove: boolean; isRestored?: boolean; isRevoked?: boolean }) => {
      const { seq, hasGrove, isRestored, isRevoked } = facts;
      if (isRestored && isRevoked)
        return say`this node was revoked after its backup, and no app changes a file until it is invited again. To go on without the grove, with the values that the apps last ran, ${run(step('grove leave'))}`;
      if (isRestored && hasGrove)
        return say`this node had version ${seq} before the restore, and no app changes a file until a member sends it or a later one. If no member has it any more, ${atMachine({ on: 'leader' }, run(step('retry')))} on the leader. To run the backup's values without the grove, move the data directory away and restore again`;
      return hasGrove
        ? say`the disk lost version ${seq}, and no app changes a file until a member sends it or a later one`
        : say`the disk lost the grove: the node asks its members for version ${seq} or a later one, and no app changes a file until then. If none of their addresses is right any more, ${run(step('grove join', 'INVITE'))}`;
    },
    memberIs: 'failing',
    ofMember: ({ fingerprint, label }) => ({
      reason: 'its disk lost a later version than it has now, so its apps wait',
      next: say`if that version is gone for good, as after a restore, ${run(ctlStep('retry', ...(fingerprint === undefined ? [] : ['--on', { fingerprint, label }])))} (this also skips the windows of its failing apps)`,
    }),
  },
  'helper-silent': {
    gravity: 'grave',
    title: 'The root helper does not answer',
    words: (members: string | null) =>
      members === null
        ? say`the root helper does not answer, so system apps are neither changed nor checked. They go on when it is back: \`journalctl -u seedling-helper\` has its error`
        : say`the root helper does not answer on ${members}, so system apps there are neither changed nor checked: \`journalctl -u seedling-helper\` on that machine has its error`,
    memberIs: 'failing',
    ofMember: ({ fingerprint, label }) => ({
      reason: 'its root helper does not answer, so its system apps are neither changed nor checked',
      next:
        fingerprint === undefined
          ? say`\`journalctl -u seedling-helper\` has the helper's error`
          : say`${run(ctlStep('diagnose', '--on', { fingerprint, label }))} to see its disk and memory; \`journalctl -u seedling-helper\` on it has the helper's error`,
    }),
  },
  'node-failed': {
    gravity: 'grave',
    title: 'The node has given up',
    words: (failure: string, beginsAgain: boolean) =>
      say`this node has no links and takes no changes, ${beginsAgain ? 'and will begin again by itself' : 'until it is restarted'}: ${failure}`,
  },
  'store-degraded': {
    gravity: 'grave',
    title: 'The newest version cannot be stored',
    words: (error: string) =>
      say`the newest version could not be written, and the previous one is still in force: ${error}`,
    memberIs: 'behind',
    ofMember: () => ({
      reason: 'it cannot store the new version: its disk is full or does not take writes',
      next: say`free space on its disk; it then goes on by itself`,
    }),
  },
  'created-in-future': {
    gravity: 'warning',
    title: 'The clocks of the leader and a member differ',
    words: (facts: { waitingSeq: number } | { differences: string }) =>
      'waitingSeq' in facts
        ? say`version ${facts.waitingSeq} is dated in the future and waits for its time: check the clocks of this node and of the leader`
        : say`${facts.differences}. Set the clock that is wrong, and let a time server keep it`,
    memberIs: 'behind',
    ofMember: () => ({
      reason:
        'it holds the new version back, because that is dated more than five minutes ahead of its clock',
      next: say`set the clocks of this node and of that member`,
    }),
  },
  'seq-jump': {
    gravity: 'warning',
    title: 'A version is far ahead',
    words: (seq: number) =>
      say`version ${seq} waits: it is more than a million ahead. If the leader's operator confirms that version, ${run(step('grove accept-jump', String(seq)))}`,
    memberIs: 'behind',
    ofMember: (member) => ({
      reason: 'it holds the new version back, because that is far ahead of its own',
      next: say`${runOn(member, 'grove status')}, which names the command that takes the version`,
    }),
  },
  'removed-key-leads': {
    gravity: 'grave',
    title: 'A revoked key has taken the grove',
    words: ({
      name,
      seq,
      mayHaveRecoveryKey,
      hasRecovered,
    }: {
      name: string;
      seq: number;
      mayHaveRecoveryKey: boolean;
      hasRecovered?: boolean;
    }) => {
      const foundAgain = run(step('grove found-again', '--accept', 'leader-heard', '--from', String(seq)));
      if (hasRecovered === true && !mayHaveRecoveryKey)
        return say`${name} was revoked in version ${seq}, and has taken the grove with the recovery key. If that was you, confirm it: on the leader, ${run(step('grove take-over', '--recovery-key', 'FILE'))} once more. If not, a thief has that key: on a member that you trust, ${foundAgain}`;
      const way = mayHaveRecoveryKey
        ? say`It may have the recovery key, or make one: on a member that you trust, ${foundAgain}`
        : say`On a member that you trust, ${run(step('grove take-over', '--recovery-key', 'FILE', '--from', String(seq)))}`;
      return say`${name} was revoked in version ${seq}, and its key has taken the grove since: the params may be a thief's. ${way}`;
    },
    memberIs: 'failing',
    ofMember: (member) => ({
      reason: 'its leader is a key that was revoked',
      next: runOn(member, 'grove status'),
    }),
  },
  'store-unreadable': {
    gravity: 'grave',
    notify: 'blinds',
    title: 'The database cannot be read',
    words: ({ part, error }: { part: string; error: string }) => say`${part} could not be read: ${error}`,
    memberIs: 'failing',
    ofMember: (member) => ({
      reason: 'it cannot read its database, and so cannot report its apps',
      next: runOn(member, 'doctor'),
    }),
  },
  'store-damaged': {
    gravity: 'grave',
    notify: 'blinds',
    title: 'The database is damaged',
    words: (damage: string, { leads }: { leads: boolean }) =>
      leads
        ? say`${damage}. A leader does not heal itself: bring its backup back with ${ctlStep('restore', 'FILE', '--replace')}, or let a standby take over`
        : say`${damage}. A member heals itself; a node that never was in a grove needs ${ctlStep('restore', 'FILE', '--replace')}`,
    memberIs: 'failing',
    ofMember: () => ({ reason: 'its database is damaged', next: say`wait: it heals itself` }),
  },
  'upgrade-needed': {
    gravity: 'warning',
    title: 'This node needs an upgrade',
    words: ({ parts, leads }: { parts: string; leads: boolean }) => {
      const effect = leads
        ? 'this node cannot publish until it is upgraded'
        : 'this node stores and forwards them, and apps here cannot use them until it is upgraded';
      return say`a newer program published parts that this one does not know (${parts}): ${effect}`;
    },
    memberIs: 'failing',
    ofMember: (member) => ({
      reason: 'its program does not understand all parts of the version',
      next: onIt(member, say`upgrade the program`),
    }),
  },

  // Problems with apps.
  'install-failed': {
    gravity: 'warning',
    title: 'An app could not be installed',
    words: ({ app, error }: AppFailure) =>
      say`${app} could not be installed: ${error}. Fix it, then ${run(step('apps install', app))}`,
    memberIs: 'failing',
    ofMember: (member) => ({
      reason: 'an app could not be installed',
      next: say`${runOn(member, 'apps list')}, which says why`,
    }),
    ofApp: ({ app, failure }, member) => ({
      reason: `${app} could not be installed${after(',', failure)}`,
      next: runOn(member, 'apps show', app),
    }),
  },
  'app-failing': {
    gravity: 'warning',
    title: 'An app fails',
    words: ({ app, error }: AppFailure, attempts: number) =>
      say`${app} failed ${times(attempts)}: ${error}. It is tried again; ${run(step('apps show', app), 'see')}`,
    memberIs: 'failing',
    ofMember: (member) => ({
      reason: 'a command of an app fails',
      next: say`${runOn(member, 'apps list')}, which says why`,
    }),
    ofApp: ({ app, count, failure }, member) => ({
      reason: `${app} failed ${times(count)}${after(',', failure)}`,
      next: runOn(member, 'apps show', app),
    }),
  },
  'app-held': {
    gravity: 'warning',
    notify: 'unless-held',
    title: 'An app takes no change',
    words: ({ app, ...why }: AppFailure | { app: string; until: string | null }) =>
      'error' in why
        ? say`${app} is not tried again by itself: ${why.error}. Fix it, then ${run(step('apps retry', app))}`
        : say`${app} is held by an operator${after(' until', why.until)}: it takes no value and no file is repaired. ${step('apps resume', app)} ends that`,
    memberIs: 'failing',
    ofMember: (member) => ({
      reason: 'an app is not tried again by itself',
      next: say`${runOn(member, 'apps list')}, which says why, and then ${atMachine(member, ctlStep('apps retry'))}`,
    }),
    ofApp: ({ app, failure }, member) => ({
      reason: `${app} is not tried again by itself${after(':', failure)}`,
      next: say`${runOn(member, 'apps show', app)}, and then ${atMachine(member, ctlStep('apps retry', app))}`,
    }),
  },
  'app-rolled-back': {
    gravity: 'warning',
    title: 'An app undid a change',
    words: ({
      app,
      error,
      triesLater,
      hasWorked = true,
      isRestored,
      isRelease,
    }: AppFailure & {
      readonly triesLater?: boolean;
      readonly hasWorked?: boolean;
      readonly isRestored?: boolean;
      readonly isRelease?: boolean;
    }) =>
      say`${app} undid a change: ${error}. It has ${hasWorked ? 'its last good values' : isRestored ? 'not worked since the restore' : 'never worked here'}${triesLater ? ', and tries again by itself: wait' : isRelease ? ': deploy a fix' : ': set another value'}, or ${run(step('apps retry', app))}`,
    memberIs: 'failing',
    ofApp: ({ app, names, failure }, member) => ({
      reason: `undid ${names === '' ? `a change of ${app}` : names}${after(':', failure)}`,
      next: say`${names.split(', ').includes(`app-${app}`) ? 'deploy a fix' : 'publish another value'}; ${onIt(member, ctlStep('apps show', app))} says more, and ${atMachine(member, step('apps retry', app))} tries this one again`,
      form: 'deed',
    }),
  },
  'mapping-incompatible': {
    gravity: 'warning',
    title: 'A value does not fit its app',
    words: (
      { app, appParam, groveParam }: Following & { readonly groveParam?: string },
      misfit: string,
      isUnreadableSecret: boolean,
    ) => {
      // `misfit` says why the app cannot use the value. For a secret that this node cannot read, `misfit`
      // already ends with advice, so do not also advise publishing another value.
      const other =
        groveParam === memberLabelName ? 'Rename this member on the leader' : 'Publish another value';
      const remedy = isUnreadableSecret ? 'If the app can do without it,' : `${other}, or`;
      return say`${appParam} of ${app} keeps its last good value: ${misfit}. ${remedy} ${run(step('grove unmap', app, appParam))}`;
    },
    memberIs: 'failing',
    ofMember: (member) => ({
      reason: 'a value does not fit one of its apps, which keeps the last good one',
      next: say`publish another value; ${onIt(member, ctlStep('grove mappings'))} says which one does not fit`,
    }),
    ofApp: ({ app, names }, member) => ({
      reason: `${app} cannot take ${refusedText(names)}, and keeps the last good one`,
      next: say`${names === memberLabelName ? 'rename the member' : 'publish another value'}; ${onIt(member, ctlStep('grove mappings'))} says why this one does not fit`,
    }),
  },
  'config-refused': {
    gravity: 'warning',
    // Send no notification for this problem. The node's report also lists the refused values as one of its
    // `troubles`, and the notifier learns of them there.
    notify: 'never',
    title: 'A program refuses its values',
    words: (config: RefusingConfig, reason: string) =>
      say`${refusalText(config)} (${reason}). Publish values that fit`,
  },
  'secret-for-others': {
    gravity: 'warning',
    notify: 'never',
    title: 'A program watches a secret for other members',
    words: (name: string, members: string | null) =>
      say`${members === null ? 'this program' : `the program on ${members}`} watches ${name}, which is a secret for other members, and gets no value. If it needs one, ${run(step('grove param set', name, ...secretArguments, '--on', 'MEMBER'))} on the leader`,
  },
  'file-differs': {
    gravity: 'warning',
    notify: 'unless-held',
    title: 'A file of an app was changed',
    words: ({ app, difference }: { app: string; difference: string }) =>
      say`${app} is not as it is declared: ${difference}. See ${step('apps diff', app)}; ${step('apps run', app)} puts it right`,
    memberIs: 'failing',
    ofMember: (member) => ({
      reason: 'a file of an app was changed by hand',
      next: say`${runOn(member, 'apps list')}, which names the app`,
    }),
    ofApp: ({ app }, member) => ({
      reason: `a file of ${app} was changed by hand`,
      next: runOn(member, 'apps diff', app),
      form: 'state',
    }),
  },
  'param-missing': {
    gravity: 'warning',
    title: 'An app follows a param that does not exist',
    words: (
      follower: Following | { members: string },
      facts: { name: string; othersHaveIt: boolean; isSecret?: boolean; only?: Member | undefined },
    ) => {
      const { name, othersHaveIt, isSecret, only } = facts;
      const missing = `${name}, which ${othersHaveIt ? 'only other members have' : 'the grove does not have'}`;
      // Advise setting the missing param on one member only. If it were set for the whole grove, every new
      // site would start with that value instead of getting its own.
      const on = only === undefined ? 'MEMBER' : { fingerprint: only.fp, label: only.label };
      const set = step('grove param set', name, ...(isSecret ? secretArguments : ['VALUE']), '--on', on);
      const other = othersHaveIt
        ? ''
        : ' Leave out --on only if all members share the value, or correct the name in the definition.';
      const row = "Add the site's row or entry to the params file";
      if ('members' in follower)
        return say`apps on ${follower.members} follow ${missing}. ${row}, or ${run(set)}.${other} ${emptyDefault}`;
      const { app, appParam } = follower;
      return say`${appParam} of ${app} follows ${missing}. ${row}, ${atMachine({ on: 'leader' }, run(set))} on the leader, or ${run(step('grove unmap', app, appParam))} here.${other} ${emptyDefault}`;
    },
    memberIs: 'failing',
    ofApp: ({ app, names }) => ({
      reason: `${app} follows ${names}, which the grove does not have for this member`,
      next: say`set the param on the leader, correct the name that ${app} follows, or give an optional app param default_value: ""`,
    }),
  },
  'window-unreadable': {
    gravity: 'warning',
    title: 'A maintenance window cannot be read',
    words: (app: string, param: string, reason: string) =>
      say`changes of ${app} wait, because its window ${param} ${reason}. A window is a param of the grove with ${windowExamples}`,
    memberIs: 'failing',
    ofApp: ({ app, names }) => ({
      reason: `${app} takes no change without its window ${names}`,
      next: say`set ${names} to ${windowExamples}`,
    }),
  },
  'app-awaits-peer': {
    gravity: 'warning',
    title: 'A restored app waits for a peer',
    words: (app: string) =>
      say`${app} waits for a peer: this node was restored or copied, and its release may be older than the service's data. Connect the machine. To start it with the values that it has all the same, ${run(step('apps run', app))}`,
  },
  'window-overdue': {
    gravity: 'warning',
    title: 'A change has waited eight days for its window',
    words: (app: string, param: string) =>
      say`a change of ${app} has waited eight days for the window ${param}. On the leader, set ${param} to hours in which this machine is on`,
    memberIs: 'failing',
    ofApp: ({ app, window }) => ({
      reason: `${app} has waited eight days for its window${window}`,
      next: say`set that window to hours in which the machine is on`,
    }),
  },
  'fetch-no-room': stuckFetch('The files of an app do not fit on the disk', 'has no room for its files'),
  'fetch-stalled': stuckFetch('The files of an app do not arrive', 'does not get its files'),
  'source-lacking': {
    gravity: 'warning',
    notify: 'as-leader',
    title: 'This node lacks files that others need',
    words: (source: string, fetch: FetchProgress) =>
      say`this node lacks ${source}, and is fetching the files from its peers (${fetchText(fetch)}). If that does not end, ${obstacleWords(fetch).remedy}`,
  },
  'file-shared': {
    gravity: 'warning',
    title: 'Two apps write one file',
    words: ({ target, apps }: { target: string; apps: readonly string[] }) =>
      say`${target} is written by ${apps.join(' and ')}: the last one wins. Take it out of one of them with ${step('apps apply')}`,
  },
  'definition-refused': {
    gravity: 'warning',
    title: 'The file of an app was refused',
    words: ({ path, why }: { path: string; why: string }) =>
      say`${path} was not applied, and its app goes on as it was: ${why}`,
    memberIs: 'failing',
    ofMember: (member) => ({
      reason: 'the definition of an app was refused',
      next: say`${runOn(member, 'status')}, which says why`,
    }),
    ofApp: ({ app }, member) => ({
      reason: `the definition of ${app} was refused`,
      next: say`${runOn(member, 'status')}, which says why`,
      form: 'state',
    }),
  },
  'app-unhealthy': {
    gravity: 'warning',
    title: 'An app is unhealthy',
    words: ({ app, error, isConfig }: AppFailure & { readonly isConfig?: true }) =>
      say`${app} is unhealthy, because its health check keeps failing: ${error}. Its values stay${isConfig ? '' : say`; ${step('apps run', app)} runs its steps again`}`,
    memberIs: 'failing',
    ofMember: () => ({
      reason: 'an app is unhealthy',
      next: say`see ${atMachine({ on: 'leader' }, ctlStep('apps fleet'))} on the leader`,
    }),
    ofApp: ({ app }) => ({
      reason: `${app} is unhealthy, because its health check keeps failing`,
      next: say`see ${atMachine({ on: 'leader' }, ctlStep('apps fleet', app))} on the leader`,
    }),
  },
  'app-no-signers': refusedApp(
    'This machine trusts no signer of apps',
    'the machine trusts no signer',
    () => say`as root on the machine, ${run(step('apps trust'))} with the key`,
  ),
  'app-untrusted-key': refusedApp(
    'An app is signed by a key that is not trusted',
    'it is signed by a key that the machine does not trust',
    () => say`sign it with a key in the machine's /etc/seedling/app-signers`,
  ),
  'app-not-for-machine': refusedApp(
    'An app is not meant for this machine',
    'it is not meant for this machine',
    (app) => say`give the member an empty value of app-${app}, or as root make the file that only_with names`,
  ),
  'app-is-local': refusedApp(
    'A local app has the name of an assigned one',
    'a local app has its name',
    (app) => say`sign the definition that the machine runs, or remove the local app ${app} there`,
  ),
  'app-refused': refusedApp(
    'An assigned app was refused',
    'its signed definition was refused',
    () => say`fix the cause, or publish another definition`,
  ),
  'signers-differ': {
    gravity: 'warning',
    notify: 'as-leader',
    title: 'Members trust other signing keys than the newest list has',
    words: (
      { differing, silent }: { differing: readonly string[]; silent: readonly string[] },
      newest: string,
    ) => {
      const others = differing.length === 0 ? '' : ` Other keys are trusted on ${listed(differing)}.`;
      const unknown = silent.length === 0 ? '' : ` The keys of ${listed(silent)} are not reported.`;
      return say`a retired signing key may still be trusted. The newest is ${newest}.${others}${unknown} Publish the newest list for these members too; ${step('apps signers')} shows the keys of each`;
    },
  },
  'signer-removed': {
    gravity: 'warning',
    notify: 'as-leader',
    title: 'Apps are signed by a key that has left the list',
    words: (apps: readonly string[], signers: readonly string[]) =>
      say`the list of signers lacks ${listed(signers)}, so a new or restored machine refuses the apps that were signed with it. Sign these again with a present key, and publish them: ${apps.join(', ')}`,
  },
  'certificate-ends': {
    gravity: 'warning',
    notify: 'as-leader',
    title: 'A certificate needs renewal',
    words: (ending: { places: string; areSeveral: boolean; at: string; hasEnded: boolean }) =>
      say`the ${ending.areSeveral ? 'first of the certificates' : 'certificate'} in ${ending.places} ${ending.hasEnded ? 'expired' : 'expires'} at ${ending.at}: publish a new certificate and its key together with ${step('grove apply', 'FILE')}, or unset a param that is no longer used`,
  },
  'param-unfit': {
    gravity: 'warning',
    notify: 'as-leader',
    title: 'A param does not fit its kind',
    words: ({ name, flaw }: { name: string; flaw: string }) =>
      say`the value of the param ${name} ${flaw}: apps do not take it. Set it again with ${step('grove param set', name)}`,
  },

  // Problems with membership and keys.
  revoked: {
    gravity: 'grave',
    title: 'This node was revoked',
    words: () =>
      say`the leader revoked this node. Its params stay as they were. When it is invited again, it comes back by itself, within seconds if the leader can dial it and else within ten minutes; to join another grove, ${run(step('grove leave'))} first`,
  },
  'suspected-revoked': {
    gravity: 'grave',
    title: 'This node was perhaps revoked',
    words: ({ leads }: { leads: boolean }) =>
      leads
        ? say`this node acts as the leader, but a member says that another leader revoked it: what it publishes may reach nobody, so it refuses changes while no linked member follows it. Look at ${atMachine({ on: 'member' }, step('grove status'))} on a member`
        : say`other members say that this node was revoked, but it has not seen the proof: ask the operator of the leader`,
  },
  'key-mismatch': {
    gravity: 'grave',
    title: 'This node has another key than its grove knows',
    words: () =>
      say`the grove in the database has no member with the key of this node: put the oi.key back that belongs to it, or ${run(step('grove leave'))} and join with a new invite`,
  },
  'identity-conflict': {
    gravity: 'warning',
    title: 'Two processes use one key',
    words: (whose: string, copy: Machine) =>
      say`two processes use the key of ${whose}: a data directory was copied, or the key was stolen. Stop one of them, and give a copy its own key with ${atMachine(copy, programStep('seedlingd', '--new-identity'))}`,
  },
  'replaced-runs': {
    gravity: 'warning',
    notify: 'as-leader',
    title: 'A replaced machine still runs',
    words: ({
      label,
      key,
      refuser,
      at: atMachine,
    }: {
      label: string;
      key: string;
      refuser: string;
      at: string;
    }) =>
      say`the machine that was ${label} before it was replaced (${key}) still runs: ${refuser} refused its key at ${atMachine}. Its apps may take data that the new machine lacks: save that data, and switch the old machine off. This warning ends a day after its last attempt`,
  },
  'actor-failing': {
    gravity: 'warning',
    title: 'A worker of the node keeps failing',
    words: ({ name, error }: { readonly name: string; readonly error: string }) =>
      say`the actor ${name} keeps failing, and is started again after a pause. Versions are not affected. Its last error: ${error}`,
  },
  'not-enrolled': {
    gravity: 'warning',
    title: 'This node could not join its grove yet',
    words: (why: string) => say`this node could not join with its token yet, and keeps trying: ${why}`,
  },
  'foreign-token': {
    gravity: 'warning',
    title: 'The token is for another grove',
    words: () =>
      say`the option \`join\` has a token of another grove, and is ignored: this node stays in its grove, and has that grove's values. Correct the option, or start the node with a new data directory`,
  },
  'keys-file': {
    gravity: 'warning',
    title: 'A line of authorized_keys cannot be used',
    words: (mistake: string) => say`${mistake}`,
  },
  'key-legacy': {
    gravity: 'warning',
    title: 'What a revoked key made still works',
    words: ({
      fingerprint,
      label,
      keys,
      tokens,
    }: {
      fingerprint: string;
      label: string;
      keys: readonly { label: string; role: string }[];
      tokens: readonly { id: string }[];
    }) => {
      const made = [
        ...keys.map((key) => `the ${key.role} key ${key.label}`),
        ...tokens.map(({ id }) => `the token ${id}`),
      ];
      return say`the key ${label} is revoked, but what it made still works: ${listed(made)}. To end that, run ${step('keys revoke', { fingerprint }, '--cascade')}; to keep it, ${run(step('grove dismiss', { fingerprint }))}`;
    },
  },
  'keys-unconfirmed': {
    gravity: 'warning',
    title: 'A restore brought operator keys back',
    words: (labels: readonly string[]) =>
      say`this node was restored from a backup or an older copy, and nobody has confirmed its operator keys, of which one may have been revoked since: ${listed(labels)}. Read ${step('keys list')}, run ${step('keys revoke')} for each key that should not work, then ${step('keys confirm')}`,
  },

  // Problems with the leader.
  fork: {
    gravity: 'grave',
    title: 'The leader signed one version twice',
    words: () =>
      say`the leader signed two different contents as one version: its key is used twice, or it was restored from a backup. See ${ctlStep('events')}`,
  },
  'removed-key-can-lead': {
    gravity: 'warning',
    notify: 'as-leader',
    title: 'A revoked key can still lead',
    words: (
      { name, short, hasLed }: { name: string; short: string; hasLed: boolean },
      hasRecoveryKey: boolean,
    ) => {
      const right = hasLed ? 'as a former leader' : 'with the grant of an earlier leader';
      const recover = step('grove take-over', '--recovery-key', 'FILE');
      const steps = hasRecoveryKey
        ? run(recover)
        : say`${run(step('grove recovery-key create', 'FILE'))} and then ${recover}`;
      // The suggested `grove revoke` names the key by its fingerprint, because a new member may now have the
      // same label.
      return say`${name} was revoked, but its key can still take the grove ${right}. Only a recovery ends that: ${steps} here. If the machine is destroyed, ${run(step('grove revoke', short, '--destroyed'))}`;
    },
  },
  'recovery-key-needed': {
    gravity: 'warning',
    notify: 'as-leader',
    title: 'A second key can lead, and there is no recovery key',
    words: (names: readonly string[]) =>
      say`${listed(names)} can take over, and the grove has no recovery key: a thief of such a machine could make one, and keep the grove for good. Here, ${run(ctlStep('grove recovery-key create', 'FILE'))}`,
  },
  'recovery-key-on-node': {
    gravity: 'warning',
    notify: 'as-leader',
    title: 'The recovery key has not left the machine that made it',
    words: (place: { path: string } | { label: string; file: string; member: string | null }) => {
      const moveOut = run(ctlStep('grove recovery-key create', 'FILE'));
      if ('path' in place)
        return say`the grove's recovery key is in ${place.path} and in this node's backups, so it would be stolen with them. To move it out, ${moveOut}`;
      const { label, file, member } = place;
      const there =
        member === null
          ? ''
          : say` If ${label} still runs, ${onIt({ on: 'member', fingerprint: member }, moveOut)}.`;
      return say`the grove's recovery key was made on ${label}, and nobody is known to have moved it out. It cannot be replaced.${there} The key is the file ${file} in that node's data directory, and in a directory into which you restore its backup. When you have the key, ${run(ctlStep('grove recovery-key confirm', 'FILE'))} here. If it is lost, only ${step('grove found-again')} gives the members a grove with a new one`;
    },
  },
  'changes-undone': {
    gravity: 'warning',
    notify: 'as-leader',
    title: 'The grove went on without some changes',
    words: (
      { seq, hash }: { seq: number; hash: string },
      lost: LostChanges | { heardThrough: string | null },
    ) => {
      const dismiss = run(step('grove dismiss', hash));
      if (!('heardThrough' in lost) && lost.isBaseUnknown)
        return say`the grove went on without version ${seq} (${hash}). This leader lacks the version at which the two sides parted, so it cannot tell which changes are undone. ${lostChanges(lost, hash)}Compare ${step('grove payload', '--seq', hash)} with the version in force, then ${dismiss}`;
      if (!('heardThrough' in lost))
        return say`the grove went on without version ${seq} (${hash}), and changes of it are undone. ${lostChanges(lost, hash)}To leave everything as it is now, ${dismiss}`;
      const through = lost.heardThrough === null ? '' : `, heard through ${lost.heardThrough},`;
      return say`a member${through} says that it held a version ${seq} (${hash}) which this leader does not have, and has not shown it with its signature. Check ${step('grove members')} and ${step('grove params')}, then ${dismiss}`;
    },
  },
  'unlisted-members': {
    gravity: 'warning',
    notify: 'as-leader',
    title: 'Nodes that the backup does not list dial this leader',
    words: (
      names: string,
      { address, fingerprint, leader }: { address: string; fingerprint: string; leader: string },
    ) =>
      say`this leader was restored from a backup, and is dialled by nodes that the backup does not list (${names}). If they joined after the backup, publish nothing, and take their newer version, which is accepted only under this leader's own signature: ${step('grove join', '--instead', address, fingerprint, leader)}. If that address does not answer, give the port on which the node listens`,
  },
  'trial-paused': {
    gravity: 'warning',
    notify: 'never',
    title: 'A trial is paused',
    words: (trial: { subject: string; reason: string; hasFailed: boolean; hasMembers: boolean }) => {
      const { subject, reason } = trial;
      if (trial.hasFailed)
        return say`the trial of ${subject} has failed, and is not aborted yet: ${reason}. The leader keeps trying`;
      const abort = step('grove trial abort');
      const steps = trial.hasMembers
        ? say`${run(step('grove trial resume'), 'Run')}, ${step('grove trial promote')} with \`--accept not-passed\`, or ${abort}`
        : say`${run(abort, 'Run')}, and try the change on other members`;
      return say`the trial of ${subject} is paused: ${reason}. ${steps}`;
    },
  },
  'may-go-back': {
    gravity: 'warning',
    notify: 'never',
    title: 'An upgrade may still go back',
    words: ({ path, until }: { path: string; until: string | null }) =>
      say`this node is being upgraded and may still go back to its earlier data${after(' until', until)}, so it accepts no change: try again then. If no upgrade runs (${programStep('systemctl', 'status', 'grove-upgrade')}), delete ${path}`,
  },
  holding: {
    gravity: 'warning',
    notify: 'never',
    title: 'The leader waits before it publishes',
    words: (aloneAfter: 'restore' | 'copy' | null) => {
      const { words, risk } = guardTable.holding;
      const why = aloneAfter
        ? words({ after: aloneAfter })
        : 'the leader waits up to 30 s for members, or for a newer version that one of them holds, before it publishes';
      return say`${why}. With \`--accept holding\`, ${risk}`;
    },
  },

  // Problems with the disk.
  'damaged-rows': {
    gravity: 'warning',
    title: 'Part of the database cannot be read',
    words: ({ table, rows }: { table: string; rows: number }) =>
      table === 'grove_versions'
        ? say`${rows} earlier ${rows === 1 ? 'version is' : 'versions are'} damaged on this disk and left out of ${step('grove history')}. The params in force are not affected. ${lookAtDisk}`
        : say`${rows} ${rows === 1 ? 'row' : 'rows'} of ${table} cannot be read and ${rows === 1 ? 'is' : 'are'} left out: the disk, or whoever wrote to the database, damaged it. The node serves on; restore the database from a backup, or let this node leave and join again`,
  },
  'store-repaired': {
    gravity: 'warning',
    title: 'The disk damaged the stored grove',
    words: (parts: readonly string[], behind: { seq: number; lostSeq: number } | null) =>
      behind === null
        ? say`the disk had damaged parts of the stored grove (${parts.join(', ')}), which are repaired. ${lookAtDisk}`
        : say`the disk damaged parts of the stored grove (${parts.join(', ')}): version ${behind.seq} is in force until a member sends version ${behind.lostSeq}. ${lookAtDisk}`,
  },
  'record-unwritable': {
    gravity: 'warning',
    title: 'The record for healing cannot be written',
    words: (facts: { error: string } | { members: string }) =>
      'error' in facts
        ? say`the record beside the database cannot be written, so a healing would bring back an older state: ${facts.error}`
        : say`the record beside the database cannot be written on ${facts.members}, so a healing would bring back an older state: have the disk and the owner of record.1 and record.2 checked`,
    memberIs: 'failing',
    ofMember: (member) => ({
      reason: 'it cannot write the record from which it would heal its database',
      next: say`${runOn(member, 'status')}, which says why`,
    }),
  },
  'writes-lost': {
    gravity: 'warning',
    notify: 'as-leader',
    title: "The leader's disk lost writes",
    words: ({ at: when, id }: { at: string; id: string }) =>
      say`this node found at ${when} that its database had lost writes. Revocations still hold, and members send lost versions again. The newest tokens, events and lines of the audit log may be gone. ${lookAtDisk}. When you have seen this, ${run(ctlStep('grove dismiss', id))}`,
  },
  'store-healed': {
    gravity: 'warning',
    title: 'A damaged database was healed',
    words: (
      { at: when, lost }: { at: string; lost: string | null },
      member: { label: string; id: string } | null,
    ) => {
      const healed = `${member?.label ?? 'this node'} healed its damaged database at ${when}, and lost ${lost ?? 'nothing'}`;
      return member === null
        ? say`${healed}. ${lookAtDisk}`
        : say`${healed}. Its disk may be failing. When you have seen this, ${run(ctlStep('grove dismiss', member.id))}`;
    },
  },
  'network-disk': {
    gravity: 'warning',
    title: 'The database is on a network disk',
    words: ({ dataDir, network }: { dataDir: string; network: string }) =>
      say`${dataDir} is on a network file system (${network}), which can damage the database: stop the node, move the directory to a local disk, and start it there`,
  },
  'events-unreadable': {
    gravity: 'warning',
    title: 'The log of events cannot be read',
    words: (error: string) => say`events could not be read: ${error}`,
  },
  'notify-failing': {
    gravity: 'warning',
    notify: 'never',
    title: 'Messages do not reach their receiver',
    words: ({ failures, cause }: { failures: number; cause: string }) =>
      say`the last ${failures} messages to the URL of the option notify have failed (${cause}), so nobody hears of troubles. The node keeps trying: check the receiver and the way to it, or correct the URL and restart the node`,
  },
  'no-address-file': {
    gravity: 'warning',
    title: 'Commands on this machine do not find the node',
    words: ({ path, reason, retryMs }: { path: string; reason: string; retryMs: number }) =>
      say`${path} cannot be written, so that seedling-ctl on this machine does not find this node (${reason}): make room on its disk, or make the directory writable. It is tried again every ${retryMs / 1_000} s`,
  },

  // Problems with the network.
  'loopback-only': {
    gravity: 'warning',
    notify: 'never',
    title: 'Nobody can reach this node',
    words: () =>
      say`this node listens on loopback only: it can neither reach other machines nor be reached by them. To change that, start it with --listen ADDR:PORT${unquoted(programStep('seedlingd', '--listen', 'ADDR:PORT'))}`,
  },
  'no-links': {
    gravity: 'warning',
    title: 'No other member is linked',
    words: ({ mayBeNat }: { mayBeNat: boolean }) => {
      const plain = say`no other member is linked: see ${step('grove peers')} for the last error of each`;
      return mayBeNat
        ? say`${plain}. Nobody has dialled this node since its start, and no member has answered its dials. ${natWaysOut}`
        : plain;
    },
  },
  'dpkg-broken': {
    gravity: 'warning',
    title: 'dpkg has unfinished packages',
    words: (packages: readonly string[]) =>
      say`dpkg has left ${packages.slice(0, 10).join(', ')} unfinished, so security updates and upgrades fail: \`dpkg --configure -a\` shows the cause`,
    ofMembers: (members) =>
      say`dpkg has unfinished packages on ${members}, so security updates and upgrades fail there. \`diagnose --on MEMBER\` names them: list a version that works, or NAME-, in the packages of an app`,
  },
  'revoked-listed': {
    gravity: 'warning',
    title: 'A revoked member is listed again',
    words: (labels: readonly string[]) =>
      say`the former grove had revoked ${listed(labels)}, and this grove lists them: run \`revoke\` on the leader before the next secret`,
    ofMembers: (members) =>
      say`${members} knew a member of this grove as revoked. \`diagnose --on MEMBER\` names it: run \`revoke\` before the next secret`,
  },
  'secret-readable': {
    gravity: 'warning',
    title: 'Every user can read a secret',
    words: ({ app, target }: { app: string; target: string }) =>
      say`${target} of ${app} has a secret, and every user can read it: give it mode: "0600", or the service's group and mode: "0640". With mode: "0644" it stays open, as it must on a disk that ignores modes`,
    ofMembers: (members) =>
      say`every user can read a file with a secret on ${members}. \`diagnose --on MEMBER\` names it: give it a \`mode\` in its definition, and the service's \`group\``,
  },
  'disk-low': {
    gravity: 'warning',
    title: 'A disk is nearly full',
    words: (directories: readonly string[]) =>
      say`the disk of ${directories.join(' and that of ')} is nearly full: make room, until more than 15 % or 3 GiB are free, and 15 % or 30,000 of its inodes`,
    ofMembers: (members) =>
      say`a disk is nearly full on ${members}. \`diagnose --on MEMBER\` shows the free space: publish a signed app that makes room there`,
  },
  'hub-full': {
    gravity: 'warning',
    title: 'A hub takes no more members',
    words: (hub: string) =>
      say`${hub} has as many inbound links as its inbound_links_max allows, and refuses further members. Raise or remove that option and restart the node, or add a second member that others can dial`,
  },
  'no-ipv4': {
    gravity: 'warning',
    title: 'No IPv4 over UDP',
    words: (port: number) =>
      say`this system gives [::]:${port} no IPv4 over UDP (net.ipv6.bindv6only is 1): members with IPv4 addresses are linked over TCP alone. Run ${programStep('sysctl', '-w', 'net.ipv6.bindv6only=0')}, write that into /etc/sysctl.d too, and restart the node`,
  },
  'peer-behind': {
    gravity: 'warning',
    title: 'A linked member stays behind',
    words: (
      { name, fingerprint, theirs }: { name: string; fingerprint: string; theirs: number },
      ours: number,
    ) =>
      say`${name} is linked and stays behind: it has version ${theirs}, this node ${ours}. See ${onIt({ on: 'member', fingerprint }, step('grove status'))}; if it lists nothing, the network between the two loses long messages`,
  },
  'tcp-port-taken': {
    gravity: 'warning',
    title: 'Members without QUIC cannot link here',
    words: (error: string) => say`${error}`,
  },

  // Advice, which does not mean that anything is wrong.
  'no-recovery-key': {
    gravity: 'advice',
    title: 'The grove has no recovery key',
    words: () =>
      say`if this machine is lost, nobody can publish: ${run(ctlStep('grove recovery-key create', 'FILE'))}, and keep the file off the machines`,
  },
  'hours-unclear': {
    gravity: 'advice',
    title: 'The hours of a window have two meanings',
    words: ({ places, text, doubt, read }: Record<'places' | 'text' | 'doubt' | 'read', string>) =>
      say`the window ${places} is "${text}", which ${doubt}. This release reads it as "${read}", and releases before 0.6.0 may read it otherwise. Set it again in the form that you mean`,
  },
  'machines-refused': {
    gravity: 'advice',
    title: 'Machines asked to join, and were refused',
    words: (machines: readonly { fingerprint: string; host: string | null; token: string | null }[]) => {
      const names = machines.map(({ fingerprint, host, token }) =>
        token === null
          ? `${fingerprint.slice(0, 12)} (showed no token of this leader)`
          : `${fingerprint.slice(0, 12)} (${host}, token ${token})`,
      );
      return say`these machines asked to join and were refused: ${listed(names)}. ${step('grove token refused')} says why, and prints the command that admits each`;
    },
  },
  'source-only-here': {
    gravity: 'advice',
    title: 'Only the leader holds some files',
    words: (sources: readonly string[]) =>
      say`only the leader holds ${listed(sources)}: no other member has reported a copy, and backups leave files out. Keep the originals, or name a standby, which fetches every source`,
  },
  'handed-over': {
    gravity: 'advice',
    title: 'The next leader does not lead yet',
    words: ({ name, notBefore }: { name: string; notBefore: string | null }) =>
      say`the grove is handed over to ${name}, which does not lead it yet: nobody can publish until then. See that ${name} runs; ${notBefore === null ? '' : `from ${notBefore} on, `}${step('grove take-over')} on this node keeps the grove here`,
  },
  'set-aside': {
    gravity: 'advice',
    title: 'Versions of this node are set aside',
    words: (leader: string, count: number) =>
      say`${leader} took over, and ${count} of the versions that only this node had published are set aside: ${step('grove history')} shows them. Publish the changes that you still want again on ${leader}`,
  },
  'secrets-exposed': {
    gravity: 'advice',
    title: 'A former reader knows secrets',
    words: (
      whoWent: string,
      {
        certain,
        possible,
        late,
      }: {
        certain: readonly string[];
        possible: readonly string[];
        late: readonly { secret: string; members: string }[];
      },
    ) => {
      const reading = [
        ...(certain.length === 0 ? [] : [`could read ${certain.join(', ')}`]),
        ...(possible.length === 0
          ? []
          : [`may have read ${possible.join(', ')} in versions that this node lacks`]),
      ];
      const head = `${whoWent} and ${reading.join(', and ')}`;
      const awaited = late.map(
        ({ secret, members }) => `the new value of ${secret} is not in force on ${members}`,
      );
      if (late.length > 0 && late.length === certain.length + possible.length)
        return say`${head}: ${awaited.join(', and ')}; ${step('rollout')} says why`;
      return say`${head}: ${awaited.map((text) => `${text}; `).join('')}set new values, and change them where they are used${unquoted(setSecret())}`;
    },
  },
  'secrets-unreadable': {
    gravity: 'advice',
    title: 'The leader cannot read a secret',
    words: (places: readonly string[], { hasLevels }: { hasLevels: boolean }) =>
      say`this node leads, but cannot read ${places.join(', ')}, and so not pass it on to new members: set it again with ${hasLevels ? setSecret('[--on GROUP|MEMBER]') : setSecret()}`,
  },
  'param-empty': {
    gravity: 'advice',
    title: 'A required param is empty',
    words: (name: string, requiredBy: string) =>
      say`${name} is empty, and is required by ${requiredBy}. An empty text counts as a value, so no default replaces it: set a value, or unset it to get the default${unquoted(step('grove params', '--all'))}`,
  },
  'single-hub': {
    gravity: 'advice',
    title: 'The grove depends on one hub',
    words: (hub: string) =>
      say`the grove depends on one hub: ${hub} is the only member that is known to take dials, and while it is off no change reaches the members behind NAT. Add a second member with a public address${unquoted(step('grove peers'))}`,
  },
  'room-low': {
    gravity: 'advice',
    title: 'The grove is nearly full',
    words: ({
      bytes_used,
      bytes_max,
      bytes_left,
      members_left,
      params_left,
      isShortOfBytes = true,
    }: Room & { readonly isShortOfBytes?: boolean }) => {
      const state =
        bytes_used > bytes_max
          ? `the grove is full: with the keys of secrets for all members it needs ${bytes_used} of ${bytes_max} bytes, so a member may wait for its key`
          : `the grove is nearly full: ${bytes_left} of ${bytes_max} bytes are left, room for ${members_left} more members, and at most ${params_left} more params`;
      const raise = isShortOfBytes
        ? say`. A standby, a hand-over and a trial need room too: ${moreRoom(bytes_max)}`
        : '';
      return say`${state}. Shorten or unset params, set secrets --for the members that need them, or revoke members that are gone${unquoted(step('grove params', '--all'))}${raise}`;
    },
  },
} satisfies { readonly [code: string]: ProblemEntry };

type LostKind =
  | 'revoked'
  | 'invited'
  | 'standbysRemoved'
  | 'leaderRemoved'
  | 'standbysAdded'
  | 'params'
  | 'secrets'
  | 'leftGroups'
  | 'joinedGroups'
  | 'trialsEnded'
  | 'trialsBegun';

/**
 * The changes that were lost when the grove discarded a version. For each kind of change, it lists the names
 * of the affected members, params or trials.
 */
export type LostChanges = { readonly [Kind in LostKind]: readonly string[] } & {
  readonly blocksSecrets: boolean;
  readonly isBaseUnknown: boolean;
};

function lostChanges(lost: LostChanges, hash: string): Wording {
  const refused = (role = '') =>
    lost.blocksSecrets ? `; until then new secrets that they could open${role} are refused` : '';
  const kinds: readonly (readonly [LostKind, what: string, remedy: Wording | string])[] = [
    ['revoked', 'Revoked there and members again', say`${step('grove revoke')} them again${refused()}`],
    ['invited', 'Invited or renamed there', 'do that again'],
    [
      'standbysRemoved',
      'Removed as standbys there and standbys again',
      say`${step('grove standby remove')} them again${refused(' as standbys')}`,
    ],
    [
      'leaderRemoved',
      'Removed as a standby there and the leader now',
      say`${step('grove hand-over')} gives the grove to another member`,
    ],
    ['standbysAdded', 'Added as standbys there', say`add them again: ${step('grove standby add')}`],
    ['params', 'Params', say`${step('grove revert', hash, 'NAME')} brings one back`],
    ['secrets', 'Secrets', 'set or unset them again'],
    [
      'leftGroups',
      'Taken out of a group there and in it again',
      say`${step('grove group remove')} them again${refused()}`,
    ],
    ['joinedGroups', 'Added to a group there', say`${step('grove group add')} them again`],
    ['trialsEnded', 'Trials that ended there and are pending again', run(step('grove trial'), 'see')],
    ['trialsBegun', 'Trials that began there', 'their members have the earlier values again'],
  ];
  return joinWordings(
    kinds.map(([kind, what, remedy]) =>
      lost[kind].length === 0 ? '' : say`${what}: ${listed(lost[kind])} (${remedy}). `,
    ),
  );
}

function setSecret(...options: readonly string[]): Wording {
  return step('grove param set', 'NAME', ...secretArguments, ...options);
}

/**
 * Builds the phrase for the values that an app has refused, such as "the value of port". `names` has the
 * names of their params. It may be empty, because a member's report has a size limit and may have left them
 * out.
 */
function refusedText(names: string): string {
  if (names === memberLabelName) return "the member's label";
  return names === '' ? 'a value' : `the value of ${names}`;
}

function listed(names: readonly string[]): string {
  return fewOf(names, namedMax);
}

function times(count: number): string {
  return count === 1 ? 'once' : `${count} times`;
}

function after(separator: string, text: string | null): string {
  return text === null ? '' : `${separator} ${text}`;
}
