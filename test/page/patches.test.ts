/** The changes of an answer, as the node makes them and the page applies them. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Json } from '../../src/inspector/contract.ts';
import { makePatch } from '../../src/inspector/queries/make-patch.ts';
import { applyPatch } from '../../src/inspector/web/data/apply-patch.ts';

/** Few names and leaves, so that two values have much in common. */
const { value: json } = fc.letrec<{ value: Json }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom<Json>(null, 0, 'is', true),
    fc.array(tie('value'), { maxLength: 6 }),
    fc.dictionary(fc.constantFrom('is', 'items', '__proto__', 'constructor'), tie('value')),
  ),
}));

/** A text that does not depend on the order of fields. */
function sorted(value: Json): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const fields = Object.entries(value).map(([name, part]) => `${name}:${sorted(part)}`);
  return Array.isArray(value) ? `[${fields}]` : `{${fields.sort()}}`;
}

describe('a patch', () => {
  it('turns any JSON answer into any other answer', async () => {
    await fc.assert(
      fc.property(json, json, (before, after) => {
        const patch = makePatch(before, after);
        const applied = patch === null ? before : applyPatch(before, JSON.parse(JSON.stringify(patch)));
        expect(sorted(applied)).toBe(sorted(after));
      }),
      { numRuns: 500, seed: 1 },
    );
  });

  it('names only the new item of a long list that grew at its head, and nothing of an equal one', () => {
    const list = Array.from({ length: 200 }, (_, seq) => ({ seq }));
    expect(makePatch(list, [{ seq: -1 }, ...list.slice(0, -1)])).toEqual({
      items: [{ is: { seq: -1 } }, [0, 199]],
    });
    expect(makePatch({ list }, structuredClone({ list }))).toBeNull();
  });
});
