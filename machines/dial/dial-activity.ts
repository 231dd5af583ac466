/**
 * Works out what the dial loop is doing right now: whether it is dialling, and if not, why not. Each possible
 * answer is a state in the dial loop's chart.
 */
import { isLinkedWithAll, memoized, missesLinks, worthDialling } from '../../src/node/protocol/index.ts';
import type { DialContext } from './dial-context.ts';

export type DialActivity =
  'dialling' | 'content' | 'awaitingRound' | 'resting' | 'savingTraffic' | 'withoutAddresses';

// g[impl dial.states]
/**
 * Returns what the dial loop is doing. The result is memoized, because several guards ask about the same
 * context, and a hub's address book has thousands of rows.
 */
export const activityOf = memoized(findActivity);

function findActivity(context: DialContext): DialActivity {
  const { book, linked } = context;
  if (Object.values(book).some(({ phase }) => phase === 'dialling' || phase === 'settling'))
    return 'dialling';
  if (isLinkedWithAll(context) || !missesLinks(context)) return 'content';
  const apart = Object.entries(book).flatMap(([fingerprint, row]) =>
    linked[fingerprint] === undefined && row.addresses.length > 0 ? [row] : [],
  );
  if (apart.length === 0) return 'withoutAddresses';
  const wanted = apart.filter(worthDialling(context, false));
  if (wanted.length === 0) return 'savingTraffic';
  return wanted.every(({ phase }) => phase === 'resting') ? 'resting' : 'awaitingRound';
}
