/**
 * Turns the verdicts of `rollout` and the problems of `status` into findings: the things that a notifier
 * tells people about. It judges nobody anew. It only leaves out what belongs to an ordinary day, and says
 * where the node cannot know.
 *
 * What must always hold: each trouble has a finding of its own, so that no trouble hides another. A finding
 * is about a member that is away, one app or one problem on one machine, a trial, or the leader's silence.
 */
import {
  type AppTrouble,
  detailsOf,
  groupedBy,
  listedAppsOf,
  meaningOf,
  type ProblemCode,
  problemEntry,
  problemTable,
  someOf,
} from '../../../../node/protocol/index.ts';
import type { Described } from '../../../../node/protocol/problems/problem.ts';
import { troublesOf } from '../app-troubles.ts';
import type { JudgedMember } from '../grove-verdicts.ts';
import type { Said, VerdictCause } from '../member-status.ts';

/** The part of a finding that its all-clear needs. */
export interface TroubleSubject {
  /** `problem`: of this node, or of the whole grove. */
  readonly kind: 'member' | 'trial' | 'problem';
  /** The member's label, the trial's number, or the problem's title. */
  readonly name: string;
  /** The state of a member or a trial, such as `off`. Release 0.12.0 did not store it. */
  readonly state?: string;
  /** The name of an app, or the title of a member's problem. */
  readonly what?: string;
  /** Of a problem: the node sees it only because it leads. */
  readonly isOfGrove?: boolean;
  /** Only in the notes of release 0.12.0, where one finding stood for all these apps. */
  readonly apps?: readonly string[];
}

export interface TroubleFinding extends TroubleSubject {
  /**
   * The alarm shows this text instead of `what`. It quotes no output, and no message but a program's refusal
   * and that of `certificate-ends`.
   */
  readonly detail?: string;
}

/** By a key that stays the same while the state and the words of a finding change. */
export type Told = { readonly [key: string]: TroubleSubject };

/** What a node knows at one moment. */
export interface NodeKnowledge {
  readonly ownFingerprint: string;
  readonly leads: boolean;
  readonly hasLink: boolean;
  readonly members: readonly JudgedMember[];
  readonly problems: readonly Described<ProblemCode>[];
  /** Set only on a member that does not lead. `isSilent` is null while the leader has not been heard yet. */
  readonly leader: { readonly label: string; readonly isSilent: boolean | null } | null;
  /** `hasFailed`: the leader keeps trying to abort it. */
  readonly pausedTrial: { readonly id: number; readonly hasFailed: boolean } | null;
  /** Why a config of this member refuses its values. Without it, a finding names only the params. */
  readonly refusalOf?: (fingerprint: string, app: string) => string;
}

export interface Survey {
  readonly leads: boolean;
  readonly findings: ReadonlyMap<string, TroubleFinding>;
  /** True if the node cannot know at present whether the finding with this key exists. */
  isUnsure(key: string): boolean;
  /** The key's place is a member that the grove no longer has. */
  isRemoved(key: string): boolean;
  /** The keys of the members that are away, and had said goodbye. */
  readonly goodbyes: readonly string[];
}

/** A key in `unsure` with an empty name stands for all apps, or all problems, of its place. */
type Sheet = { readonly findings: Map<string, TroubleFinding>; readonly unsure: Set<string> };

/**
 * The key of the finding "member is away", and the prefix of the member's other keys. It is short because
 * thousands may be stored.
 */
const memberKey = ({ fp }: JudgedMember) => `member ${fp.slice(0, 16)}`;
export const trialKey = (id: number) => `trial ${id}`;
const leaderKey = 'leader';
/** `place`: a member's key, or empty for this node. */
export const findingKey = (place: string, sort: 'app' | 'problem', name = '') =>
  `${place} ${sort} ${name}`.trimStart();
export const placeInKey = (key: string) => /^member \S+/.exec(key)?.[0] ?? '';

const isAway = ({ verdict: { state } }: JudgedMember) => state === 'off' || state === 'silent';
const isStranger = ({ verdict: { state } }: JudgedMember) => state === 'invited' || state === 'unknown';
/**
 * Release 0.12.0 had one finding for a whole member, and did not store whether the member was away or had a
 * problem.
 */
export const isOfWholeMember = (told?: TroubleSubject) => told?.kind === 'member' && told.state === undefined;

/**
 * Maps the cause of a verdict to the problem with the same meaning. Any other cause is named by its own code.
 */
const problemOfCause: { readonly [Cause in VerdictCause]?: ProblemCode } = {
  'lost-data': 'store-healed',
  'no-signers': 'app-no-signers',
};

/**
 * `earlier`: what was told, and the goodbyes of the last look, which the node's reports forget at a restart.
 */
