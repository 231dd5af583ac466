/**
 * Tests and cases that only `npm run test:long` plays: further seeds, moments and sizes of one behaviour. A
 * short run does not declare them, so that a skipped test always means that the machine lacks something.
 * Whole files go into a folder named `long`.
 */
import { it } from 'vitest';

export const isLongRun = process.env.LONG_RUN === '1';

const leaveOut = (): void => {};

/** `longRun.it` declares a test in a long run only. */
export const longRun = {
  it: isLongRun ? it : (Object.assign(leaveOut, { each: () => leaveOut }) as unknown as typeof it),
};

/** The first case, and the others in a long run. */
export function variations<Case>(first: Case, ...others: readonly Case[]): Case[] {
  return isLongRun ? [first, ...others] : [first];
}
