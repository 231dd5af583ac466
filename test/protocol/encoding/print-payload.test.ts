/** The leader signs the bytes of `printPayload`, and members verify the canonical form. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { canonicalBytes } from '../../../src/protocol/encoding/canonical.ts';
import { printPayload } from '../../../src/protocol/encoding/print-payload.ts';
import type { Json } from '../../../src/protocol/types.ts';

// g[verify payload.canonical]
it('prints the canonical form, also of a payload that shares entries with an earlier one', () => {
  const value = fc.jsonValue({ maxDepth: 3, stringUnit: 'grapheme' }) as fc.Arbitrary<Json>;
  fc.assert(
    fc.property(fc.dictionary(fc.string(), value), fc.array(value), value, (fields, list, added) => {
      for (const values of [list, [added, ...list.slice(1)]])
        expect(printPayload({ values, ...fields })).toEqual(canonicalBytes({ values, ...fields }));
    }),
  );
});