export function findTroubles(
  view: NodeKnowledge,
  earlier: { readonly told: Told; readonly goodbyes: readonly string[] },
): Survey {
  const { leads, ownFingerprint, hasLink, leader, pausedTrial } = view;
  const others = leads ? view.members.filter(({ fp }) => fp !== ownFingerprint) : [];
  const goodbyes = goodbyesOf(others, earlier.goodbyes);
  const sheet: Sheet = { findings: new Map(), unsure: new Set() };
  const { findings, unsure } = sheet;
  addOwn(sheet, view, others, earlier.told);
  // A node without a link cannot distinguish the failure of another node from that of its own line.
  if (leader !== null && (!hasLink || leader.isSilent === null)) unsure.add(leaderKey);
  else if (leader?.isSilent)
    findings.set(leaderKey, { kind: 'problem', name: 'The leader is silent', detail: leader.label });
  if (pausedTrial !== null) {
    const { id, hasFailed } = pausedTrial;
    const verdict = hasFailed && { detail: 'it has failed, and is not aborted yet' };
    findings.set(trialKey(id), { kind: 'trial', name: `${id}`, state: 'paused', ...verdict });
  }
  const isStarting = others.some(({ verdict }) => verdict.cause === 'awaited');
  const named = view.problems.flatMap(({ code, fingerprints = [] }) =>
    fingerprints.map((fp) => ({ fp, code })),
  );
  const problemsByMember = groupedBy(named, ({ fp }) => fp);
  for (const member of others) {
    const [key, { state, cause }] = [memberKey(member), member.verdict];
    // While a leader that has just started waits for its hubs, the sites behind them do not count as cut off.
    const isAwaited = cause === 'awaited' || (isStarting && cause === 'cut-off' && state === 'silent');
    if (((!hasLink || isAwaited) && !goodbyes.has(key)) || isStranger(member)) blind(sheet, key).add(key);
    else if (isAway(member)) {
      findings.set(key, {
        kind: 'member',
        name: member.label,
        state: cause === 'cut-off' ? 'cut off' : state,
      });
      blind(sheet, key);
    } else {
      const seenHere = problemsByMember.get(member.fp)?.map(({ code }) => code) ?? [];
      // A leader that cannot read its own database may miss such problems.
      if (unsure.has(findingKey('', 'problem'))) unsure.add(findingKey(key, 'problem'));
      const hasProblem = addPresent(sheet, member, seenHere, view);
      if (hasProblem && isOfWholeMember(earlier.told[key])) unsure.add(key);
    }
  }
  const places = new Set(['', ...others.map(memberKey)]);
  return {
    leads,
    findings,
    isUnsure: (key) => !findings.has(key) && (unsure.has(key) || unsure.has(key.replace(/\S+$/, ''))),
    isRemoved: (key) => !places.has(placeInKey(key)),
    goodbyes: [...goodbyes],
  };
}

/** The keys of the members that closed their link to stop or to leave, and are still away. */
export function goodbyesOf(
  members: readonly JudgedMember[],
  earlier: readonly string[],
): ReadonlySet<string> {
  const known = new Set(earlier);
  const hasSaidGoodbye = (member: JudgedMember) =>
    member.evidence.loss?.hasLeft || member.evidence.loss?.hasStopped || known.has(memberKey(member));
  return new Set(members.filter(isAway).filter(hasSaidGoodbye).map(memberKey));
}

/** Marks all apps and problems of one machine as unsure. */
function blind({ unsure }: Sheet, place: string): Set<string> {
  return unsure.add(findingKey(place, 'app')).add(findingKey(place, 'problem'));
}

/**
 * A leader's `status` also lists problems of other members. Skip them here: `addPresent` adds them for each
 * member.
 */
function addOwn(sheet: Sheet, view: NodeKnowledge, others: readonly JudgedMember[], told: Told): void {
  const { leads, ownFingerprint, members } = view;
  const own = members.find(({ fp }) => fp === ownFingerprint)?.evidence.heard?.report;
  const reported = new Set(others.flatMap(({ evidence }) => evidence.heard?.report.problems ?? []));
  const problems = new Map<string, TroubleFinding>();
  for (const { code, title = code, message, fingerprints } of view.problems) {
    const isOfOthers = fingerprints
      ? leads && !fingerprints.includes(ownFingerprint)
      : reported.has(code) && !own?.problems.includes(code);
    // Release 0.12.0 told such a problem as the leader's. Its all-clear still waits for the last member that
    // has the problem.
    const key = findingKey('', 'problem', code);
    if (isOfOthers && (fingerprints || told[key]?.isOfGrove)) sheet.unsure.add(key);
    if (isOfOthers || problems.has(code) || (code === 'no-links' && leads && others.every(isStranger)))
      continue;
    const labels = leads ? [] : members.flatMap(({ fp, label }) => (fingerprints?.includes(fp) ? label : []));
    // The messages of other problems may quote a path, a value or the output of a command.
    const detail = code === 'certificate-ends' || code === 'replaced-runs' ? message : someOf(labels);
    const isOfGrove = leads && problemEntry(code)?.notify === 'as-leader';
    problems.set(code, { kind: 'problem', name: title, isOfGrove, ...(detail !== '' && { detail }) });
  }
  const refusalOf = (app: string) => view.refusalOf?.(ownFingerprint, app);
  addMachine(sheet, '', own, problems, {
    subjectOf: (title) => ({ kind: 'problem', name: title }),
    refusalOf,
  });
}

