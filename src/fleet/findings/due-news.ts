/**
 * Decides which findings are due to be told.
 *
 * People believe what they were told last. So a notifier keeps that, and at each look it measures for how long the truth has differed
 * from it: a finding that nobody knows of, or one that is gone. A difference that has lasted the grace time is news. One that ends
 * earlier is forgotten, so a restart is silent, and a member that keeps failing and recovering gives one alarm.
 *
 * What must always hold: news is noted as delivered only when the receiver has accepted it. So no message waits in a queue, and each try
 * has the findings of the last look.
 */
import { type Finding, type Subject, type Survey, type Told, trialKey } from './find-troubles.ts';

export const graceSecondsDefault = 300;

/** The part of a notifier's memory that survives a restart. */
export interface NotifierNotes {
  /** Of the URL. Another receiver has been told nothing. */
  readonly digest: string;
  /** The receiver has accepted the first message. */
  readonly hasGreeted: boolean;
  readonly told: Told;
  readonly goodbyes: readonly string[];
  /** The id of an event of the node's log. The trials that were aborted up to it need no message. */
  readonly toldEvent: string;
}

export interface AbortedTrial {
  readonly id: number;
  /** The leader has aborted it by itself. Otherwise an operator did, or an operator's change. */
  readonly hasFailed: boolean;
  readonly eventId: string;
}

/** By key, for how long a finding has differed from what was told. */
export type Differences = ReadonlyMap<string, number>;

export interface News {
  readonly greets: boolean;
  readonly alarms: ReadonlyMap<string, Finding>;
  readonly allClears: ReadonlyMap<string, Subject & { readonly isRemoved: boolean }>;
  /** Oldest first. */
  readonly aborted: readonly AbortedTrial[];
}

// i[impl notify.steps-down]
/** A node that stops leading no longer sees the members, the trials and the problems of the whole grove. That is no all-clear. */
export function notesAfterLook(notes: NotifierNotes, { leads, findings, goodbyes }: Survey): NotifierNotes {
  const told = Object.entries(notes.told).flatMap(([key, subject]): [string, Subject][] => {
    if (subject.kind !== 'problem') return leads ? [[key, subject]] : [];
    const isOfGrove = (findings.get(key) ?? subject).isOfGrove === true;
    return leads || !isOfGrove ? [[key, { ...subject, isOfGrove }]] : [];
  });
  return { ...notes, told: Object.fromEntries(told), goodbyes };
}

// i[impl notify.grace]
/** `elapsedMs`: since the look that gave `before`. Time in which the node is unsure of a subject does not count. */
export function differencesAfterLook(
  before: Differences,
  told: Told,
  { findings, unsure }: Survey,
  elapsedMs: number,
): Differences {
  const differences = new Map([...before].filter(([key]) => unsure.has(key)));
  for (const key of [...findings.keys(), ...Object.keys(told)]) {
    if (unsure.has(key) || findings.has(key) === key in told) continue;
    const lastedMs = before.get(key);
    differences.set(key, lastedMs === undefined ? 0 : lastedMs + elapsedMs);
  }
  return differences;
}

/** Null when nothing is due. */
export function dueNews(
  { told, hasGreeted }: NotifierNotes,
  survey: Survey,
  { differences, graceMs }: { readonly differences: Differences; readonly graceMs: number },
  aborted: readonly AbortedTrial[],
): News | null {
  const isDue = (key: string) =>
    (differences.get(key) ?? 0) >= graceMs &&
    !survey.unsure.has(key) &&
    !aborted.some(({ id }) => trialKey(id) === key);
  const alarms = new Map([...survey.findings].filter(([key]) => isDue(key)));
  const allClears = new Map(
    Object.entries(told)
      .filter(([key]) => isDue(key))
      .map(([key, subject]) => [
        key,
        { ...subject, isRemoved: subject.kind === 'member' && !survey.members.has(key) },
      ]),
  );
  const isEmpty = hasGreeted && alarms.size + allClears.size + aborted.length === 0;
  return isEmpty ? null : { greets: !hasGreeted, alarms, allClears, aborted };
}

/** After the receiver has accepted the news. An abort also ends the pause of its trial, without an all-clear. */
export function notesAfterTelling(notes: NotifierNotes, { alarms, allClears, aborted }: News): NotifierNotes {
  const over = new Set([...allClears.keys(), ...aborted.map(({ id }) => trialKey(id))]);
  const told = Object.fromEntries([
    ...Object.entries(notes.told).filter(([key]) => !over.has(key)),
    ...[...alarms].map(([key, { state: _state, detail: _detail, ...subject }]) => [key, subject]),
  ]);
  return { ...notes, told, hasGreeted: true, toldEvent: aborted.at(-1)?.eventId ?? notes.toldEvent };
}
