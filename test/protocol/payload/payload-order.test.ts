/** Which of two payloads is newer: one total order, whatever the terms. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatLine, isLater, type LineStep, parseLine, type Version } from '../../../src/protocol/index.ts';
import { compareVersions } from '../../support/compare-versions.ts';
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
    const steps: LineStep[] = [...earlier, { issue: last, successor: null }];
    return { recovery, steps };
  });
const version = fc
  .record({ line, seq: fc.integer({ min: 1, max: 3 }), hash: fingerprint })
  .map(({ line: terms, ...held }): Version => {
    const text = formatLine(terms);
    return text === undefined ? held : { ...held, line: text };
  });

describe('the order of payloads', () => {
  // g[verify terms.order]
  it('is a total order: any two payloads compare in one way, and any three without a cycle', () => {
    fc.assert(
      fc.property(version, version, version, (a, b, c) => {
        expect(Math.sign(compareVersions(a, b))).toBe(-Math.sign(compareVersions(b, a)) + 0);
        expect(compareVersions(a, b) === 0).toBe(a.line === b.line && a.seq === b.seq && a.hash === b.hash);
        if (compareVersions(a, b) >= 0 && compareVersions(b, c) >= 0)
          expect(compareVersions(a, c)).toBeGreaterThanOrEqual(0);
        if (isLater(a, b)) expect(compareVersions(a, b)).toBeGreaterThan(0);
      }),
    );
  });

  // g[verify terms.order]
  it('puts recoveries, issues, takeovers and ranks before numbers', () => {
    const held = (text: string | undefined, seq: number): Version => {
      return text === undefined ? { seq, hash: one } : { seq, hash: one, line: text };
    };
    const ascending = [
      held(undefined, 9),
      held(undefined, 10),
      held(`/1.2.${one}/1`, 5),
      held(`/1.1.${two}/1`, 5),
      held(`/1.1.${one}/1`, 5),
      held(`/1.1.${one}/2`, 3),
      held(`/1.1.${one}/2.0.${two}/1`, 2),
      held('/2', 1),
      held(`0.${two}/9`, 1),
      held(`0.${one}/1`, 1),
      held(`1.${three}/1`, 1),
    ];
    const sorted = [...ascending].reverse().sort(compareVersions);
    expect(sorted).toEqual(ascending);
  });

  it('keeps the smaller hash of two payloads under one number', () => {
    const pair = { smaller: { seq: 4, hash: one }, larger: { seq: 4, hash: two } };
    expect(compareVersions(pair.smaller, pair.larger)).toBeGreaterThan(0);
    expect(isLater(pair.smaller, pair.larger)).toBe(false);
  });
});

describe('the line of a payload', () => {
  it('reads back as it was written, and is absent for the first issue of a founder', () => {
    fc.assert(
      fc.property(line, (terms) => {
        expect(parseLine(formatLine(terms))).toEqual(terms);
      }),
    );
    expect(formatLine({ recovery: null, steps: [{ issue: 1, successor: null }] })).toBeUndefined();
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
      expect(parseLine(text), text).toBeNull();
  });
});
