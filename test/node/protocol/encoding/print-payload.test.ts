/** The leader signs the bytes of `printPayload`, and members verify the canonical form. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { canonicalText } from '../../../../src/node/protocol/encoding/canonical.ts';
import { entriesOf } from '../../../../src/node/protocol/encoding/canonical-entries.ts';
import { printPayload } from '../../../../src/node/protocol/encoding/print-payload.ts';
import type { Json } from '../../../../src/node/protocol/types.ts';

// g[verify payload.canonical]
it('prints the canonical form, also of a payload that shares entries with an earlier one', async () => {
  const value = fc.jsonValue({ maxDepth: 3, stringUnit: 'grapheme' }) as fc.Arbitrary<Json>;
  const splices = fc.array(fc.tuple(fc.nat(), fc.nat(2), fc.array(value, { maxLength: 2 })), {
    maxLength: 4,
  });
  await fc.assert(
    fc.property(
      fc.dictionary(fc.string(), value, { maxKeys: 3 }),
      fc.array(value),
      splices,
      (fields, list, edits) => {
        let values = list;
        for (const [at, removed, added] of [[0, 0, []] as const, ...edits]) {
          values = values.toSpliced(at % (values.length + 1), removed, ...added);
          const printed = printPayload({ values, ...fields });
          expect(Buffer.from(printed).toString()).toBe(canonicalText({ values, ...fields }));
          const whole = { start: 0, end: printed.length };
          for (const range of [whole, ...entriesOf(printed, whole)])
            expect(entriesOf(printed, range)).toEqual(entriesOf(printed.slice(), range));
        }
      },
    ),
    { numRuns: 50 },
  );
});
