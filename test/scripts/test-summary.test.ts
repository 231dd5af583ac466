/** The last line of `npm test` must never report a failed run as successful. */
import { describe, expect, it } from 'vitest';
import { nameFailures, summarise } from '../../scripts/test-summary.mjs';

const file = (status: string, ...tests: readonly string[]) => ({
  name: '/clone/test/shop.test.ts',
  status,
  assertionResults: tests.map((outcome, index) => ({ status: outcome, fullName: `order\n${index}` })),
});
const good = {
  numPassedTests: 2,
  numFailedTests: 0,
  numPendingTests: 0,
  numTodoTests: 0,
  testResults: [file('passed', 'passed', 'passed')],
};

const partial = { ...good, numPendingTests: 1, numTodoTests: 1 };

describe('the summary of a test run', () => {
  it('counts what passed, and tests that were skipped or are still to be written', () => {
    expect(summarise(partial, true, 'darwin')).toEqual({ passed: 2, failed: 0, skipped: 2 });
  });

  it('passes on Linux only when no test was skipped', () => {
    expect(summarise(good, true, 'linux').failed).toBe(0);
    expect(summarise(partial, true, 'linux').failed).toBe(1);
  });

  it('counts failed tests once, not their files again', () => {
    const report = { ...partial, numFailedTests: 1, testResults: [file('failed', 'passed', 'failed')] };
    expect(summarise(report, false)).toEqual({ passed: 2, failed: 1, skipped: 2 });
  });

  it('counts a file that could not be loaded', () => {
    const report = { ...good, testResults: [...good.testResults, file('failed')] };
    expect(summarise(report, false).failed).toBe(1);
  });

  it('counts an error outside any test', () => {
    expect(summarise(good, false).failed).toBe(1);
  });

  it('counts a run without a report and a run without a test as failed', () => {
    expect(summarise(null, true).failed).toBe(1);
    expect(summarise({ ...good, numPassedTests: 0, testResults: [] }, true).failed).toBe(1);
  });
});

it('the last lines of a run name each failed test, skipped test and broken file', () => {
  const files = [
    ...good.testResults,
    file('failed', 'passed', 'failed', 'skipped'),
    file('failed', 'skipped'),
  ];
  expect(nameFailures(files, '/clone', 'linux')).toEqual([
    'test/shop.test.ts: order 1',
    'test/shop.test.ts: order 2 (skipped)',
    'test/shop.test.ts: the file did not load, or a hook failed',
  ]);
  expect(nameFailures([file('passed', 'skipped')], '/clone', 'darwin')).toEqual([]);
});
