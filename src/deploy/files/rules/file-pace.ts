/**
 * How fast files cross a site's line.
 *
 * A sender that is left to itself fills the queue of the slowest router, and a version then waits behind many
 * seconds of file. So the asker sets the pace: it has only as many bytes outstanding as it received in the
 * last four round trips of the idle line. That keeps the line busy, and its queue about three round trips
 * long. Bytes are those on the line, and times are monotonic milliseconds.
 */
import { sliceBytesMax } from './file-frames.ts';

const windowBytesMin = 8_192;
const windowBytesMax = 524_288;
const windowRoundTrips = 4;
/** On a local network, hashing and writing a block take longer than the round trip. */
const roundTripMsMin = 10;
const sliceBytesMin = 4_096;
/** Several requests share the window, so that the line never waits for the next one. */
const slicesPerWindow = 4;
/** About what a request and the head of its answer add on the line. */
const sliceOverheadBytes = 128;
/**
 * The minimum that an object's first request reserves in the window. The answer counts with the same minimum,
 * or tiny deltas would never widen the window.
 */
const reservedBytesMin = 256;

// g[impl transfer.paced]
export class FetchWindow {
  /** Oldest first, and no more than the largest window needs. */
  readonly #received: { readonly atMs: number; readonly bytes: number }[] = [];
  #receivedBytes = 0;
  #spanMs = 0;

  /** `roundTripMs`: the shortest that was measured on the link that brought the bytes. */
  received(
    bytes: number,
    { nowMs, roundTripMs }: { readonly nowMs: number; readonly roundTripMs: number },
  ): void {
    this.#spanMs = windowRoundTrips * Math.max(roundTripMs, roundTripMsMin);
    const counted = Math.max(bytes, reservedBytesMin);
    this.#received.push({ atMs: nowMs, bytes: counted });
    this.#receivedBytes += counted;
    while (this.#receivedBytes > 2 * windowBytesMax) this.#forgetOldest();
  }

  /** The size of the next request; 0 while the window is full. */
  sliceBytes(outstandingBytes: number, nowMs: number): number {
    while ((this.#received[0]?.atMs ?? nowMs) < nowMs - this.#spanMs) this.#forgetOldest();
    const window = Math.min(windowBytesMax, Math.max(windowBytesMin, this.#receivedBytes));
    const slice = Math.min(sliceBytesMax, Math.max(sliceBytesMin, Math.floor(window / slicesPerWindow)));
    return outstandingBytes + slice <= window ? slice : 0;
  }

  #forgetOldest(): void {
    this.#receivedBytes -= this.#received.shift()?.bytes ?? 0;
  }
}

/**
 * Guesses the length of an object on the line from those before it. Too low a guess costs a second request,
 * and too high a guess leaves the line idle.
 */
export class PackedSizes {
  #share = 1;

  /** `share`: the length of an object on the line, divided by its size. */
  note(share: number): void {
    this.#share += (share - this.#share) / 4;
  }

  firstRequestBytes(size: number): number {
    return Math.min(size, reservedBytesMin + Math.ceil(2 * this.#share * size));
  }

  /** The size of an object that probably has this length on the line. */
  sizeFor(lineBytes: number): number {
    return lineBytes / this.#share;
  }
}

const batchMs = 20_000;
const batchBytesMin = 8_192;
const ratePeriodMs = 5_000;

// g[impl transfer.thin-batches]
/**
 * Nothing of a batch is stored before all of it has arrived, and a restart loses the rest. So a batch should
 * take only `batchMs`. A fetch begins with full batches, because a few slices do not tell a line's rate, and
 * abandons a batch that turns out to take too long.
 */
export class BatchPace {
  /**
   * What `batchMs` bring at the rate of the last two periods, the latest last. One slow period may be a
   * passing stall.
   */
  #lineBytes: readonly number[] = [];
  #period: { readonly startMs: number; bytes: number } | null = null;

  /** Also with 0 bytes, while a relay waits for a batch on its own thin line. */
  received(bytes: number, nowMs: number): void {
    this.#period ??= { startMs: nowMs, bytes: 0 };
    this.#period.bytes += bytes;
    const spanMs = nowMs - this.#period.startMs;
    if (spanMs < ratePeriodMs) return;
    this.#lineBytes = [...this.#lineBytes.slice(-1), (this.#period.bytes * batchMs) / spanMs];
    this.#period = { startMs: nowMs, bytes: 0 };
  }

  /**
   * The size of the next batch: `bytesMax`, halved as often as needed. So sites on similar lines ask for the
   * same batches.
   */
  batchBytes(bytesMax: number, sizes: PackedSizes): number {
    let bytes = bytesMax;
    while (bytes > batchBytesMin && bytes > sizes.sizeFor(this.#lineBytesMax)) bytes /= 2;
    return bytes;
  }

  /**
   * Whether to abandon a batch whose transfer of `lineBytes` would take too long. Never once a quarter of it
   * has arrived.
   */
  isTooLong(lineBytes: number, arrivedBytes: number): boolean {
    return arrivedBytes < lineBytes / 4 && lineBytes > 2 * Math.max(batchBytesMin, this.#lineBytesMax);
  }

  get #lineBytesMax(): number {
    return this.#lineBytes.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...this.#lineBytes);
  }
}

/** Timers fire late. The rate limit makes up for a delay of at most this length. */
const catchUpMs = 50;

// g[impl transfer.rate]
/** The operator's cap on one direction. */
export class RateCap {
  readonly #bytesPerSecond: number;
  #freeAtMs = Number.NEGATIVE_INFINITY;

  constructor(bytesPerSecond = Number.POSITIVE_INFINITY) {
    this.#bytesPerSecond = bytesPerSecond;
  }

  waitMs(nowMs: number): number {
    return Math.max(0, Math.ceil(this.#freeAtMs - nowMs));
  }

  /** Fewer bytes came than were asked for. */
  refund(bytes: number): void {
    this.#freeAtMs -= (1_000 * bytes) / this.#bytesPerSecond;
  }

  spend(bytes: number, nowMs: number): void {
    this.#freeAtMs =
      Math.max(this.#freeAtMs, nowMs - catchUpMs) +
      (1_000 * (bytes + sliceOverheadBytes)) / this.#bytesPerSecond;
  }
}
