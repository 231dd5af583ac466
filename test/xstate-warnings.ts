/**
 * Runs before every test file, and fails it when XState warns meanwhile. XState only prints what is a mistake
 * of ours, such as an event for an actor that has stopped, and a daemon says nothing of it at all.
 */
import { afterAll, expect } from 'vitest';

const print = console.warn;
const warnings = new Set<string>();

console.warn = (...words: unknown[]) => {
  const place: { stack?: string } = {};
  Error.captureStackTrace(place, console.warn);
  const [, caller = ''] = place.stack?.split('\n') ?? [];
  if (!/node_modules[\\/]xstate[\\/]/.test(caller)) return print(...words);
  const [sentence] = String(words[0]).split('\n');
  warnings.add(`${expect.getState().currentTestName}: ${sentence}`);
};

afterAll(() => {
  console.warn = print;
  if (warnings.size > 0) throw new Error(`XState warned:\n${[...warnings].join('\n')}`);
});
