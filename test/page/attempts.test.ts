import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { fateOf, type PublishAttempt } from '../../src/inspector/web/data/attempts.ts';

const changeAt = (seq: number) =>
  ({ change: 'param-set', name: `param-${seq}`, kind: 'text', new_value: 'on' }) as const;

const attemptAfter = (after: number, change: object) =>
  ({ digest: `${after}`, after, changes: [change] }) as PublishAttempt;

/** Answers `/grove/history` for a node with so many versions. Returns the versions that it had to read. */
function nodeWith(newest: number): ReadonlySet<number> {
  const read = new Set<number>();
  vi.stubGlobal('fetch', async (_path: string, { body }: { readonly body: string }) => {
    const { limit, before_seq = newest + 1 } = JSON.parse(body).params;
    const seqs = Array.from({ length: Math.min(limit, before_seq - 1) }, (_, back) => before_seq - 1 - back);
    for (const seq of seqs) read.add(seq);
    return Response.json({ result: seqs.map((seq) => ({ seq, actor: null, changes: [changeAt(seq)] })) });
  });
  onTestFinished(() => void vi.unstubAllGlobals());
  return read;
}

describe('the look for a change whose answer was lost', () => {
  it.each([
    [200, [200]],
    [199, [200]],
    [197, [200, 199, 198]],
  ])('reads no older version than it needs for a change after version %i', async (after, needed) => {
    const read = nodeWith(200);
    expect(await fateOf([attemptAfter(after, changeAt(0))])).toEqual({ is: 'unpublished' });
    expect([...read]).toEqual(needed);
  });

  it('finds the oldest of its attempts behind later versions', async () => {
    nodeWith(200);
    const attempts = [attemptAfter(199, changeAt(0)), attemptAfter(190, changeAt(191))];
    expect(await fateOf(attempts)).toMatchObject({ is: 'published', version: { seq: 191 } });
  });

  it('gives up after 100 versions', async () => {
    const read = nodeWith(200);
    expect(await fateOf([attemptAfter(50, changeAt(51))])).toEqual({ is: 'unknown' });
    expect(read.size).toBe(100);
  });
});
