/** Values by fingerprint in parts: they behave as one record, whatever the number of parts. */
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { ByFingerprint } from '../../../../src/node/protocol/index.ts';

const names = Array.from({ length: 3_000 }, (_, index) =>
  createHash('sha256').update(String(index)).digest('hex'),
);

describe.each([1, 40, 3_000])('values of %i members', (count) => {
  const entries = names.slice(0, count).map((name, index) => [name, index] as const);
  const values = ByFingerprint.of(entries);

  it('are found by their fingerprints', () => {
    expect(values.size).toBe(count);
    for (const [name, value] of entries) expect(values.get(name)).toBe(value);
    expect(values.get('ff'.repeat(32))).toBeUndefined();
    expect(new Map(values)).toEqual(new Map(entries));
    expect(JSON.parse(JSON.stringify(values))).toEqual(Object.fromEntries(entries));
  });

  it('are changed in a copy, which shares what did not change', () => {
    const [name = ''] = names;
    const changed = values.with([
      [name, -1],
      ['00'.repeat(32), 7],
    ]);
    expect([changed.get(name), changed.get('00'.repeat(32)), changed.size]).toEqual([-1, 7, count + 1]);
    expect([values.get(name), values.size]).toEqual([0, count]);
    const shared = changed.parts.filter((part) => values.parts.includes(part));
    expect(shared.length).toBeGreaterThanOrEqual(changed.parts.length - 2);
  });

  it('name the entries that changed since an earlier copy', () => {
    const changes = [
      [names[0] ?? '', -1],
      ['00'.repeat(32), 7],
    ] as const;
    expect(new Map(values.with(changes).changedSince(values))).toEqual(new Map<string, number>(changes));
    expect(new Map(values.changedSince(ByFingerprint.of([])))).toEqual(new Map(entries));
  });

  it('are filtered, without a copy when the filter keeps every value', () => {
    expect(values.filter(() => true)).toBe(values);
    const even = values.filter((_, value) => value % 2 === 0);
    expect([...even].map(([, value]) => value % 2)).toEqual(Array.from({ length: even.size }, () => 0));
    expect(even.size).toBe(Math.ceil(count / 2));
  });
});
