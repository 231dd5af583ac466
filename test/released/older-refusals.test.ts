/** What the command line learns of a refused field, from this release and from 0.2.0. */
import { expect, it } from 'vitest';
import { completedDetails } from '../../src/released/older-refusals.ts';

// i[verify ctl.older-node]
it('reads the message of a refusal only when the node sent no problem as data', () => {
  const [field, problem] = ['wave', 'no such field in /grove/apply'];
  const message = `${field}: ${problem}`;
  expect(completedDetails(message, { field })).toEqual({ field, problem, is_unknown: true });
  expect(completedDetails(message, { field, problem: 'is odd' })).toEqual({ field, problem: 'is odd' });
});
