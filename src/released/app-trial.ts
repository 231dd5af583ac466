/**
 * The form in which version 0.2.0 kept an app's phase, for programs that import it. The node decides nothing with it:
 * see `app-phase.ts` and `app-decisions.ts`. What is called a trial here is a probation.
 */
import { unknownsMax } from '../apps/rules/app-outcomes.ts';
import {
  type AppFacts,
  type AppFailure,
  type AppPhase,
  type ChangeSubject,
  isAbout,
  type LinkTarget,
  type ProbeDirection,
  settledPhase,
} from '../apps/rules/app-phase.ts';

export { type AppFailure, type ChangeSubject, isAbout, type LinkTarget, type ProbeDirection, unknownsMax };

export interface AppSafety {
  readonly trial: AppTrial | null;
  readonly undone: UndoneChange | null;
  /** `until`: RFC 3339 UTC; null for a hold that only an operator ends. */
  readonly hold: { readonly until: string | null } | null;
}

export const noSafety: AppSafety = { trial: null, undone: null, hold: null };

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

export function baseOf({ generation, revision, link, unknowns }: Omit<AppTrial, 'phase'>) {
  return { generation, revision, link, unknowns, starts: 0 };
}

export function safetyOfPhase({ phase, hold }: Pick<AppFacts, 'phase' | 'hold'>): AppSafety {
  const none = { ...noSafety, hold };
  switch (phase.is) {
    case 'stopped':
    case 'mending':
      return safetyOfPhase({ phase: phase.resumes, hold });
    case 'changing':
    case 'repairing': {
      const isInherited = phase.is === 'repairing' || phase.isInherited;
      return { ...none, trial: { ...phase.change, phase: 'changing', isInherited } };
    }
    case 'probation':
      return { ...none, trial: { ...phase.change, phase: 'probation' } };
    case 'undoing':
      return {
        ...none,
        trial: { ...phase.change, phase: 'undoing', cause: phase.cause, isBad: phase.isBad },
      };
    case 'undone': {
      const { change, cause, retry, templates } = phase;
      return {
        ...none,
        undone: { ...change, cause, isInDoubt: retry === 'when-linked' || retry === 'now', templates },
      };
    }
    default:
      return none;
  }
}

export function phaseOfSafety(safety: AppSafety, held: string | null): AppPhase {
  const { trial, undone } = safety;
  if (held !== null) return { is: 'stopped', why: held, resumes: phaseOfSafety(safety, null) };
  if (trial === null) {
    if (undone === null) return settledPhase;
    const { cause, templates, isInDoubt } = undone;
    const change = baseOf({ ...undone, starts: 0 });
    return { is: 'undone', change, cause, templates, retry: isInDoubt ? 'when-linked' : 'never' };
  }
  const change = { ...baseOf(trial), starts: trial.starts };
  if (trial.phase === 'changing') return { is: 'changing', change, isInherited: trial.isInherited };
  if (trial.phase === 'probation') return { is: 'probation', change, isRepair: false };
  return { is: 'undoing', change, cause: trial.cause, isBad: trial.isBad, failures: 0 };
}
