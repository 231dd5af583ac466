/** The reference of the methods shows the contract as it is. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { describeMethods } from '../../scripts/describe-methods.mjs';
import { entries } from '../../src/operator/contract/methods.ts';

it('docs/reference/methods.md is what `npm run docs` writes', () => {
  const page = readFileSync(new URL('../../docs/reference/methods.md', import.meta.url), 'utf8');
  expect(page).toBe(describeMethods(entries));
});
