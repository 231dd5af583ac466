/** Notices a dpkg that stays broken. apt then fails for every app, for security updates and for Grove's own upgrade. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../ports/index.ts';

const lookMs = 10_000;
/** An undo gets this many looks to mend what its change has broken. */
const looksForBroken = 3;
const brokenEntry = /^Package: (\S+)\n(?:(?:Essential|Protected): .*\n)*Status: \S+ \S+ (?:half-|unpacked)/gm;

// i[impl app.dpkg-broken]
export class DpkgWatch {
  /** The packages that stay unfinished. */
  broken: readonly string[] = [];
  readonly #clock: Clock;
  readonly #directory: string;
  #timer: unknown;
  #looks = 0;
  #read = { mtimeMs: 0, names: [] as readonly string[] };

  constructor(clock: Clock, directory = '/var/lib/dpkg') {
    this.#clock = clock;
    this.#directory = directory;
  }

  start(changed: () => void): void {
    this.#timer = this.#clock.setTimeout(() => {
      this.start(changed);
      const names = this.#unfinished();
      if (names === null) return;
      const before = this.broken.join();
      this.#looks = names.length === 0 ? 0 : this.#looks + 1;
      this.broken = this.#looks < looksForBroken ? [] : names;
      if (this.broken.join() !== before) changed();
    }, lookMs);
  }

  stop(): void {
    this.#clock.clearTimeout(this.#timer);
  }

  /** Null while an installation runs, and on a machine without a readable database of dpkg. */
  #unfinished(): readonly string[] | null {
    const path = join(this.#directory, 'status');
    try {
      const { mtimeMs } = statSync(path);
      if (mtimeMs !== this.#read.mtimeMs)
        this.#read = {
          mtimeMs,
          names: [...readFileSync(path, 'latin1').matchAll(brokenEntry)].map(([, name = '']) => name),
        };
      if (this.#read.names.length === 0) return [];
      const { ino } = statSync(join(this.#directory, 'lock-frontend'));
      return readFileSync('/proc/locks', 'latin1').includes(`:${ino} `) ? null : this.#read.names;
    } catch {
      return null;
    }
  }
}
