/** Notices a dpkg that stays broken. apt then fails for every app, for security updates and for Grove's own upgrade. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../ports/index.ts';

const lookMs = 10_000;
/** An undo gets this many looks to mend what its change has broken. */
const looksForBroken = 3;
const entry = /^Package: (\S+)\n(?:(?:Essential|Protected): .*\n)*Status: \S+ \S+ (\S+)/gm;

type PackageState = readonly [name: string, state: string];

// i[impl app.dpkg-broken]
export class DpkgWatch {
  /** The packages that stay unfinished. */
  broken: readonly string[] = [];
  readonly #clock: Clock;
  readonly #directory: string;
  #timer: unknown;
  #looks = 0;
  #read = { mtimeMs: 0, states: [] as readonly PackageState[] };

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
        this.#read = { mtimeMs, states: statesIn(path).filter(isUnfinished) };
      const journal = this.#journal();
      if (this.#read.states.length + journal.length === 0) return [];
      if (['lock-frontend', 'lock'].some((name) => isLocked(join(this.#directory, name)))) return null;
      const states = [...new Map([...this.#read.states, ...journal.flatMap(statesIn)])];
      // apt refuses to work while the journal has entries, even if all their packages are installed.
      return (states.some(isUnfinished) ? states.filter(isUnfinished) : states).map(([name]) => name);
    } catch {
      return null;
    }
  }

  /** dpkg writes each new state to a numbered file. A killed dpkg has not merged these files into `status`. Oldest first. */
  #journal(): readonly string[] {
    const directory = join(this.#directory, 'updates');
    const names = existsSync(directory) ? readdirSync(directory).sort() : [];
    return names.filter((name) => /^\d+$/.test(name)).map((name) => join(directory, name));
  }
}

function statesIn(path: string): readonly PackageState[] {
  return [...readFileSync(path, 'latin1').matchAll(entry)].map(([, name = '', state = '']) => [name, state]);
}

function isUnfinished([, state]: PackageState): boolean {
  return state.startsWith('half-') || state === 'unpacked';
}

function isLocked(path: string): boolean {
  return existsSync(path) && readFileSync('/proc/locks', 'latin1').includes(`:${statSync(path).ino} `);
}
