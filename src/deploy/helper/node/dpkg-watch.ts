/**
 * Notices a dpkg that stays broken. apt then fails for every app, for security updates and for Grove's own
 * upgrade.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Problem } from '../../../node/operator/index.ts';
import { problemOf } from '../../../node/protocol/index.ts';

/** An undo gets this many looks to mend what its change has broken. */
const looksForBroken = 3;
const entry = /^Package: (\S+)\n(?:(?:Essential|Protected): .*\n)*Status: \S+ \S+ (\S+)/gm;

type PackageState = readonly [name: string, state: string];

/**
 * What the looks have found. It outlives the actor, so that a replacement does not report broken packages as
 * mended.
 */
export class DpkgWatch {
  /** The packages that stay unfinished. */
  broken: readonly string[] = [];
  readonly #directory: string;
  #looks = 0;
  #read = { mtimeMs: 0, states: [] as readonly PackageState[] };

  constructor(directory = '/var/lib/dpkg') {
    this.#directory = directory;
  }

  problems(): readonly Problem[] {
    return this.broken.length === 0 ? [] : [problemOf('dpkg-broken', this.broken)];
  }

  /** Returns whether `broken` has changed. */
  look(): boolean {
    const names = this.#unfinished();
    if (names === null) return false;
    const before = this.broken.join();
    this.#looks = names.length === 0 ? 0 : this.#looks + 1;
    this.broken = this.#looks < looksForBroken ? [] : names;
    return this.broken.join() !== before;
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

  /**
   * dpkg writes each new state to a numbered file. A killed dpkg has not merged these files into `status`.
   * Oldest first.
   */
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
