/**
 * A reporter for vitest that names the test files which are still running when the run is ended from outside.
 * A test's own time-out cannot end a synchronous call that hangs, and vitest writes no report after a signal.
 */
import { writeSync } from 'node:fs';

export default class NameUnfinishedTests {
  /** @type {Set<string>} */
  #running = new Set();

  onInit() {
    process.once('exit', () => {
      for (const file of this.#running) writeSync(process.stdout.fd, `\nFailed: ${file} did not end\n`);
    });
  }

  /** @param {import('vitest/node').TestModule} module */
  onTestModuleQueued({ relativeModuleId }) {
    this.#running.add(relativeModuleId);
  }

  /** @param {import('vitest/node').TestModule} module */
  onTestModuleEnd({ relativeModuleId }) {
    this.#running.delete(relativeModuleId);
  }
}
