/**
 * Decides which findings are due to be told.
 *
 * The notifier stores the findings that it has told. At each look it compares them with the present findings,
 * and times each difference: a new finding, or a told finding that has ended. A difference that has lasted
 * the grace time is news.
 *
 * Before the alarm, the timer counts down during a recovery and is not reset. So a short restart gives no
 * alarm, but a service that is down most of the time does. After the alarm, a new failure resets the timer of
 * the all-clear, so a flapping service gives one alarm.
 *
 * What must always hold: news is noted as delivered only when the receiver has accepted it. So no message
 * waits in a queue, and each try has the findings of the last look.
 */
import { groupedBy } from '../../../../node/protocol/index.ts';
import {
  findingKey,
  isOfWholeMember,
  placeInKey,
  type Survey,
  type Told,
  type TroubleFinding,
  type TroubleSubject,
  trialKey,
} from './find-troubles.ts';

/**
 * More than one report can name. A member that keeps reporting new names loses its oldest findings, without
 * an all-clear.
 */
const toldOfPlaceMax = 128;

/** The part of a notifier's memory that survives a restart. */
export interface NotifierNotes {
  /** Of the URL. Another receiver has been told nothing. */
  readonly digest: string;
  /** The receiver has accepted the first message. */
  readonly hasGreeted: boolean;
  readonly told: Told;
  /** Only in stored notes, which may have a part of `told` here. */
  readonly alsoTold?: Told;
  readonly goodbyes: readonly string[];
  /** The id of an event of the node's log. The trials that were aborted up to it need no message. */
  readonly toldEvent: string;
}

export interface AbortedTrial {
  readonly id: number;
  /** The leader has aborted it by itself. Otherwise an operator did, or an operator's change. */
  readonly hasFailed: boolean;
  readonly eventId: string;
  /** The members that have failed, each with its app and its step, as far as the leader knows them. */
  readonly failures: readonly { readonly label: string; readonly cause: string }[];
}

/** By key, for how long a finding has differed from what was told. */
export type Differences = ReadonlyMap<string, number>;

export type AllClear = TroubleSubject & { readonly isRemoved: boolean };

export interface News {
  readonly greets: boolean;
  readonly alarms: ReadonlyMap<string, TroubleFinding>;
  readonly allClears: ReadonlyMap<string, AllClear>;
  /** Oldest first. */
  readonly aborted: readonly AbortedTrial[];
}

export function notesFromStore({ told, alsoTold, ...notes }: NotifierNotes): NotifierNotes {
  return { ...notes, told: { ...alsoTold, ...told } };
}

/**
 * A node that stops leading no longer sees the members, the trials and the problems of the whole grove. That
 * is no all-clear.
 */
export function notesAfterLook(notes: NotifierNotes, { leads, findings, goodbyes }: Survey): NotifierNotes {
  const told = Object.entries(notes.told).flatMap(
    ([key, { apps, ...subject }]): [string, TroubleSubject][] => {
      const isOfGrove = subject.kind !== 'problem' || (findings.get(key) ?? subject).isOfGrove === true;
      if (isOfGrove && !leads) return [];
      // Release 0.12.0 had one finding for several apps.
      if (apps !== undefined)
        return apps.map((what) => [findingKey(placeInKey(key), 'app', what), { ...subject, what }]);
      return [[key, subject.kind === 'problem' ? { ...subject, isOfGrove } : subject]];
    },
  );
  const ofPlaces = [...groupedBy(told, ([key]) => placeInKey(key)).values()];
  return {
    ...notes,
    told: Object.fromEntries(ofPlaces.flatMap((all) => all.slice(-toldOfPlaceMax))),
    goodbyes,
  };
}

/**
 * `elapsedMs` is the time since the previous look. A finding's timer pauses while the node is unsure of that
 * finding.
 */
export function differencesAfterLook(
  before: Differences,
  told: Told,
  { findings, isUnsure }: Survey,
  { elapsedMs, graceMs }: { readonly elapsedMs: number; readonly graceMs: number },
): Differences {
  const differences = new Map<string, number>();
  for (const key of new Set([...findings.keys(), ...Object.keys(told), ...before.keys()])) {
    const lastedMs = before.get(key);
    const differs = findings.has(key) !== key in told;
    if (lastedMs === undefined) {
      if (differs && !isUnsure(key)) differences.set(key, 0);
    } else if (isUnsure(key)) differences.set(key, lastedMs);
    // Cap the timer: after a long outage of the receiver, it would take hours to count down.
    else if (differs) differences.set(key, Math.min(lastedMs + elapsedMs, 2 * graceMs));
    else if (!(key in told) && lastedMs > 0) differences.set(key, lastedMs - elapsedMs);
  }
  return differences;
}

/** Null when nothing is due. */
export function dueNews(
  { told, hasGreeted }: NotifierNotes,
  { findings, isUnsure, isRemoved }: Survey,
  { differences, graceMs }: { readonly differences: Differences; readonly graceMs: number },
  aborted: readonly AbortedTrial[],
): News | null {
  const ended = new Set(aborted.map(({ id }) => trialKey(id)));
  const open = [...differences].filter(
    ([key]) => findings.has(key) !== key in told && !isUnsure(key) && !ended.has(key),
  );
  // The same news of several places goes out together: the first waits for the others, for at most one more
  // grace time.
  const alike = groupedBy(open, ([key]) => `${key in told} ${key.slice(placeInKey(key).length).trim()}`);
  const due = new Set(
    [...alike.values()].flatMap((all) => {
      const ripe = all.filter(([, lastedMs]) => lastedMs >= graceMs);
      const waits = ripe.length < all.length && ripe.every(([, lastedMs]) => lastedMs < 2 * graceMs);
      return waits ? [] : ripe.map(([key]) => key);
    }),
  );
  const alarms = new Map([...findings].filter(([key]) => due.has(key)));
  const allClears = new Map(
    Object.entries(told)
      .filter(([key]) => due.has(key))
      .map(([key, subject]) => [key, { ...subject, isRemoved: isRemoved(key) }]),
  );
  const isEmpty = hasGreeted && due.size + aborted.length === 0;
  return isEmpty ? null : { greets: !hasGreeted, alarms, allClears, aborted };
}

/**
 * After the receiver has accepted the news. An abort also ends the pause of its trial, without an all-clear.
 */
export function notesAfterTelling(notes: NotifierNotes, { alarms, allClears, aborted }: News): NotifierNotes {
  // A member's problem takes the place of the finding that release 0.12.0 had for the whole member.
  const replaced = [...alarms.keys()].flatMap((key) => {
    const place = placeInKey(key);
    return isOfWholeMember(notes.told[place]) && key.startsWith(findingKey(place, 'problem')) ? place : [];
  });
  const over = new Set([...allClears.keys(), ...aborted.map(({ id }) => trialKey(id)), ...replaced]);
  const told = Object.fromEntries([
    ...Object.entries(notes.told).filter(([key]) => !over.has(key)),
    ...[...alarms].map(([key, { detail: _detail, ...subject }]) => [key, subject]),
  ]);
  return { ...notes, told, hasGreeted: true, toldEvent: aborted.at(-1)?.eventId ?? notes.toldEvent };
}
