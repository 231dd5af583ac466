/** The stored state of an app. `app-decisions.ts` explains the phases, and is the only code that leads from one to the next. */
import type { AppDefinition, AppStepName, AppValues, OwedReason } from './app-types.ts';

export type AppPhase =
  /** Nothing unconfirmed is in force. Newer values may wait, or may have failed and be retried. */
  | { readonly is: 'settled' }
  /** The steps of a change run. `isInherited`: an earlier change may be in force without a verdict. */
  | { readonly is: 'changing'; readonly change: JudgedChange; readonly isInherited: boolean }
  /** The wanted state equals the last good state and is applied again. A failed run is retried, never undone. */
  | { readonly is: 'repairing'; readonly change: JudgedChange }
  | { readonly is: 'probation'; readonly change: JudgedChange; readonly isRepair: boolean }
  /** Values of a trial work so far. The last good state is still the one from before the trial. */
  | { readonly is: 'baking' }
  /** The tried values were promoted, and their files have yet to be noted as the last good ones. */
  | { readonly is: 'promoted' }
  | {
      readonly is: 'undoing';
      readonly change: JudgedChange;
      readonly cause: AppFailure;
      /** False: the newest values never ran and only an earlier change is undone, so they are tried again. */
      readonly isBad: boolean;
      readonly failures: number;
    }
  /** The last good state is in force, and the wanted one was found bad. */
  | {
      readonly is: 'undone';
      readonly change: JudgedChange;
      readonly cause: AppFailure;
      /** A change is tried again when its link probe may have failed for another cause. */
      readonly retry: 'never' | 'when-linked' | 'now';
      /** The state of the template files after the undo; null until the files were read. */
      readonly templates: string | null;
    }
  /** The last good files are written again while the wanted values are undone or refused. */
  | { readonly is: 'mending'; readonly resumes: AppPhase; readonly failures: number }
  /** Nothing is retried until an operator asks or a newer value comes: a run was cancelled, or keeps ending the node. */
  | { readonly is: 'stopped'; readonly why: string; readonly resumes: AppPhase };

export const settledPhase: AppPhase = { is: 'settled' };

/** Stands for a signed definition among `triedParams`. No param can have this name. */
export const definitionParam = '(definition)';

/** An operator's brake, in any phase. `until`: RFC 3339 UTC; null for a hold that only an operator ends. */
export interface AppHold {
  readonly until: string | null;
}

/** The input of every decision about an app. */
export interface AppFacts {
  /** The wanted definition, which may differ from the last good one. */
  readonly definition: AppDefinition;
  /** Counts changes of the definition; 1 when it was created. */
  readonly revision: number;
  /** Counts changes of the app's values; 1 when it was created. */
  readonly generation: number;
  /** The generation whose values the last successful `on_change` received. */
  readonly toldGeneration: number;
  /** Operations begun since then. */
  readonly attempts: number;
  readonly installed: boolean;
  readonly phase: AppPhase;
  readonly hold: AppHold | null;
  /** The leader has asked for another try, which has not begun. */
  readonly isRetryDue?: true;
  /** Why a command has to run although no value changed; null when none has to. */
  readonly owed: OwedReason | null;
  /** Why the last operation failed; null when it did not. */
  readonly lastError: string | null;
  /** The step that `lastError` is about; null when that is unknown. */
  readonly failedStep: AppStepName | null;
  /** The app has a last good state. */
  readonly hasGoodValues: boolean;
  /** Null while the wanted definition and the told values are the last good ones. */
  readonly lastGood: LastGoodCopy | null;
  /** The params whose value came with a trial and was not promoted. */
  readonly triedParams: readonly string[];
  /** The `prepareMark` of the last `prepare` that succeeded on this machine. */
  readonly prepared: string | null;
}

