/** The reader of canonical JSON takes one text for each value. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readCanonicalObject } from '../../../../src/node/protocol/encoding/read-canonical.ts';
import {
  canonicalText,
  jsonDepthMax,
  jsonValuesMax,
  parseStrictJson,
} from '../../../../src/node/protocol/index.ts';
import type { Json } from '../../../../src/node/protocol/types.ts';
import { examplePayload, wireJson } from '../fixtures.ts';

const bytes = (text: string) => new TextEncoder().encode(text);

/** Null where the strict reader refuses the text, too. */
function readStrictly(text: Uint8Array): Json {
  const result = parseStrictJson(text);
  return result.ok ? result.value : null;
}

/** An object with nested arrays of this depth. */
function nested(depth: number): string {
  return `{"a":${'['.repeat(depth - 1)}${']'.repeat(depth - 1)}}`;
}

describe('the reader of canonical JSON', () => {
  // g[verify read.canonical]
  it('reads payloads in canonical form as the strict reader does', async () => {
    const known = bytes(canonicalText(examplePayload()));
    expect(readCanonicalObject(known)).toEqual(examplePayload());
    await fc.assert(
      fc.property(wireJson, (content) => {
        const text = bytes(canonicalText({ ...examplePayload(), content }));
        expect(readCanonicalObject(text)).toEqual(readStrictly(text));
      }),
      { seed: 20_260_507, numRuns: 200 },
    );
  });

  // g[verify read.canonical]
  it.each([
    ['no object', '[1]'],
    ['a space', '{"a": 1}'],
    ['keys in another order', '{"b":1,"a":2}'],
    ['a key twice', '{"a":1,"a":1}'],
    ['a key that could change the prototype', '{"__proto__":1}'],
    ['such a key further in', '{"a":[{"constructor":1}]}'],
    ['an escape that is not needed', '{"a":"\\u0041"}'],
    ['half a surrogate pair', '{"a":"\\ud800"}'],
    ['half a surrogate pair in a key', '{"\\udfff":1}'],
    ['a fraction', '{"a":0.5}'],
    ['a number that is rounded', '{"a":9007199254740993}'],
    ['a large number that is not rounded', '{"a":9007199254740992}'],
    ['minus zero', '{"a":-0}'],
    ['a byte order mark', '\ufeff{"a":1}'],
    ['one level too many', nested(jsonDepthMax + 1)],
    [
      'one value too many',
      `{"a":[${Array(jsonValuesMax - 1)
        .fill('1')
        .join(',')}]}`,
    ],
    ['nothing', ''],
  ])('returns null for %s', (_title, text) => {
    expect(readCanonicalObject(bytes(text))).toBeNull();
  });

  // g[verify read.canonical]
  it('returns null for bytes that are not UTF-8', () => {
    expect(readCanonicalObject(Uint8Array.of(0x7b, 0x22, 0xff, 0x22, 0x3a, 0x31, 0x7d))).toBeNull();
  });

  // g[verify read.canonical]
  it.each([
    ['as many levels as the strict reader', nested(jsonDepthMax)],
    [
      'as many values as the strict reader',
      `{"a":[${Array(jsonValuesMax - 2)
        .fill('1')
        .join(',')}]}`,
    ],
    ['a backslash before the letters `ud`, as in a Windows path', JSON.stringify({ a: 'C:\\udata' })],
    ['characters of four bytes', '{"a":"😀"}'],
  ])('takes %s', (_title, text) => {
    expect(parseStrictJson(bytes(text)).ok).toBe(true);
    expect(readCanonicalObject(bytes(text))).toEqual(JSON.parse(text));
  });
});
