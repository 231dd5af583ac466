/** Text as bytes, and values as canonical text, compared with the platform and the reference package. */
import canonicalize from 'canonicalize';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { readCanonicalObject } from '../../../../src/node/protocol/encoding/read-canonical.ts';
import {
  canonicalText,
  exceedsBytes,
  joinBytes,
  utf8Bytes,
  utf8Length,
} from '../../../../src/node/protocol/index.ts';
import { wireJson } from '../fixtures.ts';

const encoder = new TextEncoder();

it('any text is encoded, joined and measured as UTF-8', async () => {
  const text = fc
    .tuple(fc.oneof(fc.string(), fc.string({ unit: 'binary' })), fc.nat(700))
    .map(([unit, times]) => unit.repeat(times));
  await fc.assert(
    fc.property(fc.array(text), fc.nat(9_000), (texts, bytesMax) => {
      const made = texts.map((one) => joinBytes([utf8Bytes(one), utf8Bytes('.')]));
      expect(made.map((bytes) => Buffer.from(bytes).toString())).toEqual(texts.map((one) => `${one}.`));
      for (const one of texts) {
        const { length } = encoder.encode(one);
        expect([utf8Length(one), exceedsBytes(one, bytesMax)]).toEqual([length, length > bytesMax]);
      }
    }),
  );
});

// g[verify payload.canonical]
it('values have the canonical text of the reference package, and only that text is read as canonical', async () => {
  const reference = canonicalize as unknown as (value: unknown) => string;
  await fc.assert(
    fc.property(wireJson, (value) => {
      const text = reference(value);
      expect([canonicalText(value), canonicalText(JSON.parse(text))]).toEqual([text, text]);
      const read = (field: string) => readCanonicalObject(utf8Bytes(`{"a":${field}}`));
      expect(read(text)).toEqual({ a: JSON.parse(text) });
      if (JSON.stringify(value) !== text) expect(read(JSON.stringify(value))).toBeNull();
    }),
    { examples: [[{ 9: 1, 10: 2, a: [{ b: 1, a: 2 }] }]] },
  );
});
