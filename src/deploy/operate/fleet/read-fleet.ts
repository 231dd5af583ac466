/**
 * Counts the apps in the members' reports. A grove may have ten thousand apps, so the count yields to the
 * event loop.
 */

import { currentPayload, knownReports, ledVersion } from '../../../node/operator/grove-view.ts';
import { type Turns, turnsOn } from '../../../node/operator/turns.ts';
import {
  countEach,
  detailsOf,
  formatTimestamp,
  isInTrouble,
  listedAppsOf,
  nextSteps,
  parseTimestamp,
  refusalOf,
  shownSigners,
} from '../../../node/protocol/index.ts';
import type { Payload, Refusal, Result } from '../../../node/protocol/types.ts';
import { fleetStates, isRetriable, naturalOrder } from '../../../support/text/index.ts';
import { fleetStateOf } from '../../apps/rules/index.ts';
import type { DeployView } from '../../method.ts';
import { judgedMembers, verdictsOf } from '../../rollouts/actors/member-verdicts.ts';
import {
  causesWithWayBack,
  fetchField,
  type GroveVerdicts,
  type JudgedMember,
  troublesOf,
  upstreamOf,
} from '../../rules.ts';
import type {
  Fleet,
  FleetApp,
  FleetGap,
  FleetTroubles,
  FleetWanted,
  MemberApp,
  MemberApps,
  SignedDefinition,
} from '../contract/fleet-results.ts';
import { causeField } from '../words/member-words.ts';
import { RunningWords, type ValuesAndRuns } from '../words/running-words.ts';
import { appsOf, type CountedApp, gapTexts } from './member-apps.ts';
import { canRollBack, rollbackFinder } from './releases.ts';
import { type AppDefinitions, readDefinitions, runningReleases } from './running-definitions.ts';
import { type RunningApp, readRunningValues } from './running-values.ts';
import { repairOf } from './site-facts.ts';
import { effectReader } from './version-effects.ts';

const runningMax = 10;
/** Each troubled app is a series in Prometheus, and a member can report 160 apps. */
const troubledAppsMax = 5_000;

/** Null for a fingerprint that is no member's. */
export async function readMemberApps(
  parts: DeployView,
  fingerprint: string,
  showsOutput: boolean,
): Promise<MemberApps | null> {
  const turns = turnsOn(parts.clock);
  const payload = currentPayload(parts);
  const verdicts = verdictsOf(parts.system, parts.clock);
  const member = verdicts?.members.find(({ fp }) => fp === fingerprint);
  if (payload === null || verdicts === null || member === undefined) return null;
  const { apps, gap, hostname, addresses } = appsOf(member, payload);
  const everywhere = await instancesOf(apps, verdicts.members, turns);
  const valuesOf = await readRunningValues(parts, payload, [...everywhere.values()].flat(), turns);
  const show = appShower(parts, verdicts, showsOutput, await readDefinitions(parts, payload, apps, turns));
  const shown: MemberApp[] = [];
  for (const app of worstFirst(apps)) {
    if (turns.isOver()) await turns.pause();
    const words = new RunningWords(everywhere.get(app.app)?.map(valuesOf) ?? []);
    shown.push(show(app, words.ofMember(valuesOf(app), app)));
  }
  const hub = member.evidence.link === null ? upstreamOf(member, verdicts.members) : undefined;
  const signers = member.evidence.heard && detailsOf(member.evidence.heard.report).signers;
  return {
    ...(signers && { signers: shownSigners(signers) }),
    hostname,
    addresses,
    heard_through: hub === undefined || hub.fp === parts.ownFingerprint ? null : hub.label,
    apps: shown,
    apps_gap: gap && { cause: gap, text: gapTexts[gap] },
  };
}

export function fleetTroubles(parts: DeployView): FleetTroubles {
  const all = parts.system.membership?.role === 'leader' ? judgedMembers(parts) : [];
  const members = all.map(({ label: member, verdict: { state } }) => ({ member, state }));
  const apps = all.flatMap(({ label: member, evidence: { heard } }) => {
    const listed =
      heard === null || heard.report.problems.length === 0 ? [] : (listedAppsOf(heard.report)?.apps ?? []);
    return listed
      .filter(isInTrouble)
      .map(({ app, state, health }) => ({ member, app, state: fleetStateOf(state, health) }));
  });
  return {
    members: members.filter(({ state }) => ['off', 'silent', 'behind', 'failing'].includes(state)),
    apps: apps.filter(({ state }) => isRetriable(state)).slice(0, troubledAppsMax),
    fetches: (all.length === 0 ? ownFetches(parts) : all.flatMap(reportedFetches)).slice(0, troubledAppsMax),
  };
}

function reportedFetches({ label: member, evidence: { heard } }: JudgedMember) {
  const troubles = heard === null ? [] : detailsOf(heard.report).troubles;
  return troubles.flatMap(({ app, fetch }) => (fetch ? [{ member, app, tenths: fetch.tenths }] : []));
}

