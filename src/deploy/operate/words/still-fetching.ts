/** What `--wait` says of the members that are still fetching files. */
import { type FetchProgress, fetchText, fewOf } from '../../../node/protocol/index.ts';
import { safe } from './safe-text.ts';

interface Member {
  readonly label: string;
  readonly fetch?: FetchProgress | undefined;
}

const namedMax = 5;

// g[impl fetch.wait]
/**
 * `sentence` follows another sentence, and names the slowest first. It and `details` are empty when nobody
 * fetches.
 */
export function stillFetching(members: readonly Member[]) {
  const fetching = members
    .flatMap(({ label, fetch }) => (fetch ? [{ label, ...fetch }] : []))
    .sort((left, right) => left.tenths - right.tenths);
  const named = fetching.map((one) => `${safe(one.label)} (${fetchText(one)})`);
  return {
    sentence: fetching.length === 0 ? '' : ` Still fetching files: ${fewOf(named, namedMax)}.`,
    details: { ...(fetching.length > 0 && { fetching }) },
  };
}
