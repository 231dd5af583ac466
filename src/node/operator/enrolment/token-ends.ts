/**
 * Keeps the end of each token right when the wall clock is stepped. A token of this run lasts its duration,
 * and its date follows the clock. For a token of an earlier run only the date tells how long the node was
 * off, so it ends at that date or when the time that it had left is over, whichever is first.
 */
import type { EnrolmentStore, StoredToken } from '../../ports/enrolment-store.ts';
import { formatTimestamp, parseTimestamp } from '../../protocol/index.ts';
import type { Timers } from '../timers.ts';

export interface TokenEndsOptions {
  readonly store: EnrolmentStore;
  readonly timers: Timers;
  /** Wall-clock time in milliseconds. */
  now(): number;
  /** Milliseconds by a clock that nobody sets. */
  elapsedMs(): number;
  /** The store failed while a timer or the stop of the node noted the ends. */
  failed(error: unknown): void;
}

interface Deadline {
  /** By `elapsedMs`. */
  readonly atMs: number;
  readonly isOfThisRun: boolean;
}

const lookEveryMs = 60_000;
/**
 * The time left is stored this seldom, to spare the disk. A crash together with a wrong clock prolongs a
 * token by as much.
 */
const noteEveryMs = 10 * 60_000;
/** A smaller difference between the two clocks is no step. */
const stepMsMin = 5_000;

// g[impl enrolment.clock]
export class TokenEnds {
  readonly #options: TokenEndsOptions;
  #deadlines = new Map<string, Deadline>();
  #timer: unknown = null;

  constructor(options: TokenEndsOptions) {
    this.#options = options;
    this.#look(noteEveryMs);
  }

  /** Stores a new token, and starts its time. Throws as `EnrolmentStore.addToken` does. */
  add(token: Omit<StoredToken, 'withdrawnAt'>): void {
    const { store, now, elapsedMs } = this.#options;
    const leftMs = Math.max(1, Math.ceil((parseTimestamp(token.expiresAt) ?? 0) - now()));
    // Correct the dates first: a full store deletes tokens by their dates.
    this.tokens();
    store.addToken({ ...token, leftMs });
    this.#deadlines.set(token.hash, { atMs: elapsedMs() + leftMs, isOfThisRun: true });
    this.#look(noteEveryMs);
  }

  /** All tokens with their present ends. Stores a token's expiry before returning it. */
  tokens(): readonly StoredToken[] {
    return this.#settle(noteEveryMs);
  }

  close(): void {
    this.#look(1);
    this.#options.timers.clearTimeout(this.#timer);
  }

  #look(noteAfterMs: number): void {
    const { timers, failed } = this.#options;
    timers.clearTimeout(this.#timer);
    let delayMs = lookEveryMs;
    try {
      const running = this.#settle(noteAfterMs).filter(isRunning);
      if (running.length === 0) return;
      delayMs = Math.min(delayMs, ...running.map(({ leftMs }) => leftMs ?? lookEveryMs));
    } catch (error) {
      failed(error);
    }
    this.#timer = timers.setTimeout(() => this.#look(noteEveryMs), delayMs);
  }

  #settle(noteAfterMs: number): readonly StoredToken[] {
    const tokens = this.#options.store.tokens();
    const running = new Set(tokens.filter(isRunning).map(({ hash }) => hash));
    this.#deadlines = new Map([...this.#deadlines].filter(([hash]) => running.has(hash)));
    return tokens.map((token) => (isRunning(token) ? this.#withPresentEnd(token, noteAfterMs) : token));
  }

  #withPresentEnd(token: StoredToken, noteAfterMs: number): StoredToken {
    const [nowMs, elapsedMs] = [this.#options.now(), this.#options.elapsedMs()];
    const byDateMs = (parseTimestamp(token.expiresAt) ?? 0) - nowMs;
    // An earlier program noted no time left: the token has at most its whole duration.
    const notedMs = token.leftMs ?? byDateMs + nowMs - (parseTimestamp(token.createdAt) ?? nowMs);
    const known = this.#deadlines.get(token.hash) ?? { atMs: elapsedMs + notedMs, isOfThisRun: false };
    const byDurationMs = known.atMs - elapsedMs;
    const exactMs = known.isOfThisRun ? byDurationMs : Math.min(byDurationMs, byDateMs);
    this.#deadlines.set(token.hash, { ...known, atMs: elapsedMs + exactMs });
    const leftMs = Math.max(0, Math.ceil(exactMs));
    const isMoved = (known.isOfThisRun || leftMs === 0) && Math.abs(byDateMs - exactMs) >= stepMsMin;
    const end = { expiresAt: isMoved ? formatTimestamp(nowMs + exactMs) : token.expiresAt, leftMs };
    if (leftMs === 0 || isMoved || notedMs - leftMs >= noteAfterMs)
      this.#options.store.noteEnd(token.hash, end);
    return { ...token, ...end };
  }
}

function isRunning({ withdrawnAt, leftMs }: StoredToken): boolean {
  return withdrawnAt === null && leftMs !== 0;
}