function ownFetches(parts: DeployView) {
  const member = currentPayload(parts)?.members.find(({ fp }) => fp === parts.ownFingerprint)?.label ?? '';
  return [...parts.system.fetches.all()].map(([app, { fetch }]) => ({
    member,
    app,
    tenths: fetch.tenths,
  }));
}

/**
 * The instances of these apps on all members, by app name. Even a single member's line needs them, to list
 * differing values first.
 */
async function instancesOf(apps: readonly CountedApp[], members: readonly JudgedMember[], turns: Turns) {
  const byName = new Map(apps.map(({ app }): [string, RunningApp[]] => [app, []]));
  for (const { fp: fingerprint, evidence } of apps.length === 0 ? [] : members) {
    for (const listed of (evidence.heard && listedAppsOf(evidence.heard.report))?.apps ?? [])
      byName.get(listed.app)?.push({ fingerprint, listed });
    if (turns.isOver()) await turns.pause();
  }
  return byName;
}

/** Refused on a node that does not lead. */
export async function readFleet(
  parts: DeployView,
  wanted: FleetWanted,
  showsOutput: boolean,
): Promise<Result<Fleet, Refusal>> {
  const { app: name, members_limit } = wanted;
  const turns = turnsOn(parts.clock);
  const led = ledVersion(parts);
  if (!led.ok) return led;
  const payload = led.value;
  const verdicts = verdictsOf(parts.system, parts.clock);
  if (verdicts === null) return refusalOf('no-grove');
  if (turns.isOver()) await turns.pause();

  const byName = new Map<string, CountedApp[]>();
  const byGap = new Map<FleetGap['cause'], FleetGap['members'][number][]>();
  for (const member of verdicts.members.toSorted((left, right) => naturalOrder(left.label, right.label))) {
    if (member.verdict.state === 'invited') continue;
    const { apps, gap } = appsOf(member, payload);
    const meant = apps.filter(({ app }) => name === undefined || app === name);
    for (const app of meant) byName.getOrInsert(app.app, []).push(app);
    const cause = gap ?? (meant.length === 0 ? 'without' : null);
    if (cause !== null) byGap.getOrInsert(cause, []).push({ fingerprint: member.fp, label: member.label });
    if (turns.isOver()) await turns.pause();
  }

  const valuesOf = await readRunningValues(parts, payload, [...byName.values()].flat(), turns);
  const definitionsOf = await readDefinitions(parts, payload, [...byName.values()].flat(), turns);
  const show = appShower(parts, verdicts, showsOutput, definitionsOf);
  const isRepaired = ({ member, app }: CountedApp) => 'repaired' in repairOf(parts, member, app);
  const apps: FleetApp[] = [];
  for (const [app, unsorted] of byName) {
    const failing = unsorted.filter(({ state }) => isRetriable(state));
    apps.push({
      app,
      ...(await countApp(unsorted, wanted, { payload, valuesOf, definitionsOf, show, isRepaired, turns })),
      ...(unsorted.some(({ definition }) => definition) && {
        can_roll_back: await canRollBack(parts, payload, app, failing),
      }),
    });
    if (turns.isOver()) await turns.pause();
  }
  const gaps = [...byGap].map(([cause, members]) => ({
    cause,
    text: cause === 'without' && name !== undefined ? `does not have ${name}` : gapTexts[cause],
    members_count: members.length,
    members: members.slice(0, members_limit),
  }));
  return { ok: true, value: { apps_count: apps.length, apps: apps.sort(worseApp), gaps } };
}

interface Readers {
  readonly payload: Payload;
  readonly valuesOf: Awaited<ReturnType<typeof readRunningValues>>;
  readonly definitionsOf: (app: CountedApp) => AppDefinitions;
  readonly show: ReturnType<typeof appShower>;
  readonly isRepaired: (app: CountedApp) => boolean;
  readonly turns: Turns;
}

/** `instances` has one app on each of its members, in the order of the labels. */
async function countApp(
  instances: readonly CountedApp[],
  { members_limit, members_offset }: FleetWanted,
  { payload, valuesOf, definitionsOf, show, isRepaired, turns }: Readers,
): Promise<Omit<FleetApp, 'app'>> {
  // A short list of members must not omit the one that has something to show.
  const all = worstFirst([...instances.filter(isRepaired), ...instances.filter((one) => !isRepaired(one))]);
  const words = new RunningWords(all.map(valuesOf));
  const texts: string[] = [];
  const definitions = new Map<CountedApp, AppDefinitions>();
  for (const one of all) {
    definitions.set(one, definitionsOf(one));
    texts.push(words.counted(valuesOf(one), one));
    if (turns.isOver()) await turns.pause();
  }
  const members: FleetApp['members'][number][] = [];
  for (const one of all.slice(members_offset, members_offset + members_limit)) {
    const { fp: fingerprint, label } = one.member;
    members.push({ fingerprint, label, ...show(one, words.ofMember(valuesOf(one), one)) });
    if (turns.isOver()) await turns.pause();
  }
  const running = instances.map((one) => [one, definitions.get(one)?.running] as const);
  const releases = runningReleases(payload, running);
  return {
    ...countsOf(all, texts, [...definitions.values()]),
    ...(releases.length > 0 && { releases }),
    members,
  };
}

