/**
 * The memory of a notifier: what was told, and what is due. It reads the node and the store, and leaves the
 * decisions to `src/deploy/rollouts/rules/findings`.
 */

import { isDeepStrictEqual } from 'node:util';
import { noteOf, whenStoreFails } from '../../../actors/index.ts';
import type { DeployView } from '../../deploy/method.ts';
import { leaderHeardMs, leaderSilentMs } from '../../deploy/operate/fleet/rollout-sentences.ts';
import { runningTrialSummary } from '../../deploy/operate/fleet/trial-view.ts';
import { verdictsOf } from '../../deploy/rollouts/actors/member-verdicts.ts';
import {
  type AbortedTrial,
  type CanaryReason,
  type Differences,
  differencesAfterLook,
  dueNews,
  findTroubles,
  goodbyesOf,
  type News,
  type NodeKnowledge,
  type NotifierNotes,
  newsMessage,
  notesAfterLook,
  notesAfterTelling,
  notesFromStore,
  trialFailures,
} from '../../deploy/rules.ts';
import { trialsNote } from '../../deploy/trials/ports/trial-notes.ts';
import { connectedPeers, currentPayload, type ServedNode } from '../../node/operator/index.ts';
import { declareNote, type NodeLog } from '../../node/ports/index.ts';
import { assert, listedApp } from '../../node/protocol/index.ts';
import { ownHostname } from '../../support/files/index.ts';

export const notifierNote = declareNote<NotifierNotes | null>('notifier', null);

export interface AlertParts extends Pick<DeployView, 'system' | 'store' | 'clock'> {
  readonly served: Pick<ServedNode, 'ownFingerprint' | 'status'>;
  readonly log: NodeLog;
}

/** While the receiver is down, only so many aborted trials wait. The oldest are dropped. */
const abortedMax = 100;
/** After a longer time without a look, nobody knows what has lasted meanwhile. */
const lookGapMsMax = 60_000;

export class AlertState {
  readonly #parts: AlertParts;
  readonly #digest: string;
  readonly #graceMs: number;
  /** Null until the store could be read. */
  #notes: NotifierNotes | null = null;
  #isUnsaved = false;
  #differences: Differences = new Map();
  #lookedMs = 0;
  #aborted: readonly AbortedTrial[] = [];
  /** The id of the last event that a look has read. */
  #readEvent: string | null = null;
  #news: News | null = null;

  /** `digest`: of the URL. */
  constructor(parts: AlertParts, digest: string, graceMs: number) {
    this.#parts = parts;
    this.#digest = digest;
    this.#graceMs = graceMs;
  }

