/**
 * Makes tokens expire at the right time even if the wall clock jumps.
 *
 * A token that was created since the node started expires when its duration has passed on the monotonic
 * clock. If the wall clock jumps, the token's expiry date is adjusted to match.
 *
 * For a token that was created before the node started, the monotonic clock is not enough, because only the
 * wall clock can tell how long the node was off. Such a token expires at its expiry date or when its stored
 * remaining time has passed, whichever comes first.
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
  /**
   * Called when a background write of the tokens' remaining times fails. A timer makes such writes, and so
   * does a node that stops.
   */
  failed(error: unknown): void;
}

interface Deadline {
  /** The reading of the monotonic clock `elapsedMs` at which the token expires. */
  readonly atMs: number;
  readonly isOfThisRun: boolean;
}

const lookEveryMs = 60_000;
/**
 * How often a token's remaining time is stored. The interval is long, to avoid wear on the disk. If the node
 * crashes and restarts with a wrong clock, a token can stay valid for up to one interval too long.
 */
const noteEveryMs = 10 * 60_000;
/**
 * The wall clock counts as having jumped when it disagrees with the monotonic clock by at least this much.
 */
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

  /** Stores a new token, and starts counting down its validity. Throws as `EnrolmentStore.addToken` does. */
  add(token: Omit<StoredToken, 'withdrawnAt'>): void {
    const { store, now, elapsedMs } = this.#options;
    const leftMs = Math.max(1, Math.ceil((parseTimestamp(token.expiresAt) ?? 0) - now()));
    // Bring the stored expiry dates up to date first. When the store has too many tokens, it uses those dates
    // to choose which ones to delete.
    this.tokens();
    store.addToken({ ...token, leftMs });
    this.#deadlines.set(token.hash, { atMs: elapsedMs() + leftMs, isOfThisRun: true });
    this.#look(noteEveryMs);
  }

  /**
   * Lists all tokens with their current remaining time and expiry date, corrected for jumps of the wall
   * clock. If a token has just expired, its expiry is written to the store before this returns.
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
    // A token that an earlier release of Grove created has no stored remaining time. Assume that its whole
    // duration is left.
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
