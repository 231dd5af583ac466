/**
 * The mistakes of a change that the leader can see before any member meets them. An answer has those that the
 * change brings about or whose param it names: a mistake elsewhere would otherwise follow every publish.
 */

import { knownReports } from '../../../node/operator/grove-view.ts';
import { passTurn } from '../../../node/operator/turns.ts';
import {
  appOfParam,
  changedNames,
  guarded,
  type HistoryChange,
  isFingerprint,
  listedApp,
  type Payload,
  type Place,
  paramOfApp,
  placeKey,
  plainValue,
  type SealedValue,
  type SettingsEdit,
  usesApps,
} from '../../../node/protocol/index.ts';
import { didYouMean } from '../../../support/text/index.ts';
import { describeProblems } from '../../../support/text/yaml/index.ts';
import {
  assignedDefinition,
  type CheckedApps,
  type CheckOptions,
  checkInSteps,
  findingOf,
  type MembersProblem,
  uncheckedFinding,
} from '../../apps/index.ts';
import type { Finding } from '../../apps/rules/index.ts';
import type { DeployCaller } from '../../method.ts';
import { groupsOfTokens } from './groups-of-tokens.ts';
import type { GuardVerdict, Review } from './review.ts';
import { isStandIn } from './token-machines.ts';

/** Opening a member's secret takes a millisecond, and each of 2,000 members may have some. */
const storedSecretsMax = 32;
const stepWithinMs = 2_000;
/** The command line waits for the answer. */
const checkWithinMs = 20_000;
/**
 * A params file names every value of every site. Above this many values, only the changed ones are checked.
 */
const repeatedPlacesMax = 1_024;

export function emptyGroups({ call, before, after, changes }: Review): readonly Finding[] {
  const added = new Set(changes.flatMap((one) => (one.change === 'group-added' ? [one.group] : [])));
  const empty = (after.groups ?? []).filter(({ name, members }) => added.has(name) && members.length === 0);
  if (empty.length === 0) return [];
  const ofTokens = groupsOfTokens(call, before);
  const known = [
    ...ofTokens,
    ...[before, after].flatMap(({ groups = [] }) => groups.map(({ name }) => name)),
  ];
  return empty.flatMap(({ name }) => {
    if (ofTokens.some((group) => group.toLowerCase() === name.toLowerCase())) return [];
    const others = known.filter((other) => other !== name);
    const hint = didYouMean(name, others);
    const message = `the group ${name} is new, and has no member and no token, so its values reach nobody${hint === null ? '' : `: ${hint}`}`;
    return [{ code: 'empty-group', name, message }];
  });
}

export function doubts({ edit: { set = [] } }: Review): readonly Finding[] {
  const apps = new Map(
    set.flatMap(({ name, kind, value }) => (kind === 'app' ? [[plainValue(kind, value), name]] : [])),
  );
  return [...apps].flatMap(([value, name]) => {
    const file = assignedDefinition(value);
    return (file.ok ? file.warnings : []).map((doubt) => ({
      code: 'doubt',
      app: appOfParam(name) ?? name,
      message: `${name}, ${describeProblems([doubt], null)}`,
    }));
  });
}

/** The findings about signed apps. Those of `guardedFindings` that the change causes are guards too. */
export async function appMistakes(review: Review): Promise<readonly GuardVerdict[]> {
  const { call, edit, before, after, next: version, changes } = review;
  if (!usesApps(after)) return [];
  const asked: readonly Place[] = [...(edit.set ?? []), ...(edit.secrets ?? [])];
  const repeated = asked.length > repeatedPlacesMax && changes.length > 0 ? [] : asked;
  const reported = new Map<string, boolean>();
  const isReported = (app: string) =>
    reported.getOrInsertComputed(app, () =>
      [...knownReports(call.node).known].some(([, { report }]) => listedApp(report, app) !== undefined),
    );
  const options = { ...scopeOf(after, repeated, changes), withinMs: stepWithinMs, isReported };
  const standIns = new Set(after.members.filter(isStandIn).map(({ fp }) => fp));
  const { clock } = call.node;
  const endMs = clock.monotonicMs() + checkWithinMs;
  const isLate = () => clock.monotonicMs() > endMs;
  const checked = await checkUntil(isLate, version, {
    ...options,
    standIns,
    openSecret: secretOpener(call, edit, after),
    // A trial's outlooks have the same edit. With a new definition, each of them may open other stored
    // secrets.
    sharedBy: edit.set?.some(({ kind }) => kind === 'app') ? undefined : edit,
  });
  const names = new Set(asked.map(({ name }) => name));
  const isAsked = ({ code, app, name = '' }: MembersProblem) =>
    names.has(paramOfApp(app)) || (code !== 'no-value' && names.has(name));
  const checkEarlier = (payload: Payload) =>
    checkUntil(isLate, payload, {
      ...options,
      standIns: standIns.union(newlyLabelled(review)),
      openSecret: secretOpener(call, { ...edit, secrets: [] }, payload),
    });
  const mayStop = checked.problems.some((problem) => guardOf(problem) !== undefined);
  const earlier = mayStop || !checked.problems.every(isAsked) ? await checkEarlier(before) : null;
  const base = mayStop ? baseOf(review) : before;
  const ofBase = base === before ? earlier : await checkEarlier(base);
  const hasNewValue = ({ name, members }: MembersProblem) =>
    name !== undefined &&
    changes.some((one) => 'name' in one && one.name === name) &&
    members.some(({ fp }) => changedNames(base, version, fp).includes(name));
  const verdicts = checked.problems.flatMap((problem): GuardVerdict | [] => {
    const code = guardOf(problem);
    const isCaused = code !== undefined && (isNew(problem, ofBase) || hasNewValue(problem));
    const objection = isCaused && guarded(code, { lines: findingOf(problem).message });
    if (!isAsked(problem) && !isNew(problem, earlier)) return objection || [];
    return { ...findingOf(problem), ...(objection && { objection }) };
  });
  return [checked.unchecked ?? null, ...verdicts];
}

