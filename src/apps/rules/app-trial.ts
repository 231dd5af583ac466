/**
 * What a node remembers of an app beyond its values: the change on trial, the change that was undone, and an
 * operator's hold. The functions say how each ending of a step changes that.
 */
import type { AppStepName } from './app-types.ts';

export interface AppSafety {
  readonly trial: AppTrial | null;
  readonly undone: UndoneChange | null;
  /** `until`: RFC 3339 UTC; null for a hold that only an operator ends. */
  readonly hold: { readonly until: string | null } | null;
}

export const noSafety: AppSafety = { trial: null, undone: null, hold: null };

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

/** A change from its first step until it is confirmed or undone. */
export type AppTrial = ChangeSubject & {
  /** Starts of the node in this phase. */
  readonly starts: number;
  readonly link: LinkTarget | null;
  /** Earlier tries of this change whose verdict was unknown. */
  readonly unknowns: number;
} & (
    | {
        readonly phase: 'changing';
        /** An earlier change may be in force without a verdict, so even a refusal calls for an undo. */
        readonly isInherited: boolean;
      }
    | { readonly phase: 'probation' }
    | {
        readonly phase: 'undoing';
        readonly cause: AppFailure;
        /** False: the values never ran and only an earlier change is undone, so they are tried again. */
        readonly isBad: boolean;
      }
  );

export interface UndoneChange extends ChangeSubject {
  readonly cause: AppFailure;
  readonly link: LinkTarget | null;
  readonly unknowns: number;
  /** The link probe also failed after the undo: the change is tried again when it passes. */
  readonly isInDoubt: boolean;
  /** The state of the template files after the undo; null until the files were read. */
  readonly templates: string | null;
}

/** Starts within one probation, or within one change, that make a bad verdict. */
const startsMax = 2;
/** Further tries of a change whose verdict was unknown. */
export const unknownsMax = 3;

export function isAbout(known: ChangeSubject | null, { generation, revision }: ChangeSubject): boolean {
  return known !== null && known.generation === generation && known.revision === revision;
}

// g[impl change.remembered]
/** These values and this definition are on probation, were undone, or could not be undone: they are not run once more. */
export function isJudged({ trial, undone }: AppSafety, subject: ChangeSubject): boolean {
  return isAbout(undone, subject) || (trial?.phase !== 'changing' && isAbout(trial, subject));
}

// g[impl change.newer-values]
export function beginTrial(
  safety: AppSafety,
  { generation, revision }: ChangeSubject,
  link: LinkTarget | null,
  unknowns: number,
): AppSafety {
  const { trial } = safety;
  const isRedone = trial?.phase === 'changing' && isAbout(trial, { generation, revision });
  const counts = isRedone ? { starts: trial.starts, unknowns: trial.unknowns } : { starts: 0, unknowns };
  return {
    ...safety,
    trial: { generation, revision, link, ...counts, phase: 'changing', isInherited: trial !== null },
  };
}

export function beginProbation(safety: AppSafety, trial: AppTrial): AppSafety {
  return { ...safety, trial: { ...baseOf(trial), phase: 'probation' } };
}

export function beginUndo(
  safety: AppSafety,
  trial: Omit<AppTrial, 'phase'>,
  cause: AppFailure,
  isBad = true,
): AppSafety {
  return { ...safety, trial: { ...baseOf(trial), phase: 'undoing', cause, isBad } };
}

// g[impl change.unknown]
export function endUndo(safety: AppSafety, isLinkDown: boolean): AppSafety {
  const { trial } = safety;
  if (trial?.phase !== 'undoing' || !trial.isBad) return { ...safety, trial: null };
  const { generation, revision, cause, link, unknowns } = trial;
  const isInDoubt = (isLinkDown || cause.isTransient === true) && unknowns < unknownsMax;
  return {
    ...safety,
    trial: null,
    undone: { generation, revision, cause, link, unknowns, isInDoubt, templates: null },
  };
}

// g[impl change.start]
/** `isDone`: the step that the node ended in counts as done, because it may have been the node's own restart. */
export function afterStart(safety: AppSafety, isDone: boolean): AppSafety {
  const { trial, hold } = safety;
  if (trial?.phase === 'undoing') return isDone ? endUndo(safety, false) : safety;
  if (trial === null || hold !== null) return safety;
  const starts = trial.starts + 1;
  if (starts >= startsMax) {
    const message = `the node started ${startsMax} times before the change was confirmed`;
    return beginUndo(safety, trial, { step: 'confirm', message, exitCode: null });
  }
  return {
    ...safety,
    trial: isDone ? { ...baseOf(trial), phase: 'probation', starts } : { ...trial, starts },
  };
}

function baseOf({ generation, revision, link, unknowns }: Omit<AppTrial, 'phase'>) {
  return { generation, revision, link, unknowns, starts: 0 };
}