/** The last good definition and values, copied before a new definition or a trial replaces them. The journal has the files. */
export interface LastGoodCopy extends ChangeSubject {
  readonly definition: AppDefinition;
  /** Without defaults. */
  readonly values: AppValues;
  /** The names of the values that are encrypted: those that this definition or a later one calls secret. */
  readonly sealed: readonly string[];
}

/** A step of an app, stored in one transaction. What is absent stays as it is. */
export interface PhaseChange
  extends Partial<Pick<AppFacts, 'hold' | 'lastGood' | 'triedParams' | 'prepared' | 'attempts'>> {
  readonly phase: AppPhase;
  readonly failure?: (Omit<AppFailure, 'step'> & { readonly step: AppStepName | null }) | null;
  /** Which values the store records as given to the app. */
  readonly runsWith?: 'wanted' | 'last-good';
  /** The definition and the values that the app was given become its last good state. */
  readonly isLastGood?: true;
  /** The leader's request for another try is used up. */
  readonly isRetryDue?: false;
}

/** A change from its first step until it is confirmed or undone. */
export interface JudgedChange extends ChangeSubject {
  /** Starts of the node in this phase. */
  readonly starts: number;
  readonly link: LinkTarget | null;
  /** Earlier tries of this change whose link probe may have failed for another cause. */
  readonly unknowns: number;
}

/** The values and the definition that a change was made of. */
export interface ChangeSubject {
  readonly generation: number;
  readonly revision: number;
}

export interface AppFailure {
  readonly step: AppStepName;
  readonly message: string;
  readonly exitCode: number | null;
  /** Of a link probe: whether a connection from this node or to it failed. */
  readonly direction?: ProbeDirection;
  /** Of a link probe: a later one passed with the change still in force, so the failure had another cause. */
  readonly isTransient?: true;
}

export type ProbeDirection = 'outbound' | 'inbound';

/** The member that a new connection reached just before the change. */
export interface LinkTarget {
  readonly fingerprint: string;
  readonly address: string;
  /** A peer made a new connection to this node before the change, so that must stay possible. */
  readonly needsInbound: boolean;
}

export function isAbout(known: ChangeSubject | null, { generation, revision }: ChangeSubject): boolean {
  return known !== null && known.generation === generation && known.revision === revision;
}

/** The phase in which a stopped app goes on. */
export function resumed(phase: AppPhase): AppPhase {
  return phase.is === 'stopped' ? phase.resumes : phase;
}

/** The app has to run with its last good state, which is not the wanted one. */
export function isGoingBack(phase: AppPhase): phase is Extract<AppPhase, { is: 'undoing' | 'mending' }> {
  return phase.is === 'undoing' || phase.is === 'mending';
}

/** The change that was undone, also while the last good files are mended; null when there is none. */
export function undoneIn(phase: AppPhase): Extract<AppPhase, { is: 'undone' }> | null {
  if ('resumes' in phase) return undoneIn(phase.resumes);
  return phase.is === 'undone' ? phase : null;
}

/** A change, a repair or an undo has begun and has not come to its end. */
export function isUnderWay(phase: AppPhase): boolean {
  return !['settled', 'baking', 'promoted', 'undone'].includes(resumed(phase).is);
}

/** The checks of the state in force decide now whether a change, a repair or an undo has worked. */
export function isOnProbation({ phase }: Pick<AppFacts, 'phase'>): boolean {
  return phase.is === 'probation';
}

/** After a failure the last good definition is in force. */
export function runningDefinition({ definition, lastError, lastGood }: AppFacts): AppDefinition {
  return lastError === null ? definition : (lastGood?.definition ?? definition);
}

export function needsPrepare({ definition, prepared }: Pick<AppFacts, 'definition' | 'prepared'>): boolean {
  return definition.prepare !== undefined && prepareMark(definition) !== prepared;
}

/** Differs when `prepare` would do something else. Its time-out is no part of that. */
export function prepareMark({ prepare, user }: AppDefinition): string {
  return JSON.stringify([prepare?.command, prepare?.working_directory, user]);
}
