/** The delays in the convergence view, computed from the times at which nodes reached a version. */
import { describe, expect, it } from 'vitest';
import { delaysOf } from '../../src/inspector/web/convergence/delays.ts';

describe('how long a publish took', () => {
  it('the delay of a publish counts from its first sign, and the last node determines the slowest delay', () => {
    const reached = [
      { fingerprint: 'a', at: 1_000 },
      { fingerprint: 'b', at: 1_250 },
    ];
    const { firstAt, delays, slowestMs } = delaysOf({ seq: 7, at: 1_040, reached });
    expect({ firstAt, slowestMs, b: delays.get('b') }).toEqual({ firstAt: 1_000, slowestMs: 250, b: 250 });
  });

  it('the slowest delay is unknown while only one node has the version', () => {
    expect(delaysOf({ seq: 7, at: 1_040, reached: [] }).slowestMs).toBeUndefined();
  });
});
