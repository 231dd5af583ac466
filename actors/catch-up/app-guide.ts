/** Watches the apps that lag after a restore, and begins and ends their detours. `machines/apps/catch-up-machine.ts` explains why. */
import type { CatchUpNeed, ReviewDone } from '../../machines/apps/catch-up-events.ts';
import { type AppDefinition, causeIn, prepareMark } from '../../src/apps/rules/index.ts';
import type { LaggingApp, RestoreNote } from '../../src/ports/grove-notes.ts';
import type { AppRow, OfferAnswer } from '../../src/ports/index.ts';
import { catchUpIn } from '../apps/absence.ts';
import { knownLastGood } from '../apps/last-good.ts';
import type { Needs } from '../node-resources.ts';
import {
  type Circumstances,
  isOutdated,
  progressOfDetour,
  progressOfNewest,
  wantedState,
  withMappings,
} from './app-progress.ts';
import { chooseDetour, isSameState } from './choose-detour.ts';
import type { Detour, FollowedState } from './detours.ts';
import type { OwnVersion, VersionSpan } from './missed-versions.ts';

type GuideNeeds = Needs<
  'detours' | 'missedVersions' | 'windows' | 'fetches' | 'log',
  'store' | 'clock' | 'signer' | 'secrets' | 'actions'
>;

/** Each detour may restart the service twice, and a service may fail with all values. */
const detoursMax = 8;

export interface Review {
  readonly done: ReviewDone;
  /** The apps whose detour has begun or ended. */
  readonly moved: readonly string[];
}

/** One app after a review. */
interface Advice {
  /** Null: the app has caught up. */
  readonly lagging: LaggingApp | null;
  /** Absent: the app follows the grove's newest version. */
  readonly detour?: Detour | undefined;
  readonly need?: CatchUpNeed | null;
}

/** The facts that a review reads once for all apps. */
interface Survey {
  readonly heldSeq: number;
  readonly circumstancesOf: (app: string) => Circumstances;
  readonly spanAbove: (seq: number) => VersionSpan;
  readonly mayHaveRun: (app: string, version: OwnVersion) => boolean;
}

/** An app's failed states and verified definitions, cached between reviews. */
interface Findings {
  readonly failed: FollowedState[];
  readonly verified: Map<string, AppDefinition | null>;
  /** The signed text that the search waits for. */
  unverified?: string;
  isWarned?: true;
}

export class AppGuide {
  readonly #needs: GuideNeeds;
  readonly #findings = new Map<string, Findings>();

  constructor(needs: GuideNeeds) {
    this.#needs = needs;
  }

  /** `linkIds`: the open links with members. Throws the errors of the store. */
  review(linkIds: readonly string[]): Review {
    const { ports, windows } = this.#needs;
    const { restore } = ports.store.notes();
    const held = ports.store.inForce();
    const hasPeers = held?.revokedAtSeq === null && held.payload.members.length > 1;
    if (restore == null || restore.isOver || !hasPeers) return this.#finish();
    if (!windows.absence.isCatchingUp()) {
      ports.store.keepNotes({ restore: { ...restore, isOver: true } });
      return this.#finish();
    }
    const heldSeq = held.payload.seq;
    // Only the version of the first peer tells which versions the node has missed.
    if (restore.greeting === undefined || restore.greeting.seq > heldSeq)
      return { done: { type: 'apps.lagging', count: 0 }, moved: [] };

    const { seq, lagging } = this.#withNewlyLagging(restore, heldSeq);
    const survey = this.#survey(restore, heldSeq, linkIds);
    const advised = lagging.map((one) => ({ app: one.app, ...this.#advise(one, survey) }));
    const catchUp = { seq, lagging: advised.flatMap((advice) => advice.lagging ?? []) };
    // Count a detour before it begins, because its commands may restart the machine.
    if (JSON.stringify(catchUp) !== JSON.stringify(restore.catchUp))
      ports.store.keepNotes({ restore: { ...restore, catchUp } });
    if (catchUp.lagging.length === 0) return this.#finish();
    const moved = advised.flatMap(({ app, detour }) => (this.#steer(app, detour) ? [app] : []));
    // Ask the peers first, so that a root helper that is down keeps only signed apps waiting.
    const needs = advised.flatMap(({ need }) => need ?? []);
    const need = needs.find(({ type }) => type !== 'definition.needed') ?? needs[0];
    return { done: need ?? { type: 'apps.lagging', count: catchUp.lagging.length }, moved };
  }

  /** The signed text for which the last review has answered `definition.needed`. */
  unverified(app: string): string {
    return this.#findingsOf(app).unverified ?? '';
  }

  noteVerified(app: string, text: string, answer: OfferAnswer): void {
    if (answer.ok || answer.reason.isUnanswered !== true)
      this.#findingsOf(app).verified.set(text, answer.ok ? answer.value : null);
  }

  #finish(): Review {
    const { detours, missedVersions } = this.#needs;
    const moved = [...detours.keys()];
    detours.clear();
    missedVersions.forget();
    this.#findings.clear();
    return { done: { type: 'apps.caught-up' }, moved };
  }

  /** Returns whether the app's detour has changed. */
  #steer(app: string, detour: Detour | undefined): boolean {
    const { detours, log } = this.#needs;
    if (detour === undefined) return detours.delete(app);
    if (detour === detours.get(app)) return false;
    detours.set(app, detour);
    log.warn('a restored app cannot take the newest version, and tries an earlier one', {
      app,
      seq: detour.seq,
    });
    return true;
  }

  // g[impl catch-up.lagging]
  /** All apps lag when the node has received or skipped a version from before its restore. That includes assigned apps that the backup lacks. */
  #withNewlyLagging(restore: RestoreNote, heldSeq: number): ReturnType<typeof catchUpIn> {
    const { ports, windows } = this.#needs;
    const { apps } = ports.store;
    const { seq, lagging } = catchUpIn(restore);
    if (seq >= heldSeq || !windows.absence.mayHaveRun(seq + 1, () => 0)) return { seq, lagging };
    const added = new Set([...apps.followingApps(), ...apps.assignments.all()].map(({ app }) => app));
    for (const { app } of lagging) added.delete(app);
    return {
      seq: heldSeq,
      lagging: [...lagging, ...[...added].map((app) => ({ app, afterSeq: seq, detours: 0 }))],
    };
  }

  #survey(restore: RestoreNote, heldSeq: number, linkIds: readonly string[]): Survey {
    const { ports, windows, fetches, missedVersions } = this.#needs;
    const [running, fetching] = [ports.store.apps.running(), fetches.all()];
    const waiting = new Set(ports.store.notes().windowWaits?.map(({ app }) => app));
    const spans = new Map<number, VersionSpan>();
    const verdicts = new Map<string, boolean>();
    return {
      heldSeq,
      circumstancesOf: (app) => ({
        isRunning: running.has(app),
        awaitsWindow: waiting.has(app),
        lacksFiles: fetching.get(app)?.fetch.obstacle !== undefined,
      }),
      spanAbove: (seq) => cached(spans, seq, () => missedVersions.span(seq, linkIds)),
      // The answer depends on the app only for a change that waits in the backup.
      mayHaveRun: (app, { seq, createdAt }) =>
        cached(verdicts, seq <= restore.seq && waiting.has(app) ? `${seq} ${app}` : `${seq}`, () =>
          windows.absence.mayHaveRun(seq, () => windows.firstOpeningMs(app), createdAt),
        ),
    };
  }

  #advise(lagging: LaggingApp, survey: Survey): Advice {
    const needs = this.#needs;
    const { apps } = needs.ports.store;
    const { app } = lagging;
    const [row, detour] = [apps.app(app), needs.detours.get(app)];
    if (row === null) return { lagging: apps.assignments.of(app) === null ? null : lagging };
    if (row.hold !== null || (detour !== undefined && isOutdated(apps, row, detour))) return { lagging };
    // The run was cancelled, keeps restarting the machine, or must not be repeated, and each detour would end with another such run.
    if (row.phase.is === 'stopped' || causeIn(row.phase)?.isFinal)
      return { lagging: detour === undefined ? lagging : { ...lagging, detours: detoursMax } };
    const seen = survey.circumstancesOf(app);
    const progress =
      detour === undefined ? progressOfNewest(needs, row, seen) : progressOfDetour(needs, row, detour, seen);
    if (progress === 'under-way') return { lagging, detour };
    if (progress === 'works')
      return { lagging: detour === undefined ? null : { ...lagging, afterSeq: detour.seq } };
    const { failed } = this.#findingsOf(app);
    const bad = detour ?? wantedState(needs, row);
    if (!failed.some((known) => isSameState(bad, known))) failed.push(bad);
    return lagging.detours < detoursMax
      ? this.#search(lagging, row, survey)
      : this.#giveUp(lagging, `${detoursMax} earlier versions have failed`);
  }

