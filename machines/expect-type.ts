/** Narrows an event to the type that an action or a guard was written for. */

/**
 * Returns the event with its exact type. Throws if a chart runs an action on an event that the action was not
 * written for.
 */
export function expectType<Event extends { readonly type: string }, Type extends Event['type']>(
  event: Event,
  type: Type | readonly Type[],
): Extract<Event, { readonly type: Type }> {
  if (!hasType(event, type)) throw new Error(`internal mistake: the action for ${type} ran on ${event.type}`);
  return event;
}

function hasType<Event extends { readonly type: string }, Type extends Event['type']>(
  event: Event,
  type: Type | readonly Type[],
): event is Extract<Event, { readonly type: Type }> {
  return typeof type === 'string' ? event.type === type : type.some((each) => each === event.type);
}
