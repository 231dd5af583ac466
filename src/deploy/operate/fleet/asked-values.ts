/**
 * The values that a request names. A request that publishes nothing is judged by these values, so that
 * repeating a failed request does not succeed.
 */
import { paramOfApp, placeOf } from '../../../node/protocol/index.ts';
import type { AskedValue, Published } from '../contract/publish-results.ts';
import type { RolledBack } from '../contract/release-results.ts';

type GivenValue = { readonly name: string; readonly on?: string | undefined };

/** Undefined for a method that names no values. */
export function askedValues(
  method: string,
  params: object,
  answer: object,
): readonly AskedValue[] | undefined {
  const { name = '', on, app = '' } = params as Partial<GivenValue & { app: string }>;
  const { place } = answer as Partial<RolledBack>;
  if (method === '/grove/params/set') return [placeOf({ name, on })];
  if (method === '/grove/rollback')
    return [placeOf({ name: paramOfApp(app), on: place?.member?.fingerprint ?? place?.group })];
  return method === '/grove/params/apply' ? appliedValues(params, answer) : undefined;
}

/**
 * The values that a file sets or unsets, without those that the leader has left out. Their texts are dropped,
 * because they may be secrets.
 */
export function appliedValues(
  { set, unset }: { readonly set?: readonly GivenValue[]; readonly unset?: readonly (string | GivenValue)[] },
  { left_out = [] }: Pick<Published, 'left_out'>,
): readonly AskedValue[] {
  // A program's params are not checked, and a Map has a `set` too.
  return [set, unset]
    .flatMap((list): readonly (string | GivenValue)[] => (Array.isArray(list) ? list : []))
    .map((one) => placeOf(typeof one === 'string' ? { name: one } : one))
    .filter(({ name, on }) => !left_out.some((one) => one.name === name && one.group === on));
}