  /** Returns whether a message is due. */
  look(): boolean {
    const earlier = this.#notes ?? this.#load();
    if (earlier === null) return false;
    const elapsedMs = this.#parts.clock.monotonicMs() - this.#lookedMs;
    this.#lookedMs += elapsedMs;
    if (elapsedMs > lookGapMsMax) this.#differences = new Map();
    this.#readAborts(this.#readEvent ?? earlier.toldEvent);
    const survey = findTroubles(viewOf(this.#parts), earlier);
    const notes = notesAfterLook(earlier, survey);
    this.#keep(notes);
    const graceMs = this.#graceMs;
    const differences = differencesAfterLook(this.#differences, notes.told, survey, { elapsedMs, graceMs });
    this.#differences = differences;
    this.#news = dueNews(notes, survey, { differences, graceMs }, this.#aborted);
    return this.#news !== null;
  }

  /** For the end of the notifier. The node forgets at a restart who has said goodbye since the last look. */
  keepGoodbyes(): void {
    const { system, clock } = this.#parts;
    if (this.#notes === null || system.membership?.role !== 'leader') return;
    const goodbyes = goodbyesOf(verdictsOf(system, clock)?.members ?? [], this.#notes.goodbyes);
    this.#keep({ ...this.#notes, goodbyes: [...goodbyes] });
  }

  /** The message of the last look, and the function to call when the receiver has accepted it. */
  draft(): { readonly text: string; markTold(): void } {
    const news = this.#news;
    assert(news !== null, 'a message is due');
    const { ownFingerprint } = this.#parts.served;
    const label = currentPayload(this.#parts)?.members.find(({ fp }) => fp === ownFingerprint)?.label;
    return {
      text: newsMessage(label ?? ownHostname(), news),
      markTold: () => {
        const isOpen = ([key]: [string, number]) => !news.alarms.has(key) && !news.allClears.has(key);
        this.#differences = new Map([...this.#differences].filter(isOpen));
        this.#aborted = this.#aborted.filter((trial) => !news.aborted.includes(trial));
        assert(this.#notes !== null, 'a look has read the notes');
        this.#keep(notesAfterTelling(this.#notes, news));
      },
    };
  }

  /**
   * Null while the database cannot be read, which is a problem of `status`. Empty notes would repeat every
   * alarm.
   */
  #load(): NotifierNotes | null {
    const { store, system } = this.#parts;
    return whenStoreFails(
      () => {
        const stored = store.note(notifierNote);
        if (stored?.digest === this.#digest) return notesFromStore(stored);
        const [goodbyes, toldEvent] = [stored?.goodbyes ?? [], system.events.newest];
        return { digest: this.#digest, hasGreeted: false, told: {}, goodbyes, toldEvent };
      },
      () => null,
    );
  }

  /** Reads the event log, because a trial can begin and end between two looks, or just before a restart. */
  #readAborts(since: string): void {
    const { events } = this.#parts.system;
    const reader = events.subscribe(since, (delivery) => {
      if (delivery.kind !== 'event') return true;
      const { id: eventId, type, actor, data } = delivery.event;
      if (type === 'grove.trial-aborted') {
        const id = Number(data.trial);
        const trial = { id, hasFailed: actor?.kind === 'node', failures: failuresIn(this.#parts, id) };
        this.#aborted = [...this.#aborted, { ...trial, eventId }].slice(-abortedMax);
      }
      return true;
    });
    reader.close();
    this.#readEvent = events.newest;
  }

  /**
   * Compares with the store itself, so that the notes return after a failed write, a healing, or a change of
   * groves.
   */
  #keep(notes: NotifierNotes): void {
    const { store, log } = this.#parts;
    this.#notes = notes;
    if (isDeepStrictEqual(noteOf(store, notifierNote), notes)) return;
    this.#isUnsaved = whenStoreFails(
      () => {
        store.keepNotes(notifierNote.of(notes));
        return false;
      },
      (detail) => {
        if (!this.#isUnsaved) log.warn({ detail }, 'the notifier keeps what it has told only in memory');
        return true;
      },
    );
  }
}

/** Empty while the database cannot be read, which is a problem of `status`. */
function failuresIn(parts: AlertParts, id: number): AbortedTrial['failures'] {
  const ownReasonOf = (reason: CanaryReason) =>
    parts.system.reporter.reasonOf(reason.fingerprint, reason)?.own ?? '';
  return whenStoreFails(
    () => trialFailures(id, parts.store.note(trialsNote), currentPayload(parts)?.members, ownReasonOf),
    () => [],
  );
}

/** Takes the verdicts without the words of `rollout`, which cost more than the judging. */
function viewOf(parts: AlertParts): NodeKnowledge {
  const { served, system, clock } = parts;
  const [id, summary] = [system.membership?.trial?.id, runningTrialSummary({ system, clock })];
  const isPaused = id !== undefined && summary?.state === 'paused';
  const leads = system.membership?.role === 'leader';
  const members = verdictsOf(system, clock)?.members ?? [];
  const leader = leads ? undefined : members.find(({ fp }) => fp === system.membership?.leaderFingerprint);
  const heardMs = leader === undefined ? null : leaderHeardMs(parts, leader.fp);
  const isSilent = heardMs === null ? null : clock.monotonicMs() - heardMs >= leaderSilentMs;
  return {
    ownFingerprint: served.ownFingerprint,
    leads,
    hasLink: connectedPeers(parts).size > 0,
    members,
    problems: served.status().problems,
    leader: leader === undefined ? null : { label: leader.label, isSilent },
    pausedTrial: isPaused ? { id, hasFailed: summary.verdict === 'failed' } : null,
    refusalOf: (fingerprint, app) => {
      // Only the leader can open the reason in a report.
      if (fingerprint === served.ownFingerprint) return system.reporter.refusalOf(app) ?? '';
      const listed = listedApp(members.find(({ fp }) => fp === fingerprint)?.evidence.heard?.report, app);
      return (listed && system.reporter.reasonOf(fingerprint, listed)?.own) ?? '';
    },
  };
}
