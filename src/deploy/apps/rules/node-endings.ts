/**
 * The limit on runs that end the node, such as a command that reboots the machine.
 *
 * Grove cannot tell such a command from a power cut, and the command may end in any way before the node does.
 * But a run that is repeated after every start shows a pattern: each process of the node begins it once, and
 * none lives to begin it twice. So every start counts the unfinished or failed run before it. The count ends
 * when one process begins that run a second time, when the app works, and when somebody asks for something
 * new. At three the app is stopped.
 */
import { printable } from '../../../node/protocol/index.ts';
import {
  type AppFacts,
  type AppRunKind,
  causeIn,
  isFirstRollback,
  isTemporary,
  type NodeEndings,
  type PhaseChange,
  targetDefinition,
  thenStopped,
} from './app-phase.ts';

const endingsMax = 3;
const commandCharactersMax = 200;

type Counted = Pick<AppFacts, 'phase' | 'hasGoodValues' | 'endings'>;

// g[impl actuation.held]
/**
 * At a start, about the run that the last process ended in or after. Undefined when an earlier start has
 * counted it.
 */
export function endingsAfterStart(app: Counted, run: AppRunKind): NodeEndings | undefined {
  const { endings } = app;
  if (endings?.includesNewest === true) return undefined;
  const counted = isPartOfChange(app, run) ? 'change' : run;
  return { run: counted, count: 1 + (endings?.run === counted ? endings.count : 0), includesNewest: true };
}

/** When the app begins a run by itself. Null: the count ends. */
export function endingsAfterBegin(app: Counted, run: AppRunKind): NodeEndings | null {
  const { endings, phase } = app;
  const isPart = isPartOfChange(app, run);
  if (endings?.run !== (isPart ? 'change' : run)) return null;
  const isSameTry = isPart && isFirstRollback(phase);
  return endings.includesNewest || isSameTry ? { ...endings, includesNewest: false } : null;
}

/**
 * An app that has never worked, or that exited with 75, alternates between change and undo. Both runs can
 * crash the node.
 */
export function isPartOfChange({ hasGoodValues, phase }: Counted, run: AppRunKind): boolean {
  const cause = causeIn(phase);
  return run === 'undo' && (!hasGoodValues || isTemporary(cause)) && cause?.isFinal !== true;
}

// g[impl actuation.held]
/** `next`, or the app's stop in place of one more try. */
export function withinEndings(
  app: AppFacts,
  next: PhaseChange,
  endings: NodeEndings | undefined,
): PhaseChange {
  if (endings === undefined || endings.count < endingsMax) return next;
  const { run } = endings;
  const step = run === 'change' || run === 'undo' ? 'on_change' : run;
  const command = targetDefinition(app)[step]?.command.join(' ');
  const name = run === 'undo' ? 'the undo' : step;
  const what = command === undefined ? name : `${name} (${printable(command, commandCharactersMax)})`;
  const message = `the node ended ${endingsMax} times while ${what} ran, or after it had failed`;
  return {
    ...thenStopped(next, 'node.kept-ending', message),
    failure: { step: null, message, exitCode: null },
  };
}
