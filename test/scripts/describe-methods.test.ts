/** The reference of the methods shows their entries as they are. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { describeMethods } from '../../scripts/describe-methods.mjs';
import { methods } from '../../src/daemon/methods/index.ts';

it('docs/reference/methods.md is what `npm run docs` writes', () => {
  const page = readFileSync(new URL('../../docs/reference/methods.md', import.meta.url), 'utf8');
  expect(page).toBe(describeMethods(methods));
});
