/** The memory of a notifier: what was told, and what is due. It reads the node and the store, and leaves the decisions to `src/fleet/findings`. */
import { isDeepStrictEqual } from 'node:util';
import { verdictsOf, whenStoreFails } from '../../../actors/index.ts';
import { ownHostname } from '../../files/index.ts';
import {
  type AbortedTrial,
  type Differences,
  differencesAfterLook,
  dueNews,
  findTroubles,
  type News,
  type NodeView,
  type NotifierNotes,
  newsMessage,
  notesAfterLook,
  notesAfterTelling,
} from '../../fleet/index.ts';
import type { NodeControl } from '../../operator/index.ts';
import type { ControlSources } from '../control/control-sources.ts';
import { currentPayload } from '../control/grove-view.ts';
import { runningTrialSummary } from '../control/trial-view.ts';
import type { NodeLog } from '../log.ts';
import { nodeFailed } from '../problems/node-failed.ts';

export interface DeskParts extends Pick<ControlSources, 'system' | 'store' | 'clock'> {
  readonly control: Pick<NodeControl, 'ownFingerprint' | 'status' | 'subscribe' | 'newestEvent'>;
  readonly log: NodeLog;
}

/** While the receiver is down, only so many aborted trials wait. The oldest are dropped. */
const abortedMax = 100;
/** After a longer time without a look, nobody knows what has lasted meanwhile. */
const lookGapMsMax = 60_000;

export class NewsDesk {
  readonly #parts: DeskParts;
  readonly #graceMs: number;
  #notes: NotifierNotes;
  #isUnsaved = false;
  #differences: Differences = new Map();
  #lookedMs = 0;
  #aborted: readonly AbortedTrial[] = [];
  /** The id of the last event that a look has read. */
  #readEvent: string;
  #news: News | null = null;

  // i[impl notify.remembers]
  /** `digest`: of the URL. */
  constructor(parts: DeskParts, digest: string, graceMs: number) {
    this.#parts = parts;
    this.#graceMs = graceMs;
    const stored = storedNotes(parts.store);
    const toldEvent = parts.control.newestEvent();
    const fresh = { digest, hasGreeted: false, told: {}, leads: false, goodbyes: [], toldEvent };
    this.#notes = stored?.digest === digest ? stored : fresh;
    this.#readEvent = this.#notes.toldEvent;
  }

  /** Returns whether a message is due. */
  look(): boolean {
    const { system, clock } = this.#parts;
    const elapsedMs = clock.monotonicMs() - this.#lookedMs;
    this.#lookedMs += elapsedMs;
    if (elapsedMs > lookGapMsMax) this.#differences = new Map();
    // A node that has given up has closed its links, so all its members would seem off.
    if (nodeFailed(system) !== null) return false;
    this.#readAborts();
    const survey = findTroubles(viewOf(this.#parts), this.#notes);
    this.#keep(notesAfterLook(this.#notes, survey));
    const differences = differencesAfterLook(this.#differences, this.#notes.told, survey, elapsedMs);
    this.#differences = differences;
    this.#news = dueNews(this.#notes, survey, { differences, graceMs: this.#graceMs }, this.#aborted);
    return this.#news !== null;
  }

  /** The message of the last look, and the function to call when the receiver has accepted it. */
  draft(): { readonly text: string; markTold(): void } {
    const news = this.#news;
    if (news === null) throw new Error('no message is due');
    const { ownFingerprint } = this.#parts.control;
    const label = currentPayload(this.#parts)?.members.find(({ fp }) => fp === ownFingerprint)?.label;
    return {
      text: newsMessage(label ?? ownHostname(), news),
      markTold: () => {
        const isOpen = ([key]: [string, number]) => !news.alarms.has(key) && !news.allClears.has(key);
        this.#differences = new Map([...this.#differences].filter(isOpen));
        this.#aborted = this.#aborted.filter((trial) => !news.aborted.includes(trial));
        this.#keep(notesAfterTelling(this.#notes, news));
      },
    };
  }

  // i[impl notify.aborted]
  /** Reads the event log, because a trial can begin and end between two looks, or just before a restart. */
  #readAborts(): void {
    const { control } = this.#parts;
    const reader = control.subscribe(this.#readEvent, (delivery) => {
      if (delivery.kind !== 'event') return true;
      const { id: eventId, type, actor, data } = delivery.event;
      if (type === 'grove.trial-aborted') {
        const trial = { id: Number(data.trial), seq: Number(data.seq), hasFailed: actor?.kind === 'node' };
        this.#aborted = [...this.#aborted, { ...trial, eventId }].slice(-abortedMax);
      }
      // A deploy that replaces a trial with its own is an ordinary deploy.
      if (type === 'grove.trial-started')
        this.#aborted = this.#aborted.filter(({ seq }) => seq !== data.trial);
      return true;
    });
    reader.close();
    this.#readEvent = control.newestEvent();
  }

  /** Compares with the store itself, so that the notes return after a failed write, a healing, or a change of groves. */
  #keep(notes: NotifierNotes): void {
    const { store, log } = this.#parts;
    this.#notes = notes;
    if (isDeepStrictEqual(storedNotes(store), notes)) return;
    this.#isUnsaved = whenStoreFails(
      () => {
        store.keepNotes({ notifier: notes });
        return false;
      },
      (detail) => {
        if (!this.#isUnsaved) log.warn({ detail }, 'the notifier keeps what it has told only in memory');
        return true;
      },
    );
  }
}

/** Null also when the database cannot be read, which is a problem of `status`. */
export function storedNotes(store: DeskParts['store']): NotifierNotes | null {
  return whenStoreFails(
    () => store.notes().notifier ?? null,
    () => null,
  );
}

/** Takes the verdicts without the words of `rollout`, which cost more than the judging. */
function viewOf({ control, system, store, clock }: DeskParts): NodeView {
  const { problems } = control.status();
  const isPaused = runningTrialSummary({ system, clock })?.state === 'paused';
  return {
    ownFingerprint: control.ownFingerprint,
    leads: system.standing?.role === 'leader',
    members: verdictsOf(system, clock)?.members ?? [],
    problems,
    hasStoppedApp:
      problems.some(({ code }) => code === 'app-held') && store.apps.failingApps().some(({ held }) => held),
    pausedTrial: isPaused ? (system.standing?.trial?.id ?? null) : null,
  };
}
