/**
 * Which of the sources that a node has held are an app's previous release: those that the node stopped using
 * last. The order of versions does not tell. An app uses its last good release beyond a failed one, and other
 * groups run other releases.
 */
import type { AppSource } from './source-pins.ts';

export interface HeldSource extends AppSource {
  readonly use?: 'present' | 'previous' | undefined;
}

// g[impl blocks.collected]
/**
 * `whole`: the named sources that the node has. `wanted`: the hashes that its apps need. Sources with a use
 * come first, and then the most recently named.
 */
export function withUses(
  before: readonly HeldSource[],
  whole: readonly AppSource[],
  wanted: ReadonlySet<string>,
): readonly HeldSource[] {
  const named = new Set(whole.map(({ sha256 }) => sha256));
  const uses = new Map(before.map(({ sha256, use }) => [sha256, use]));
  const all = [...whole, ...before.filter(({ sha256 }) => !named.has(sha256))];
  const running = new Set(all.filter(({ sha256 }) => wanted.has(sha256)).map(({ app }) => app));
  const isUsed = ({ app, sha256 }: AppSource) => (running.has(app) ? wanted : named).has(sha256);
  const useOf = (source: AppSource): HeldSource['use'] => {
    if (isUsed(source)) return 'present';
    const unused = all.filter((other) => other.app === source.app && !isUsed(other));
    const were = (use: HeldSource['use']) => unused.filter(({ sha256 }) => uses.get(sha256) === use);
    // A stored list may have no uses.
    const previous = [were('present'), were('previous'), unused.slice(0, 1)].find(({ length }) => length > 0);
    return previous?.includes(source) ? 'previous' : undefined;
  };
  return all
    .map((source) => ({ ...source, use: useOf(source) }))
    .sort((left, right) => Number(!left.use) - Number(!right.use));
}
