/**
 * What a step returns, and the helpers with which the steps of all machines are written and combined. They
 * know nothing of XState.
 *
 * A step is a pure function from a context and an event to changes of the context and a list of effects.
 */
export interface Step<Context, Effect> {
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

/** A step without effects. */
export function changing<Context>(changes: Partial<NoInfer<Context>>): Step<Context, never> {
  return { changes, effects: [] };
}

/** A step that leaves the context as it is. */
export function sending<Context, Effect>(...effects: NoInfer<Effect>[]): Step<Context, Effect> {
  return { changes: {}, effects };
}

/** Combines the results of steps: the last change of a field wins, and the effects keep their order. */
export function together<Context, Effect>(...steps: readonly Step<Context, Effect>[]): Step<Context, Effect> {
  const changes: Partial<Context> = {};
  let effects: readonly Effect[] = [];
  for (const step of steps) {
    Object.assign(changes, step.changes);
    effects = effects.concat(step.effects);
  }
  return { changes, effects };
}

/**
 * Combines steps that build on each other: each gets the event, and the context that the earlier ones left.
 */
export function chain<Context, Event, Changed, Effect>(
  ...steps: readonly ((context: Context, event: Event) => Step<Changed, Effect>)[]
) {
  return (context: Context, event: Event) =>
    steps.reduce<Step<Changed, Effect>>(
      (taken, step) => together(taken, step({ ...context, ...taken.changes }, event)),
      nothing,
    );
}
