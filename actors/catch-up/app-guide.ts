/** Watches the apps that are behind after a restore, and begins and ends their detours. `machines/apps/catch-up-machine.ts` explains why. */
import type { CatchUpNeed, ReviewDone } from '../../machines/apps/catch-up-machine.ts';
import {
  type AppDefinition,
  causeIn,
  effectiveValues,
  hasGoodStateInPlace,
  isFirstRollback,
  isOnProbation,
  isRollingBack,
  prepareMark,
} from '../../src/apps/rules/index.ts';
import type { AppBehind } from '../../src/ports/grove-notes.ts';
import type { AppRow, OfferAnswer } from '../../src/ports/index.ts';
import { catchUpIn } from '../apps/absence.ts';
import { readApp } from '../apps/app-values.ts';
import { assignmentOf, keepsValuesWaiting } from '../apps/assigned-change.ts';
import { knownLastGood } from '../apps/last-good.ts';
import { redefineApp } from '../apps/redefine-app.ts';
import type { Needs } from '../node-resources.ts';
import { isAtRest } from '../trial/own-trial.ts';
import { chooseDetour, isSameState, type Search } from './choose-detour.ts';
import type { Detour, FollowedState } from './detours.ts';

export type GuideNeeds = Needs<
  'detours' | 'missedVersions' | 'windows' | 'fetches' | 'log',
  'store' | 'signer' | 'secrets' | 'actions'
>;

/** Each detour may restart the service twice, and a service may fail with all values. */
const detoursMax = 8;

/** The next step for one app. */
interface Advice {
  /** Null: the app is no longer behind. */
  readonly behind: AppBehind | null;
  /** Null ends the app's detour. Absent: it stays as it is. */
  readonly detour?: Detour | null;
  readonly need?: CatchUpNeed;
}

/** What the search for one app has learnt. */
interface Findings {
  readonly failed: FollowedState[];
  readonly verified: Map<string, AppDefinition | null>;
  /** The signed text that the search waits for. */
  unverified?: string;
}

export class AppGuide {
  readonly #needs: GuideNeeds;
  readonly #findings = new Map<string, Findings>();

  constructor(needs: GuideNeeds) {
    this.#needs = needs;
  }

  /** `linkIds`: the open links with members. `moved`: the apps whose detour has begun or ended. Throws the errors of the store. */
  review(linkIds: readonly string[]): { readonly done: ReviewDone; readonly moved: readonly string[] } {
    const { ports, windows, detours, log } = this.#needs;
    const { restore } = ports.store.notes();
    const held = ports.store.inForce();
    if (restore == null || held?.revokedAtSeq !== null || !windows.absence.isCatchingUp())
      return this.#rest([]);
    const before = catchUpIn(restore);
    const hasMissed = before.seq < held.payload.seq && windows.absence.mayHaveMissed(before.seq + 1);
    const added = (hasMissed ? this.#appNames() : [])
      .filter((app) => !before.behind.some((known) => known.app === app))
      .map((app): AppBehind => ({ app, afterSeq: before.seq, detours: 0, hasFailed: false }));
    const advised = [...before.behind, ...added].map((one) => ({
      app: one.app,
      ...this.#advise(one, held.payload.seq, linkIds),
    }));
    const catchUp = {
      seq: hasMissed ? held.payload.seq : before.seq,
      behind: advised.flatMap(({ behind }) => behind ?? []),
    };
    // Count a detour before it begins, because its commands may restart the machine.
    if (JSON.stringify(catchUp) !== JSON.stringify(before))
      ports.store.keepNotes({ restore: { ...restore, catchUp } });
    const moved = advised.flatMap(({ app, detour }) => {
      if (detour == null) return detour === null && detours.delete(app) ? [app] : [];
      detours.set(app, detour);
      log.warn('a restored app cannot take the newest version, and tries an earlier one', {
        app,
        seq: detour.seq,
      });
      return [app];
    });
    if (catchUp.behind.length === 0) return this.#rest(moved);
    return { done: advised.find(({ need }) => need !== undefined)?.need ?? { type: 'apps.behind' }, moved };
  }

  /** The signed text for which the last review has answered `definition.needed`. */
  unverified(app: string): string {
    return this.#findingsOf(app).unverified ?? '';
  }

  noteVerified(app: string, text: string, answer: OfferAnswer): void {
    if (answer.ok || answer.reason.isUnanswered !== true)
      this.#findingsOf(app).verified.set(text, answer.ok ? answer.value : null);
  }

  #rest(moved: readonly string[]) {
    const { detours, missedVersions } = this.#needs;
    const ended = [...detours.keys()];
    detours.clear();
    missedVersions.forget();
    this.#findings.clear();
    return { done: { type: 'apps.caught-up' } as const, moved: [...moved, ...ended] };
  }

