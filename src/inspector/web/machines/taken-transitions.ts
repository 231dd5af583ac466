/**
 * Derives the transitions of a step from its event and the states before and after it, by the machine's
 * definition. When several transitions fit, it returns all of them, because a trace does not contain the
 * results of guards.
 */
import type { PageChart, PageTransition } from '../../charts/index.ts';
import type { StateValue, TransitionTaken } from '../../contract.ts';
import { activePaths, leavesOf } from '../data/timeline.ts';

/** Transitions that follow one another within a step, at most. */
const chainMax = 5;

interface StateStep {
  readonly event: string;
  readonly before: StateValue;
  readonly after: StateValue;
}

type Definition = Pick<PageChart, 'transitions' | 'begins'>;

export function transitionsTaken(
  definition: Definition,
  { event, before, after }: StateStep,
): readonly TransitionTaken[] {
  const from = activePaths(before);
  const to = activePaths(after);
  const goals = new Set(leavesOf(to).filter((leaf) => !from.includes(leaf)));
  // A step without a change of state returned to the same state.
  for (const leaf of goals.size > 0 ? [] : leavesOf(to)) goals.add(leaf);
  const heard = definition.transitions.filter((one) => hears(one.event, event));
  const found = new Set<PageTransition>();
  for (const leaf of leavesOf(from)) {
    // The innermost state that leads there has the say, as in the machine.
    for (const source of outwards(leaf)) {
      const first = heard.filter((one) => one.source === source);
      const taken = chainsTo(goals, first, leaf, definition);
      for (const one of taken) found.add(one);
      if (taken.length > 0) break;
    }
  }
  return [...found].map(({ source, event: descriptor, candidate, targets }) => {
    return { from: source, event: descriptor, index: candidate, to: targets };
  });
}

/**
 * The shortest chains that start with one of `first`, continue with automatic transitions and reach one of
 * `goals`.
 */
function chainsTo(
  goals: ReadonlySet<string>,
  first: readonly PageTransition[],
  leaf: string,
  definition: Definition,
): readonly PageTransition[] {
  let chains = first.map((one) => ({ taken: [one], at: leafAfter(one, leaf, definition) }));
  for (let length = 1; length <= chainMax && chains.length > 0; length += 1) {
    const arrived = chains.filter(({ taken, at }) => goals.has(at) && taken.at(-1)?.targets.length !== 0);
    if (arrived.length > 0) return arrived.flatMap(({ taken }) => taken);
    chains = chains.flatMap(({ taken, at }) => {
      const places = outwards(at);
      const next = definition.transitions.filter(
        (one) => !taken.includes(one) && isAutomatic(one) && places.includes(one.source),
      );
      return next.map((one) => ({ taken: [...taken, one], at: leafAfter(one, at, definition) }));
    });
  }
  return [];
}

/** Whether a transition is taken without an event and leads to another state. */
function isAutomatic({ event, targets }: PageTransition): boolean {
  return targets.length > 0 && (event === '' || event.startsWith('xstate.done.state.'));
}

/** The innermost state after a transition. Our machines have no parallel states. */
function leafAfter({ targets: [target] }: PageTransition, leaf: string, { begins }: Definition): string {
  let at = target ?? leaf;
  // Descends one level in each iteration.
  for (let inner = begins[at]; inner !== undefined; inner = begins[at]) at = inner;
  return at;
}

/** XState's wildcards: `wire.*` hears `wire` and `wire.closed`, `*` hears everything. */
function hears(descriptor: string, event: string): boolean {
  if (descriptor === '*' || descriptor === event) return true;
  if (!descriptor.endsWith('.*')) return false;
  const prefix = descriptor.slice(0, -2);
  return event === prefix || event.startsWith(`${prefix}.`);
}

/** `a.b.c`, `a.b`, `a` and the machine itself. */
function outwards(path: string): readonly string[] {
  const names = path.split('.');
  return [...names.map((_name, index) => names.slice(0, names.length - index).join('.')), ''];
}
