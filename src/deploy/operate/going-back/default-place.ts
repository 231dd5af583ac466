/** Where a deploy or a rollback goes when its operator names no place. Pure. */

import { type Refusal, type Result, refuse } from '../../../node/protocol/index.ts';

/**
 * The one level on which the app is set. An empty value only exempts its members. `whereSet` words none or
 * several levels.
 */
export function defaultPlace<AppValue extends { readonly on?: string | undefined; readonly value: string }>(
  values: readonly AppValue[],
  whereSet: (places: readonly AppValue[]) => string,
): Result<AppValue, Refusal> {
  const places = [
    ...new Map(values.filter(({ value }) => value !== '').map((one) => [one.on, one])).values(),
  ];
  const [only] = places;
  if (only !== undefined && places.length === 1) return { ok: true, value: only };
  const message = `${whereSet(places)}: add --on with a member or a group, or --on-all for the whole grove`;
  return refuse('invalid_request', message, { needs_place: true });
}
