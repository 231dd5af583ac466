/**
 * The rule for an app on a node that was restored without its recovery file.
 *
 * The service may have run any release since the backup, and may have migrated its data. The backup's release
 * would then damage that data. So as soon as the node knows of a newer state, the backup is outdated: the app
 * discards its last good state, and behaves like an app that has never worked. Only an app with
 * `confirm.link` keeps that state, because a machine needs some firewall and address.
 *
 * What must always hold: an outdated state runs only if the grove brings it back.
 */
import { type AppFacts, type PhaseChange, resumed, settledPhase } from './app-phase.ts';
import { type AppPlan, isRunFor } from './app-plan.ts';
import type { AssignmentState } from './change-intake.ts';
import { hasSameSignedContent } from './definition-change.ts';

/** The grove's pending definition and values for an app. */
interface GroveNews {
  readonly assignment: AssignmentState | null;
  /** For all pending values. */
  readonly plan: Pick<AppPlan, 'values' | 'progress'>;
  /** Whether a change that waits in the backup itself may have run since. */
  mayHaveRun(seq: number): boolean;
}

// g[impl restore.outdated]
/** The step in which the app gives up the backup's state; null while that state stands. */
export function outdateBackup(app: AppFacts, news: GroveNews): PhaseChange | null {
  const { restored, definition } = app;
  const { assignment, mayHaveRun } = news;
  // The definition that is being verified may have `confirm.link`. The app's first run waits for it.
  if (restored?.isOutdated !== false || assignment?.is === 'offered') return null;
  const next = assignment?.is === 'accepted' ? assignment.definition : definition;
  if (definition.confirm?.link || next.confirm?.link) return null;
  const isOutdated =
    assignment?.is === 'withdrawn' ||
    isRejectedSince(restored.seq, assignment, news.plan.progress) ||
    changingSeqs(app, news).some((seq) => seq > restored.seq || mayHaveRun(seq));
  return isOutdated ? outdated(restored.seq) : null;
}

// g[impl restore.outdated]
/**
 * Marks a signed app as outdated that the backup of version `seq` lacks. The app looks new, but its service
 * may have data.
 */
export function outdateAbsence(app: AppFacts, seq: number): PhaseChange | null {
  const { definition, hasGoodValues, attempts, phase } = app;
  const isNew = !hasGoodValues && attempts === 0 && phase.is === 'settled';
  return isNew && isRunFor(definition) && !definition.confirm?.link ? outdated(seq) : null;
}

function outdated(seq: number): PhaseChange {
  return {
    events: [{ type: 'backup.outdated' }],
    phase: settledPhase,
    restored: { seq, isOutdated: true },
    triedParams: [],
    failure: null,
    attempts: 0,
  };
}

/** The versions that give the app another value or definition. */
function changingSeqs({ definition }: AppFacts, { assignment, plan }: GroveNews): readonly number[] {
  const ofValues = plan.progress
    .filter(({ appParam }) => plan.values.some(({ name }) => name === appParam))
    .map(({ appliedSeq }) => appliedSeq);
  const isRedefined =
    assignment?.is === 'accepted' && !hasSameSignedContent(definition, assignment.definition);
  return isRedefined ? [...ofValues, assignment.seq] : ofValues;
}

type Progress = readonly { readonly appliedSeq: number | null; readonly misfit: string | null }[];

/** Whether a version after `seq` has brought a definition that is refused, or a value that does not fit. */
function isRejectedSince(seq: number, assignment: AssignmentState | null, progress: Progress): boolean {
  if (assignment?.is === 'refused' && assignment.seq > seq) return true;
  return progress.some(({ appliedSeq, misfit }) => misfit !== null && (appliedSeq ?? 0) > seq);
}

// g[impl restore.outdated]
/**
 * Whether a run would still use an outdated value or definition, because the replacement is pending or was
 * rejected. `progress`: of each mapping, after the decision. Any phase but `settled` shows that a newer state
 * has run already.
 */
export function keepsOutdatedPart(
  { restored, phase }: AppFacts,
  left: { readonly assignment: AssignmentState | null; readonly withholdsValues: boolean },
  progress: Progress,
): boolean {
  if (restored?.isOutdated !== true || resumed(phase).is !== 'settled') return false;
  return left.withholdsValues || isRejectedSince(restored.seq, left.assignment, progress);
}