  /** With the assigned apps that the backup lacks. */
  #appNames(): readonly string[] {
    const { apps } = this.#needs.ports.store;
    return [...new Set([...apps.followingApps(), ...apps.assignments.all()].map(({ app }) => app))];
  }

  // g[impl catch-up.behind]
  #advise(behind: AppBehind, heldSeq: number, linkIds: readonly string[]): Advice {
    const { apps } = this.#needs.ports.store;
    const { app } = behind;
    const row = apps.app(app);
    if (row === null) return { behind: apps.assignments.of(app) === null ? null : behind, detour: null };
    if (row.hold !== null) return { behind, detour: null };
    // The run was cancelled, keeps ending the node, or must not be repeated, and each detour would end with another such run.
    if (row.phase.is === 'stopped' || causeIn(row.phase)?.isFinal)
      return {
        behind: this.#needs.detours.has(app) ? { ...behind, detours: detoursMax } : behind,
        detour: null,
      };
    const detour = this.#needs.detours.get(app);
    if (detour !== undefined && this.#hasNews(row, detour)) return { behind, detour: null };
    if (apps.running().has(app)) return { behind };
    const outcome = detour === undefined ? this.#outcomeOfNewest(row) : this.#outcomeOfDetour(row, detour);
    if (outcome === 'open') return { behind };
    if (outcome === 'works')
      return {
        behind: detour === undefined ? null : { ...behind, afterSeq: detour.seq, hasFailed: false },
        detour: null,
      };
    const { failed } = this.#findingsOf(app);
    const bad = detour ?? this.#wantedState(row);
    if (!failed.some((known) => isSameState(bad, known))) failed.push(bad);
    return this.#search({ ...behind, hasFailed: true }, row, heldSeq, linkIds);
  }

  #outcomeOfNewest(row: AppRow): 'open' | 'works' | 'fails' {
    const { apps } = this.#needs.ports.store;
    const assignment = assignmentOf(apps, row);
    const mappings = apps.mappingsOf(row.definition.name);
    if (keepsValuesWaiting(assignment) || mappings.some(({ pendingSeq }) => pendingSeq !== null))
      return 'open';
    const isRefused = assignment?.is === 'refused' || mappings.some(({ misfit }) => misfit !== null);
    if (works(row)) return isRefused ? 'fails' : 'works';
    // Without an undo, an app whose steps have failed has the newest values in place, and goes on trying them.
    const isOnOlder = isRefused || isRollingBack(row.phase) || hasGoodStateInPlace(row, row.phase);
    return hasFailed(row) && isOnOlder ? 'fails' : 'open';
  }

  #outcomeOfDetour(row: AppRow, detour: Detour): 'open' | 'works' | 'fails' {
    if (isSameState(detour, this.#wantedState(row)))
      return works(row) ? 'works' : hasFailed(row) ? 'fails' : 'open';
    if (detour.definition.signed === undefined) return 'open';
    // Peers keep the files of earlier definitions only while they have room.
    const lacksFiles = this.#needs.fetches.all().get(row.definition.name)?.fetch.obstacle !== undefined;
    return lacksFiles || !redefineApp(this.#needs, row, detour.definition).ok ? 'fails' : 'open';
  }

  /** Whether the grove has given the app another value or definition since its detour began. */
  #hasNews(row: AppRow, { fromSeq }: Detour): boolean {
    const { apps } = this.#needs.ports.store;
    const assignment = assignmentOf(apps, row);
    return (
      assignment?.is === 'withdrawn' ||
      (assignment?.seq ?? 0) > fromSeq ||
      apps.mappingsOf(row.definition.name).some(({ pendingSeq }) => (pendingSeq ?? 0) > fromSeq)
    );
  }

  #search(behind: AppBehind, row: AppRow, heldSeq: number, linkIds: readonly string[]): Advice {
    const { app, afterSeq, detours } = behind;
    if (detours >= detoursMax) return { behind, detour: null };
    const span = this.#needs.missedVersions.span(afterSeq, linkIds);
    const choice = chooseDetour(this.#searchFor(row, heldSeq), span);
    switch (choice.is) {
      case 'unread':
        return { behind, ...(span.next !== null && { need: span.next }) };
      case 'unverified':
        this.#findingsOf(app).unverified = choice.text;
        return { behind, need: { type: 'definition.needed', app } };
      case 'detour':
        return {
          behind: { ...behind, detours: detours + 1 },
          detour: { ...choice.state, seq: choice.seq, fromSeq: heldSeq },
        };
      case 'none': {
        const isOver = choice.isProven && !this.#needs.detours.has(app) && row.failedStep !== 'prepare';
        return { behind: isOver ? null : behind, detour: null };
      }
    }
  }

  #searchFor(row: AppRow, heldSeq: number): Search {
    const { ports, windows } = this.#needs;
    const { apps } = ports.store;
    const { name: app, signed } = row.definition;
    const follow = Object.fromEntries(
      apps.mappingsOf(app).map(({ appParam, groveParam }) => [appParam, groveParam]),
    );
    const runsSeq = apps.listing.rows([app], 1)[0]?.runsSeq ?? 0;
    // A `prepare` gets no values, so other values cannot mend its failure.
    const failedPrepare = row.failedStep === 'prepare' ? prepareMark(row.definition) : undefined;
    return {
      ...this.#findingsOf(app),
      definition: signed === undefined ? { ...row.definition, follow } : row.definition,
      good: knownLastGood(this.#needs, row),
      mayTry: (seq, { definition }) =>
        seq >= runsSeq &&
        (seq === heldSeq || windows.absence.mayHaveMissed(seq)) &&
        prepareMark(definition) !== failedPrepare,
    };
  }

  #wantedState(row: AppRow): FollowedState {
    const { definition, values } = readApp(this.#needs, row);
    return { definition, values: effectiveValues(definition, values) };
  }

  #findingsOf(app: string): Findings {
    const findings = this.#findings.get(app) ?? { failed: [], verified: new Map() };
    this.#findings.set(app, findings);
    return findings;
  }
}

function works(row: AppRow): boolean {
  return row.phase.is === 'settled' && isAtRest(row);
}

/** The wanted state has failed, and the first try of its undo is over. */
function hasFailed(row: AppRow): boolean {
  const { phase, lastError, installed } = row;
  return (
    installed &&
    lastError !== null &&
    phase.is !== 'changing' &&
    !isOnProbation(row) &&
    !isFirstRollback(phase)
  );
}