/**
 * `seenHere`: the problems that the leader's own `status` has about the member. Returns whether the member
 * has a problem.
 */
function addPresent(
  sheet: Sheet,
  member: JudgedMember,
  seenHere: readonly string[],
  view: NodeKnowledge,
): boolean {
  const { label: name, verdict, evidence } = member;
  const { state, cause } = verdict;
  const reported = evidence.heard?.report.problems ?? [];
  // Most members are well, so a look at a large grove need not read their lists of apps.
  if (state === 'up-to-date' && reported.length + seenHere.length === 0) return false;
  const problems = new Map<string, TroubleFinding>();
  const add = (code: string, word = 'in trouble') =>
    problems.set(code, { kind: 'member', name, state: word, what: problemEntry(code)?.title ?? code });
  // The member's verdict says whether it is behind, also without a link.
  for (const code of seenHere) if (code !== 'peer-behind') add(code);
  for (const code of reported) add(code, problemEntry(code)?.memberIs);
  if (cause !== null && (state === 'failing' || state === 'behind'))
    add(problemOfCause[cause] ?? cause, state);
  else if (state === 'behind' && !reported.some((code) => problemEntry(code)?.memberIs === state))
    problems.set(state, { kind: 'member', name, state });
  // The report is from the member's previous process.
  if (cause === 'restarted') blind(sheet, memberKey(member));
  return addMachine(sheet, memberKey(member), evidence.heard?.report, problems, {
    subjectOf: (_title, word = 'failing') => ({ kind: 'member', name, state: word }),
    refusalOf: (app) => view.refusalOf?.(member.fp, app),
  });
}

/**
 * Adds a finding for each app that fails, and for each problem that belongs to no app. Returns whether it
 * added a problem. `problems` is by code. `subjectOf` gets the title of an app's problem, and the member's
 * state if that is not `failing`.
 */
function addMachine(
  sheet: Sheet,
  place: string,
  report: Said | undefined,
  problems: ReadonlyMap<string, TroubleFinding>,
  {
    subjectOf,
    refusalOf,
  }: { subjectOf(title: string, state?: string): TroubleSubject; refusalOf(app: string): string | undefined },
): boolean {
  const { findings, unsure } = sheet;
  const troubles = report ? detailsOf(report).troubles : [];
  const held = troubles.flatMap(({ app, code }) => (code === 'on-hold' ? [app] : []));
  for (const trouble of troubles) {
    const { app, code } = trouble;
    const [key, entry] = [findingKey(place, 'app', app), problemEntry(code)];
    if (trouble.config !== undefined) {
      const subject = subjectOf(problemTable['config-refused'].title);
      findings.set(key, { ...subject, what: app, detail: refusalWords(trouble, refusalOf(app)) });
    }
    // A held app can fail too. But an edited file is no failure, because operators hold an app to edit its
    // files.
    const isExcused = code === 'file-differs' && held.includes(app);
    if (entry?.memberIs !== 'failing' || isExcused || findings.has(key)) continue;
    const subject = subjectOf(entry.title);
    // The line of this node's own app begins with the title already.
    const cause = subject.name === entry.title ? undefined : entry.title;
    findings.set(key, { ...subject, what: app, detail: appWords(trouble, cause) });
  }
  const listed = report && held.length > 0 ? (listedAppsOf(report)?.apps ?? []) : [];
  for (const { app } of listed.filter(({ isHoldForgotten }) => isHoldForgotten)) {
    const subject = subjectOf('An app is held for 24 hours or more', 'on hold for 24 hours or more');
    const what = subject.kind === 'member' ? `the hold of ${app}` : app;
    findings.set(findingKey(place, 'problem', `hold:${app}`), { ...subject, what, detail: app });
  }
  // An app that is changing has proved nothing yet, and a hold stops its checks. A trouble without an app's
  // name makes all apps unsure.
  for (const one of report ? troublesOf(report) : [])
    if (one.code === 'on-hold' || meaningOf(one).outcome === 'busy')
      unsure.add(findingKey(place, 'app', one.app));
  const countBefore = findings.size;
  for (const [code, finding] of problems) {
    const notify = problemEntry(code)?.notify;
    if (notify === 'blinds') blind(sheet, place);
    const isOfApp = troubles.some((one) => one.code === code && problemEntry(code) !== undefined);
    if (notify === 'never' || isOfApp || (notify === 'unless-held' && held.length > 0)) continue;
    findings.set(findingKey(place, 'problem', code), finding);
  }
  return findings.size > countBefore;
}

/** Reads "shop (step on_change)", or without a step "shop (an app is unhealthy)". */
export function appWords({ app, step }: Pick<AppTrouble, 'app' | 'step'>, title?: string): string {
  const cause = step === undefined ? title?.replace(/^./, (first) => first.toLowerCase()) : `step ${step}`;
  return cause === undefined ? app : `${app} (${cause})`;
}

/** Reads "program refuses port (port: write digits)". */
export function refusalWords({ app, params = [] }: AppTrouble, reason = ''): string {
  return `${app} refuses ${params.join(', ')}${reason && ` (${reason})`}`;
}
