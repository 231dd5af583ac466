/**
 * Counts a vitest JSON report. Kept apart from the runner so that a test can show it never reports a broken
 * run as a good one.
 */
import { relative } from 'node:path';

/**
 * @typedef {{ numPassedTests: number, numFailedTests: number, numPendingTests: number, numTodoTests: number,
 *   testResults: FileResult[] }} Report
 * @typedef {{ name: string, status: string, assertionResults: { status: string, fullName: string }[] }}
 *   FileResult
 */

/**
 * A file that could not be loaded has no failed test, an error outside any test neither, and a run that found
 * no test at all proves nothing: each counts as a failure. So does a run with skipped tests, except on a
 * system other than Linux, for which some tests are not meant.
 * @param {Report | null} report null when vitest wrote none
 * @param {boolean} exitedWell vitest's own verdict
 * @param {NodeJS.Platform} platform
 */
export function summarise(report, exitedWell, platform = process.platform) {
  if (report === null) {
    return { passed: 0, failed: 1, skipped: 0 };
  }
  const brokenFiles = report.testResults.filter(
    (file) => file.status === 'failed' && file.assertionResults.every((test) => test.status !== 'failed'),
  );
  const passed = report.numPassedTests;
  const skipped = report.numPendingTests + report.numTodoTests;
  const failed = report.numFailedTests + brokenFiles.length;
  const isHollow = failed === 0 && (passed === 0 || !exitedWell || (skipped > 0 && platform === 'linux'));
  return { passed, failed: isHollow ? 1 : failed, skipped };
}

/**
 * One line for each failed test. A file that failed outside its tests gets one line, and so does a skipped
 * test where that fails the run.
 * @param {readonly FileResult[]} files
 * @param {string} root the directory to which the printed paths are relative
 * @param {NodeJS.Platform} platform
 */
export function nameFailures(files, root, platform = process.platform) {
  return files.flatMap(({ name, status, assertionResults: tests }) => {
    const path = relative(root, name);
    if (status === 'failed' && tests.every((test) => test.status !== 'failed'))
      return `${path}: the file did not load, or a hook failed`;
    return tests
      .filter((test) => test.status === 'failed' || (test.status !== 'passed' && platform === 'linux'))
      .map((test) => `${path}: ${test.fullName}${test.status === 'failed' ? '' : ' (skipped)'}`)
      .map((line) => line.replaceAll('\n', ' '));
  });
}
