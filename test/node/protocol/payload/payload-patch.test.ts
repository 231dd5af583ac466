/** A patch applied to its base gives the canonical bytes of the next payload, for any change. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  applySplices,
  canonicalBytes,
  diffCanonical,
  digestPayload,
  parseStrictJson,
  type Splice,
} from '../../../../src/node/protocol/index.ts';
import { payloadBytesMax, payloadSplicesMax } from '../../../../src/node/protocol/limits.ts';
import { readSplices, reversedSplices } from '../../../../src/node/protocol/payload/payload-patch.ts';
import type { Json } from '../../../../src/node/protocol/types.ts';
import { patchedVersion } from '../../../../src/node/protocol/wire/messages.ts';
import { example, examplePayload, wireJson } from '../fixtures.ts';

const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const bytes = (characters: string) => new TextEncoder().encode(characters);

/** Values whose letters share some of their bytes, quotes and backslashes among them. */
const value = fc.string({
  unit: fc.constantFrom('a', 'ä', 'ö', '€', '₭', '😀', '😁', '"', '\\', ',', '{', ']'),
});

const changed = fc
  .record({ seq: fc.nat(200), greeting: value, motd: value, unknown: fc.oneof(fc.constant(1), wireJson) })
  .map(({ seq, greeting, motd, unknown }): { readonly [key: string]: Json } => ({
    ...examplePayload({
      seq,
      params: [
        { name: 'greeting', kind: 'text', value: greeting },
        { name: 'motd', kind: 'multiline', value: motd },
      ],
    }),
    unknown,
  }));

describe('the difference of two payloads', () => {
  // g[verify payload.patch]
  it('applied to the canonical bytes of the first payload gives those of the second', async () => {
    await fc.assert(
      fc.property(changed, changed, (before, after) => {
        const base = canonicalBytes(before);
        const next = canonicalBytes(after);
        const splices = readSplices(JSON.parse(JSON.stringify(diffCanonical(base, next))));
        expect(splices).not.toBeNull();
        expect(text(applySplices(base, splices ?? []) ?? new Uint8Array())).toBe(text(next));
      }),
      { seed: 20_260_507, numRuns: 200 },
    );
  });

  it('leads from the second payload back to the first when it is reversed', () => {
    fc.assert(
      fc.property(changed, changed, (before, after) => {
        const [base, next] = [canonicalBytes(before), canonicalBytes(after)];
        expect(applySplices(next, reversedSplices(base, diffCanonical(base, next)))).toEqual(base);
      }),
      { seed: 20_260_507, numRuns: 200 },
    );
  });

  // g[verify payload.patch]
  it('works for payloads with other fields, and for any two objects', async () => {
    const object = fc.dictionary(fc.constantFrom('a', 'b', '"', 'é', 'è', 'aa'), wireJson, { maxKeys: 4 });
    await fc.assert(
      fc.property(object, object, (before, after) => {
        const [base, next] = [canonicalBytes(before), canonicalBytes(after)];
        expect(applySplices(base, diffCanonical(base, next))).toEqual(next);
      }),
      { seed: 20_260_507, numRuns: 200 },
    );
  });

  // g[verify payload.patch]
  it('contains only the changed characters, however many members the grove has', () => {
    const { params, seq } = example();
    const next = example({
      seq: seq + 1,
      created_at: '2026-05-07T12:00:09Z',
      params: params.map((param) => (param.name === 'greeting' ? { ...param, value: 'kia orana' } : param)),
    });
    const [before, after] = [examplePayload(), examplePayload(next)].map((payload) => digestPayload(payload));
    const splices = diffCanonical(before?.canonical ?? bytes(''), after?.canonical ?? bytes(''));
    expect(splices.map(([, removed, inserted]) => [removed, inserted])).toEqual([
      [1, '9'],
      [0, 'na'],
      [1, '3'],
    ]);
  });

  // g[verify payload.patch]
  it('has no more splices than a receiver takes, however many fields changed', () => {
    const fields = Array.from({ length: payloadSplicesMax + 1 }, (_, index) => `field-${index + 100}`);
    const [before, after] = [1, 2].map((number) =>
      canonicalBytes(Object.fromEntries(fields.map((field) => [field, number]))),
    );
    const splices = diffCanonical(before ?? bytes(''), after ?? bytes(''));
    expect(splices.length).toBeLessThanOrEqual(payloadSplicesMax);
    expect(applySplices(before ?? bytes(''), splices)).toEqual(after);
  });

  const long = (name: string) => ({ name, value: name.repeat(50_000) });
  const short = (value: string, count = 1) => Array.from({ length: count }, (_, name) => ({ name, value }));
  const keys = (...texts: (string | null)[]) => texts.map((key) => key?.repeat(50_000) ?? null);

  // g[verify payload.patch]
  it.each<[string, Json, Json]>([
    ['a field comes', { at: 1, params: [long('a')] }, { at: 2, params: [long('a')], trial: short('new') }],
    ['a field takes the place of another', { a: 1, b: long('b'), c: 1 }, { aa: 1, b: long('b'), d: 1 }],
    [
      'two entries change',
      [...short('1'), long('a'), ...short('2')],
      [...short('3'), long('a'), ...short('4')],
    ],
    [
      'one entry comes and another goes',
      [...short('1'), long('a'), long('b')],
      [long('a'), long('b'), ...short('2')],
    ],
    ['entries of an inner list change', { a: [{ b: [1, long('a'), 2] }] }, { a: [{ b: [3, long('a'), 4] }] }],
    ['some of several equal entries change', keys(null, 'a', null, 'b', null), keys('', 'a', null, 'b', '')],
    [
      'more entries change than a patch has splices',
      [...short('1', 20), long('a'), ...short('2', 20)],
      [...short('3', 20), long('a'), ...short('4', 20)],
    ],
  ])('leaves out the long values between the changes when %s', (_title, one, other) => {
    const [first, second] = [canonicalBytes(one), canonicalBytes(other)];
    for (const [base, next] of [
      [first, second],
      [second, first],
    ] as const) {
      const splices = readSplices(diffCanonical(base, next)) ?? [];
      expect(text(applySplices(base, splices) ?? bytes(''))).toBe(text(next));
      expect(JSON.stringify(splices).length).toBeLessThan(1_000);
    }
  });

  // g[verify payload.patch]
  it('is nothing between equal payloads', () => {
    expect(diffCanonical(bytes('{"a":1}'), bytes('{"a":1}'))).toEqual([]);
  });
});

