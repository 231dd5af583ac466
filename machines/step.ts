/**
 * The result type of a step, and helpers for writing and combining steps. All machines use them, and they do
 * not depend on XState.
 *
 * A step is a pure function that takes a context and an event, and returns changes to the context and a list
 * of effects.
 */
export interface ChartStep<Context, Effect> {
  readonly changes: Partial<Context>;
  readonly effects: readonly Effect[];
}

export const nothing = { changes: {}, effects: [] } as const;

/**
 * Whether a step changes the context at all. Callers skip the assignment if it does not, because XState
 * copies the whole context even for an empty change.
 */
export function hasChanges(changes: object): boolean {
  for (const _field in changes) return true;
  return false;
}

/** Builds the result of a step that only changes the context, and has no effects. */
export function changing<Context>(changes: Partial<NoInfer<Context>>): ChartStep<Context, never> {
  return { changes, effects: [] };
}

/** Builds the result of a step that only has effects, and does not change the context. */
export function sending<Context, Effect>(...effects: NoInfer<Effect>[]): ChartStep<Context, Effect> {
  return { changes: {}, effects };
}

/** Combines the results of steps: the last change of a field wins, and the effects keep their order. */
export function together<Context, Effect>(
  ...steps: readonly ChartStep<Context, Effect>[]
): ChartStep<Context, Effect> {
  const changes: Partial<Context> = {};
  let effects: readonly Effect[] = [];
  for (const step of steps) {
    Object.assign(changes, step.changes);
    effects = effects.concat(step.effects);
  }
  return { changes, effects };
}

/**
 * Combines steps that build on each other. Each step gets the same event, and sees the context with the
 * changes of the steps before it.
 */
export function chain<Context, Event, Changed, Effect>(
  ...steps: readonly ((context: Context, event: Event) => ChartStep<Changed, Effect>)[]
) {
  return (context: Context, event: Event) =>
    steps.reduce<ChartStep<Changed, Effect>>(
      (taken, step) => together(taken, step({ ...context, ...taken.changes }, event)),
      nothing,
    );
}
