/** Which of two payloads is newer: one total order, whatever the terms. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  formatTermChain,
  isLater,
  parseTermChain,
  type TermChainStep,
  type VersionId,
} from '../../../../src/node/protocol/index.ts';
import { fingerprints } from '../fixtures.ts';

const [one = '', two = '', three = ''] = fingerprints;

/** Few values each, so that chains often share their beginning. */
const fingerprint = fc.constantFrom(one, two, three);
const issue = fc.integer({ min: 1, max: 3 });
const successor = fc.record({ rank: fc.integer({ min: 0, max: 2 }), fingerprint });
const line = fc
  .record({
    recovery: fc.option(fc.record({ number: fc.integer({ min: 0, max: 1 }), fingerprint }), { nil: null }),
    earlier: fc.array(fc.record({ issue, successor }), { maxLength: 3 }),
    issue,
  })
  .map(({ recovery, earlier, issue: last }) => {
    const steps: TermChainStep[] = [...earlier, { issue: last, successor: null }];
    return { recovery, steps };
  });
const version = fc
  .record({ line, seq: fc.integer({ min: 1, max: 3 }), hash: fingerprint })
  .map(({ line: terms, ...held }): VersionId => {
    const text = formatTermChain(terms);
    return text === undefined ? held : { ...held, termChain: text };
  });

describe('the order of payloads', () => {
  // g[verify terms.order]
  it('is an order: of two payloads one is later, unless terms and number are equal, and three make no cycle', async () => {
    await fc.assert(
      fc.property(version, version, version, (a, b, c) => {
        const isFork = a.termChain === b.termChain && a.seq === b.seq;
        expect([isLater(a, b), isLater(b, a)].filter(Boolean)).toHaveLength(isFork ? 0 : 1);
        if (!isLater(b, a) && !isLater(c, b)) expect(isLater(c, a)).toBe(false);
      }),
    );
  });

  // g[verify terms.order]
  it('puts recoveries, issues, takeovers and ranks before numbers', () => {
    const current = (text: string | undefined, seq: number): VersionId => {
      return text === undefined ? { seq, hash: one } : { seq, hash: one, termChain: text };
    };
    const ascending = [
      current(undefined, 9),
      current(undefined, 10),
      current(`/1.2.${one}/1`, 5),
      current(`/1.1.${two}/1`, 5),
      current(`/1.1.${one}/1`, 5),
      current(`/1.1.${one}/2`, 3),
      current(`/1.1.${one}/2.0.${two}/1`, 2),
      current('/2', 1),
      current(`0.${two}/9`, 1),
      current(`0.${one}/1`, 1),
      current(`1.${three}/1`, 1),
    ];
    const sorted = [...ascending].reverse().sort((a, b) => (isLater(a, b) ? 1 : -1));
    expect(sorted).toEqual(ascending);
  });
});

describe('the line of a payload', () => {
  it('reads back as it was written, and is absent for the first issue of a founder', async () => {
    await fc.assert(
      fc.property(line, (terms) => {
        expect(parseTermChain(formatTermChain(terms))).toEqual(terms);
      }),
    );
    expect(formatTermChain({ recovery: null, steps: [{ issue: 1, successor: null }] })).toBeUndefined();
  });

  // g[verify read.no-throw]
  it('is refused when its text is invalid', () => {
    const long = `${`/1.1.${one}`.repeat(32)}/1`;
    for (const text of [
      '',
      '/',
      '1',
      '/0x1',
      '/01',
      '/1/',
      `/1.${one}/1`,
      `0.${one}`,
      long,
      '/99999999999999999',
    ])
      expect(parseTermChain(text), text).toBeNull();
  });
});
