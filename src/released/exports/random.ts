/** Released exports of `src/protocol/crypto/random.ts`, which Grove no longer uses. */

import { assert } from '../../protocol/assert.ts';
import type { Drawn, RandomState } from '../../protocol/crypto/random.ts';
import { nextBelow } from '../../protocol/crypto/random.ts';

/** A random item of a non-empty list. */
export function pick<Item>(items: readonly Item[], state: RandomState): Drawn<Item> {
  const [index, next] = nextBelow(items.length, state);
  const item = items[index];
  assert(item !== undefined, 'a list to pick from holds no undefined');
  return [item, next];
}