describe('splices from a peer', () => {
  const base = bytes('{"a":"é","b":2}');

  // g[verify payload.patch]
  it.each<[string, readonly Splice[]]>([
    ['begin behind the end', [[base.length + 1, 0, '']]],
    ['remove more than there is', [[base.length - 1, 2, '']]],
    [
      'overlap',
      [
        [5, 4, ''],
        [8, 1, ''],
      ],
    ],
    [
      'go backwards',
      [
        [8, 1, ''],
        [5, 1, ''],
      ],
    ],
    ['add more than a payload may have', [[0, 0, 'x'.repeat(payloadBytesMax)]]],
    ['add that together', Array(4).fill([0, 0, 'x'.repeat(payloadBytesMax / 4)])],
  ])('are refused when they %s', (_title, splices) => {
    expect(applySplices(base, splices)).toBeNull();
  });

  // g[verify payload.patch]
  it.each([
    ['no list', {}],
    ['too many', Array(payloadSplicesMax + 1).fill([0, 0, ''])],
    ['one that is no list', [1]],
    ['one that is too short', [[0, 0]]],
    ['one that is too long', [[0, 0, '', '']]],
    ['a place that is no number', [['0', 0, '']]],
    ['a place below zero', [[-1, 0, '']]],
    ['a length that is no whole number', [[0, 0.5, '']]],
    ['a text that is none', [[0, 0, 1]]],
  ])('are refused with %s', (_title, splices) => {
    expect(readSplices(splices)).toBeNull();
  });

  const signature = 'ab'.repeat(64);
  const patched = (payload: { readonly [key: string]: Json }, ...splices: readonly Splice[]) => {
    const message = { type: 'patch' as const, base: 'cd'.repeat(32), splices, signature };
    return patchedVersion(message, { canonical: canonicalBytes(payload), payload });
  };

  // g[verify message.patch]
  it('make a message of a payload only when they leave canonical JSON behind', () => {
    const payload = { a: 'é', b: 2 };
    const last = base.length - 2;
    expect(patched(payload, [last, 1, '3'])).toEqual({
      type: 'version',
      payload: { a: 'é', b: 3 },
      signature,
    });
    expect(patched(payload, [last, 1, ' 3'])).toBeNull();
    expect(patched(payload, [last, 1, ''])).toBeNull();
    // The second byte of a letter.
    expect(patched(payload, [7, 1, ''])).toBeNull();
    expect(patched(payload, [99, 1, ''])).toBeNull();
    // Behind the closing brace.
    expect(patched(payload, [base.length, 0, '1'])).toBeNull();
  });

  // g[verify message.patch]
  it('may bring a Windows path into a payload', () => {
    const payload = { a: 'é', b: 2 };
    const next = { a: 'C:\\udata', b: 2 };
    expect(patched(payload, ...diffCanonical(base, canonicalBytes(next)))?.payload).toEqual(next);
  });

  // g[verify message.patch]
  it('may bring an object whose names are numbers', () => {
    const payload = { a: 'é', b: 2 };
    const next = { a: 'é', b: { '10': 1, '9': 2 } };
    expect(patched(payload, ...diffCanonical(base, canonicalBytes(next)))?.payload).toEqual(next);
  });

  // g[verify message.patch]
  it('give the payload that stands in the patched bytes, however they were cut', async () => {
    const payload = { a: 1, b: 2, c: 3, d: 4, e: 5 };
    const text = '{"a":1,"b":2,"c":3,"d":4,"e":5}';
    // Removes field `a`, appends field `f`, and changes `d` between unchanged neighbours.
    const shifted = patched(payload, [1, 6, ''], [text.indexOf('4'), 1, '9'], [text.length - 1, 0, ',"f":6']);
    expect(shifted?.payload).toEqual({ b: 2, c: 3, d: 9, e: 5, f: 6 });

    const piece = fc.constantFrom(
      '',
      '1',
      '9',
      ',',
      '"a":1,',
      '"b":3',
      ',"f":6',
      '"',
      '{',
      '}',
      '[',
      ']',
      '\\',
    );
    const cuts = fc.array(fc.tuple(fc.nat(12), fc.nat(12), piece), { maxLength: 4 }).map((pieces) => {
      let end = 0;
      return pieces.map(([gap, removed, inserted]): Splice => {
        const at = end + gap;
        end = at + removed;
        return [at, removed, inserted];
      });
    });
    await fc.assert(
      fc.property(cuts, (splices) => {
        const message = patched(payload, ...splices);
        if (message === null) return;
        const strict = parseStrictJson(applySplices(bytes(text), splices) ?? bytes(''));
        expect(strict).toEqual({ ok: true, value: message.payload });
      }),
      { seed: 20_260_507, numRuns: 3_000 },
    );
  });
});
