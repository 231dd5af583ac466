/**
 * The apps of one member as the leader counts them: the list in its report, the verdict on the member, and
 * the apps assigned to it.
 */

import {
  type AppTrouble,
  appSinceMs,
  definitionsOf,
  detailsOf,
  type ListedApp,
  listedAppsOf,
  type Wording,
} from '../../../node/protocol/index.ts';
import type { Payload } from '../../../node/protocol/types.ts';
import { earlierDefinitionText, type FleetState, fleetStates } from '../../../support/text/index.ts';
import { fleetStateOf } from '../../apps/rules/index.ts';
import { appObstacle, type JudgedMember, keepsOutput, openingText, troubleReason } from '../../rules.ts';
import type { FleetGap, MemberApp, SignedDefinition } from '../contract/fleet-results.ts';
import { type Advised, requestAdvice } from '../words/app-advice.ts';
import { withLeftFiles } from '../words/left-file-words.ts';
import type { RunningApp } from './running-values.ts';

export interface CountedApp extends RunningApp, Pick<MemberApp, 'app' | 'state' | 'seq'> {
  readonly member: JudgedMember;
  readonly definition: SignedDefinition | undefined;
  /** By the monotonic clock; null when that is unknown. */
  readonly sinceMs: number | null;
  /** Only the apps that are shown are put into words. */
  reason(own: string): string | null;
  /** Only `tell_leader` would tell the leader more. */
  keepsOutput(): boolean;
  advice?(waysBack: Pick<Advised, 'causes' | 'findsRollback'>): Wording | null;
}

export const gapTexts: { readonly [Cause in FleetGap['cause']]: string } = {
  unreported: 'has sent no report to this node',
  cut: 'the list of its apps is cut, because its report has no room for all: the others are unknown',
  without: 'has no apps',
};

export function appsOf(member: JudgedMember, payload: Payload) {
  const { fp: fingerprint, evidence, verdict } = member;
  const { heard } = evidence;
  const report = heard?.report;
  const list = report === undefined ? null : listedAppsOf(report);
  const definitions = definitionsOf(payload, fingerprint);
  const allTroubles = () => (report === undefined ? [] : detailsOf(report).troubles);
  const apps = (list?.apps ?? []).map((listed): CountedApp => {
    const { app, seq } = listed;
    const state = stateOf(listed, member);
    const troubles = () => allTroubles().filter((one) => one.app === app);
    return {
      fingerprint,
      member,
      app,
      state,
      seq,
      listed,
      sinceMs: state === 'not-heard' || heard === null ? verdict.sinceMs : appSinceMs(heard, app),
      definition: definitions.get(app),
      reason: (own) => withLeftFiles(reasonOf(listed, state, troubles(), own), own, app, member),
      advice: (waysBack) => {
        const [first] = troubles();
        if (first?.fetch) return troubleReason(first).next;
        return first
          ? requestAdvice(first, listed, {
              fingerprint,
              label: member.label,
              troubles: allTroubles(),
              ...waysBack,
              payload,
              isOnLeader: true,
            })
          : null;
      },
      keepsOutput: () => troubles().some((trouble) => keepsOutput(listed, trouble)),
    };
  });
  const isCut = list !== null && list.cutCount > 0;
  for (const [app, definition] of definitions) {
    if (apps.some((one) => one.app === app)) continue;
    const { state, reason } = unlisted[(report && appObstacle(report)) ?? (isCut ? 'cut' : 'awaited')];
    apps.push({
      fingerprint,
      member,
      app,
      state,
      seq: null,
      sinceMs: verdict.sinceMs,
      keepsOutput: () => false,
      definition,
      reason: () => reason,
    });
  }
  const gap: FleetGap['cause'] | null =
    report === undefined
      ? 'unreported'
      : list === null || isCut
        ? 'cut'
        : apps.length === 0
          ? 'without'
          : null;
  return { apps, gap, hostname: list?.hostname ?? null, addresses: list?.addresses ?? [] };
}

/** Why a report lacks an app that the grove assigns to its author. */
const unlisted = {
  'no-signers': { state: 'refused', reason: 'the machine trusts no signer' },
  cut: { state: 'unknown', reason: "the member's report has no room for this app" },
  awaited: { state: 'waiting', reason: 'the member has not reported this app yet' },
} as const;

/**
 * A failure stays on the list when its member falls silent. Good news counts only while the member is heard.
 */
function stateOf({ state, health }: ListedApp, { verdict }: JudgedMember): FleetState {
  const word = fleetStateOf(state, health);
  const isAway = verdict.state === 'off' || verdict.state === 'silent';
  return isAway && fleetStates.indexOf(word) > fleetStates.indexOf('not-heard') ? 'not-heard' : word;
}

/** The default reason for each state, used when the report lists no trouble for the app. */
const plainReasons: { readonly [State in FleetState]: string | null } = {
  refused: 'its definition was refused',
  failing: 'it does not take the newest values',
  unhealthy: 'its health check fails',
  undone: 'it has undone a change',
  held: 'it is held on site',
  'not-heard': 'the member is off or does not answer',
  unknown: null,
  waiting: 'it is taking new values, or awaits its health check',
  unwatched: null,
  healthy: null,
};

function reasonOf(
  { health, digest, isReasonCut, awaitsWindow, window }: ListedApp,
  state: FleetState,
  troubles: readonly AppTrouble[],
  own: string,
): string | null {
  const opensAt = state === 'waiting' && awaitsWindow ? window?.opensAt : undefined;
  const plain =
    opensAt === undefined ? plainReasons[state] : `it waits for its window (opens ${openingText(opensAt)})`;
  if (plain === null || state === 'not-heard') return plain;
  const [first = own === '' ? plain : `${plain} (${own})`, ...others] = troubles.map(
    (trouble, index) => troubleReason(trouble, undefined, index === 0 ? own : '').reason,
  );
  const lacksHealthReason =
    health === 'unhealthy' && state !== 'unhealthy' && !troubles.some(({ code }) => code === 'app-unhealthy');
  return [
    first,
    ...others,
    ...(lacksHealthReason ? [plainReasons.unhealthy] : []),
    ...(digest === undefined ? [] : [earlierDefinitionText(digest)]),
    ...(isReasonCut ? ['the report has no room for the output'] : []),
  ].join('; ');
}
