/** The quick ways to read and write bytes, text and patches give the results of the general ones. */
import canonicalize from 'canonicalize';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  canonicalText,
  exceedsBytes,
  joinBytes,
  parseMessage,
  utf8Bytes,
  utf8Length,
} from '../../src/protocol/index.ts';
import { payloadSplicesMax } from '../../src/protocol/limits.ts';
import { wireJson } from './fixtures.ts';

const encoder = new TextEncoder();

it('byte arrays from shared blocks keep their content while later ones are made', () => {
  const text = fc
    .tuple(fc.oneof(fc.string(), fc.string({ unit: 'binary' })), fc.nat(700))
    .map(([unit, times]) => unit.repeat(times));
  fc.assert(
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
it('values have the canonical text of the reference package, whether or not their fields are sorted', () => {
  const reference = canonicalize as unknown as (value: unknown) => string;
  fc.assert(
    fc.property(wireJson, (value) => {
      const text = reference(value);
      expect([canonicalText(value), canonicalText(JSON.parse(text))]).toEqual([text, text]);
    }),
    { examples: [[{ 9: 1, 10: 2, a: [{ b: 1, a: 2 }] }]] },
  );
});

// g[verify message.patch]
it('a patch line has the same verdict with a leading blank, which only the strict reader takes', () => {
  const number = fc.constantFrom(
    '0',
    '7',
    '12',
    '300',
    '999999999',
    '01',
    '-1',
    '1e2',
    '1.0',
    '9007199254740993',
  );
  const text = fc.constantFrom('', 'a b', '],[', 'ä', '\\"', '"', '\\ud800', '\t', '\u007f');
  const times = fc.constantFrom(0, 1, 2, payloadSplicesMax, payloadSplicesMax + 1);
  const tail = fc.constantFrom('}', '}', '}', '}}', ',"base":"x"}');
  const read = (line: string) => {
    const verdict = parseMessage(encoder.encode(line));
    return verdict.ok ? verdict.value : verdict.reason.code;
  };
  fc.assert(
    fc.property(number, number, text, times, tail, (at, removed, inserted, count, end) => {
      const splices = Array(count).fill(`[${at},${removed},"${inserted}"]`).join();
      const line = `{"type":"version","base":"${'ab'.repeat(32)}","patch":[${splices}],"signature":"${'cd'.repeat(64)}"${end}`;
      expect(read(line)).toEqual(read(` ${line}`));
    }),
    { numRuns: 3_000 },
  );
});
