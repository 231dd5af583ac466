/** Variations of a test that `npm run test:long` plays and `npm test` leaves out: further seeds, moments and sizes of one behaviour. */

export const isLongRun = process.env.LONG_RUN === '1';

/** The first case, and the others in a long run. */
export function variations<Case>(first: Case, ...others: readonly Case[]): Case[] {
  return isLongRun ? [first, ...others] : [first];
}