/**
 * The version whose mistakes the change has not caused. A new machine would meet those of the grove without
 * its groups too.
 */
function baseOf({ node, wanted, before }: Review): Payload {
  const ungrouped = wanted.kind === 'invite' ? node.system.preview({ ...wanted, groups: [] }, []) : null;
  return (ungrouped?.ok === true && ungrouped.value) || before;
}

/**
 * An invite or a rename causes what its label does, so the earlier checks lack that label. A replacement
 * takes a label that is in force.
 */
function newlyLabelled({ wanted, before }: Review): ReadonlySet<string> {
  const member = wanted.kind === 'invite' ? wanted.member : wanted.kind === 'rename' ? wanted : null;
  return new Set(
    member === null || before.members.some(({ label }) => label === member.label) ? [] : [member.fp],
  );
}

/** Whether the problem affects a member that it did not affect `earlier`. */
function isNew(problem: MembersProblem, earlier: CheckedApps | null): boolean {
  // A text may name a line, which moves with any edit of its template.
  const keyOf = ({ app, code, name, text }: MembersProblem) => `${app} ${code} ${name ?? text}`;
  const alike = earlier?.problems.filter((one) => keyOf(one) === keyOf(problem));
  const had = new Set(alike?.flatMap(({ members }) => members.map(({ fp }) => fp)));
  return problem.members.some(({ fp }) => !had.has(fp));
}

const guardedFindings = ['refused-value', 'template', 'false-section', 'shared-file'] as const;

function guardOf({ code }: MembersProblem) {
  return guardedFindings.find((known) => known === code);
}

/** Links and timers get a turn between the steps. */
async function checkUntil(
  isLate: () => boolean,
  payload: Payload,
  options: CheckOptions,
): Promise<CheckedApps> {
  const steps = checkInSteps(payload, options);
  let step = steps.next();
  for (; !step.done; step = steps.next()) {
    if (isLate()) return { ...step.value, unchecked: uncheckedFinding };
    await passTurn();
  }
  return step.value;
}

/** The apps and the members that a change can concern. */
function scopeOf(
  { members }: Payload,
  asked: readonly Place[],
  changes: readonly HistoryChange[],
): Pick<CheckOptions, 'names' | 'members'> {
  const places = [
    ...asked,
    ...changes.flatMap((one) => ('name' in one ? [{ name: one.name, on: one.member?.fingerprint }] : [])),
  ];
  const moved = changes.flatMap((one) => ('fingerprint' in one ? [one.fingerprint] : []));
  const levels = new Set([...places.map(({ on = '' }) => on), ...moved]);
  return {
    names: moved.length > 0 ? undefined : new Set(places.map(({ name }) => name)),
    members: [...levels].every(isFingerprint) ? members.filter(({ fp }) => levels.has(fp)) : undefined,
  };
}

/**
 * The verdict of a pattern tells something about a secret, and anybody can sign a definition. So a stored
 * secret is opened only for an admin, who could read it with a local app too.
 */
function secretOpener(
  { node, role = 'admin' }: DeployCaller,
  { set = [], secrets = [] }: SettingsEdit,
  after: Payload,
) {
  const given = new Set(secrets.map(placeKey));
  let left = role === 'admin' && set.some(({ kind }) => kind === 'app') ? storedSecretsMax : 0;
  const opened = new Map<SealedValue, string | null>();
  return (secret: SealedValue): string | null =>
    opened.getOrInsertComputed(secret, () => {
      const isAllowed = given.has(placeKey(secret)) || left-- > 0;
      return isAllowed ? node.system.openSecret(after, secret) : null;
    });
}
