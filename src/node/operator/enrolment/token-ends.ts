/**
 * Keeps the end of each token right when the wall clock is stepped. A token that was made since the node's
 * start lasts for its duration, and its date is corrected to follow the clock. For an older token only the
 * date tells how long the node was off. It therefore ends at that date or when its remaining time is over,
 * whichever comes first.
 */
import type { EnrolmentStore, StoredToken } from '../../ports/enrolment-store.ts';
import { formatTimestamp, parseTimestamp } from '../../protocol/index.ts';
import type { Timers } from '../timers.ts';

export interface TokenEndsOptions {
  readonly store: EnrolmentStore;
  readonly timers: Timers;
  /** Wall-clock time in milliseconds. */
  now(): number;
  /** Milliseconds of a monotonic clock. */
  elapsedMs(): number;
  /** Called when the store fails while the ends are being stored from a timer or at the node's stop. */
  failed(error: unknown): void;
}

interface Deadline {
  /** When the token ends, by the clock `elapsedMs`. */
  readonly atMs: number;
  readonly isOfThisRun: boolean;
}

const lookEveryMs = 60_000;
/**
 * How often a token's remaining time is stored. It is seldom, to spare the disk. A crash together with a
 * wrong clock can prolong a token by this much.
 */
const noteEveryMs = 10 * 60_000;
/** The smallest difference between the two clocks that counts as a step of the wall clock. */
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

  /**
   * Lists all tokens with their corrected ends. If a token has expired, that is stored before the token is
   * returned.
   */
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
    // A token from an earlier release has no stored remaining time, so assume its whole duration.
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
