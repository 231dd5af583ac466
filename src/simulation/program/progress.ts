/**
 * Shows the progress of the runs in one terminal line that is overwritten. Writes nothing when stderr is not
 * a terminal.
 */
import type { ScenarioResult } from '../report/result.ts';
import type { JobProgress } from './job.ts';

export class Progress {
  readonly #jobs: number;
  #finished = 0;
  #failed = 0;
  #shown = false;

  constructor(jobs: number) {
    this.#jobs = jobs;
  }

  tell({ phase, virtualMs, steps }: JobProgress): void {
    const time = `${(virtualMs / 1_000).toFixed(0)} s of virtual time, ${steps} steps`;
    this.#show(this.#jobs === 1 ? `${phase}: ${time}` : `${this.#count()}  ${phase}: ${time}`);
  }

  done({ violations }: ScenarioResult): void {
    this.#finished += 1;
    if (violations.length > 0) this.#failed += 1;
    if (this.#jobs > 1) this.#show(this.#count());
  }

  /** Something that stays. */
  say(text: string): void {
    this.clear();
    process.stderr.write(`${text}\n`);
  }

  clear(): void {
    if (this.#shown) process.stderr.write('\r\u001b[K');
    this.#shown = false;
  }

  #count(): string {
    const failed = this.#failed === 0 ? '' : `, ${this.#failed} with violations`;
    return `${this.#finished} of ${this.#jobs} runs${failed}`;
  }

  #show(text: string): void {
    if (process.stderr.isTTY !== true) return;
    process.stderr.write(`\r\u001b[K${text}`);
    this.#shown = true;
  }
}