  #search(lagging: LaggingApp, row: AppRow, { heldSeq, spanAbove, mayHaveRun }: Survey): Advice {
    const { app, afterSeq, detours } = lagging;
    const [findings, span] = [this.#findingsOf(app), spanAbove(afterSeq)];
    // A `prepare` gets no values, so other values cannot mend its failure.
    const failedPrepare = row.failedStep === 'prepare' ? prepareMark(row.definition) : null;
    const choice = chooseDetour(span, {
      definition: withMappings(this.#needs.ports.store.apps, row),
      good: knownLastGood(this.#needs, row),
      verified: findings.verified,
      mayHaveRun: (version) => mayHaveRun(app, version),
      isBad: (state) =>
        prepareMark(state.definition) === failedPrepare ||
        findings.failed.some((bad) => isSameState(state, bad)),
    });
    // Keep a failed detour during the search. Ending it would restart the service with the bad newest values.
    const detour = this.#needs.detours.get(app);
    switch (choice.is) {
      case 'unread':
        return { lagging, detour, need: span.next };
      case 'unverified':
        findings.unverified = choice.text;
        return { lagging, detour, need: { type: 'definition.needed', app } };
      case 'detour':
        return {
          lagging: { ...lagging, detours: detours + 1 },
          detour: {
            ...choice.state,
            seq: choice.seq,
            fromSeq: heldSeq,
            begunMs: this.#needs.ports.clock.monotonicMs(),
          },
        };
      case 'none':
        if (!choice.isProven) return this.#giveUp(lagging, `no linked peer has sent version ${span.gapSeq}`);
        if (detour !== undefined) return this.#giveUp(lagging, 'all earlier versions have failed');
        // On a new machine `prepare` often fails at first. The newest values have not been tried then, and may still need a detour.
        return { lagging: failedPrepare !== null && detours === 0 ? lagging : null };
    }
  }

  /** The app goes on lagging, because another peer may link, or a fix may come. */
  #giveUp(lagging: LaggingApp, detail: string): Advice {
    const { app } = lagging;
    const findings = this.#findingsOf(app);
    if (!findings.isWarned)
      this.#needs.log.warn('a restored app may run older values than before the restore', { app, detail });
    findings.isWarned = true;
    return { lagging };
  }

  #findingsOf(app: string): Findings {
    return cached(this.#findings, app, () => ({ failed: [], verified: new Map() }));
  }
}

function cached<Key, Value>(cache: Map<Key, Value>, key: Key, make: () => NoInfer<Value>): Value {
  const value = cache.get(key) ?? make();
  cache.set(key, value);
  return value;
}