/**
 * Returns a function that describes a member's app. Only the leader finds causes of failures; they are cached
 * per member.
 */
function appShower(
  parts: DeployView,
  { wanted, members }: GroveVerdicts,
  showsOutput: boolean,
  definitionsOf: (app: CountedApp) => AppDefinitions,
) {
  const effectOf = parts.system.membership?.role === 'leader' ? effectReader(parts.store) : () => null;
  const known = new Map<JudgedMember, ReturnType<typeof causesWithWayBack>>();
  const findsRollback = rollbackFinder(parts);
  return (app: CountedApp, running: ValuesAndRuns): MemberApp => {
    const causes = known.getOrInsertComputed(app.member, (member) =>
      causesWithWayBack(member, wanted, { members, effectOf }),
    );
    const { reporter } = parts.system;
    const { fingerprint, listed, sinceMs } = app;
    const next = app.advice?.({ causes, findsRollback });
    const { own = '', output = null } = (listed && reporter.reasonOf(fingerprint, listed)) ?? {};
    const { heard } = app.member.evidence;
    const { assigned, running: inForce } = definitionsOf(app);
    return {
      app: app.app,
      state: app.state,
      since: sinceMs === null ? null : formatTimestamp(sinceMs + reporter.wallOffsetMs),
      seq: app.seq,
      ...running,
      reason: app.reason(own),
      ...(next && nextSteps(next)),
      ...(showsOutput && output !== null && { output }),
      ...(showsOutput && output === own && app.state !== 'not-heard' && { is_output_in_reason: true }),
      ...(showsOutput && statusOf(parts, app)),
      ...(app.keepsOutput() && { needs_tell_leader: true }),
      ...(heard && fetchField(troublesOf(heard.report, app.app))),
      ...(assigned && { definition: assigned }),
      ...(inForce !== assigned && { running_definition: inForce ?? null }),
      ...causeField(causes, app.app),
      ...repairOf(parts, app.member, app.app),
    };
  };
}

// g[impl report.status]
function statusOf(
  parts: DeployView,
  { fingerprint, app }: CountedApp,
): Pick<MemberApp, 'status' | 'status_as_of'> {
  const { system, clock, ownFingerprint } = parts;
  const { reporter } = system;
  const heard = knownReports(parts).known.get(fingerprint);
  const line = heard && reporter.statusLines.of(fingerprint, heard.report).find((one) => one.app === app);
  if (!line) return {};
  const heardMs = heard.heardMs + reporter.wallOffsetMs;
  const { text: status, printedMs } = line;
  if (printedMs === undefined) return { status, status_as_of: formatTimestamp(heardMs) };
  // The member's clock may be wrong, so only the line's age at the time of the report counts.
  const ageMs = Math.max(0, (parseTimestamp(heard.report.at) ?? 0) - printedMs);
  const asOfMs = fingerprint === ownFingerprint ? Math.min(printedMs, clock.now()) : heardMs - ageMs;
  return { status, status_as_of: formatTimestamp(Math.max(0, asOfMs)) };
}

function countsOf(
  all: readonly CountedApp[],
  texts: readonly string[],
  definitions: readonly AppDefinitions[],
): Omit<FleetApp, 'app' | 'members'> {
  const counted = (pick: (one: AppDefinitions) => SignedDefinition | undefined | false) =>
    [...countEach(definitions.flatMap((one) => pick(one) || []))].map(([definition, members_count]) => ({
      ...definition,
      members_count,
    }));
  const waiting = counted(
    ({ assigned, running, hasFailed }) => assigned !== running && !hasFailed && assigned,
  );
  const failed = counted(({ assigned, running, hasFailed }) => assigned !== running && hasFailed && assigned);
  return {
    members_count: all.length,
    states: Object.fromEntries(countEach(all.map(({ state }) => state))),
    running: [...countEach(texts)]
      .sort(([, left], [, right]) => right - left)
      .slice(0, runningMax)
      .map(([runs, members_count]) => ({ runs, members_count })),
    definitions: counted(({ running }) => running),
    ...(waiting.length > 0 && { waiting_definitions: waiting }),
    ...(failed.length > 0 && { failed_definitions: failed }),
  };
}

function worstFirst(apps: readonly CountedApp[]): readonly CountedApp[] {
  return fleetStates.flatMap((state) => apps.filter((app) => app.state === state));
}

/**
 * By the worst state of any member, and then by name, so that a row keeps its place while its counts change.
 */
function worseApp(left: FleetApp, right: FleetApp): number {
  const rank = ({ states }: FleetApp) => fleetStates.findIndex((state) => state in states);
  return rank(left) - rank(right) || naturalOrder(left.app, right.app);
}
