/**
 * Finds out whether the helper answers.
 *
 * systemd holds the socket, so a call to a helper that crashes at each start neither fails nor ends, and
 * looks like a slow command. The watch therefore pings: with the first call, while calls are open, and for as
 * long as the helper is in doubt. An idle node sends nothing, so that its helper can end.
 */
import type { Clock, HelperState } from '../../node/ports/index.ts';

export interface HelperWatchParts {
  readonly clock: Pick<Clock, 'setTimeout' | 'clearTimeout'>;
  readonly ping: (ended: (isAnswered: boolean) => void) => void;
  readonly hasOpenCalls: () => boolean;
  /** The helper has fallen silent, or answers again. */
  readonly changed: () => void;
}

/** The helper's start on a small, busy machine must fit. */
export const helperStartMsMax = 10_000;
/** A helper that has answered may be waiting for a slow disk, which a command of its own keeps busy. */
const helperStallMsMax = 30_000;
const pingPauseMs = 2_000;
/** A helper that answers pings, and ends during so many calls in a row, is of no use either. */
const lostCallsMax = 3;

export class HelperWatch {
  readonly #parts: HelperWatchParts;
  #isPinging = false;
  #isOverdue = false;
  #losses = 0;
  #isClosed = false;
  /** Set from an unanswered ping until the next answer. */
  #deadline: unknown = null;
  #pause: unknown = null;

  constructor(parts: HelperWatchParts) {
    this.#parts = parts;
  }

  get state(): HelperState {
    if (this.#isOverdue || this.#losses >= lostCallsMax) return 'silent';
    return this.#deadline === null ? 'answering' : 'awaited';
  }

  /** Not even a ping is answered. */
  get isOverdue(): boolean {
    return this.#isOverdue;
  }

  /** Before a call is sent. */
  calling(): void {
    if (!this.#parts.hasOpenCalls()) this.#ping(helperStartMsMax);
  }

  /** The helper has brought a call to its end. */
  answered(): void {
    this.#change(() => {
      this.#losses = 0;
      this.#heard();
    });
  }

  /** A helper that had answered has ended during calls. */
  lost(): void {
    this.#change(() => {
      this.#losses += 1;
    });
    this.#ping(helperStartMsMax);
  }

  close(): void {
    this.#isClosed = true;
    this.#parts.clock.clearTimeout(this.#deadline);
    this.#parts.clock.clearTimeout(this.#pause);
  }

  #ping(withinMs: number): void {
    const { clock, ping, hasOpenCalls } = this.#parts;
    if (this.#isPinging || this.#isClosed) return;
    this.#isPinging = true;
    clock.clearTimeout(this.#pause);
    const expire = () => {
      this.#isOverdue = true;
    };
    this.#deadline ??= clock.setTimeout(() => this.#change(expire), withinMs);
    ping((isAnswered) => {
      this.#isPinging = false;
      if (this.#isClosed) return;
      if (isAnswered) this.#change(() => this.#heard());
      this.#pause = clock.setTimeout(() => {
        if (!isAnswered || hasOpenCalls()) this.#ping(helperStallMsMax);
      }, pingPauseMs);
    });
  }

  #heard(): void {
    this.#parts.clock.clearTimeout(this.#deadline);
    this.#deadline = null;
    this.#isOverdue = false;
  }

  #change(step: () => void): void {
    const [wasSilent, wasOverdue] = [this.state === 'silent', this.#isOverdue];
    step();
    const isNews = wasSilent !== (this.state === 'silent') || wasOverdue !== this.#isOverdue;
    if (isNews && !this.#isClosed) this.#parts.changed();
  }
}
