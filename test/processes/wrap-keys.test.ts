/** Wrapping keys of secrets while the garbage collector runs all the time. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startChild } from './support.ts';

// g[verify secret.prepared]
it('thousands of keys are wrapped without a stop, whenever memory is collected', async () => {
  const program = join(import.meta.dirname, 'programs/wrap-keys.mjs');
  const child = startChild(program, ['40000']);
  expect(await child.exited).toEqual({ code: 0, signal: null });
  expect(child.stdout).toEqual(['40000']);
});
