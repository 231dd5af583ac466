/**
 * Writes the log to standard error, line by line, without ever waiting for it. Lines wait in a bounded buffer
 * while a reader is slow. What finds no room there, and what a full disk or a closed terminal does not take,
 * is dropped and counted. The count is written as soon as lines can be written again.
 */
import { constants, openSync, writeSync } from 'node:fs';
import { Writable } from 'node:stream';
import { formatTimestamp } from '../../node/protocol/index.ts';
import { isCode, orElse } from '../../support/files/index.ts';
import { systemClock } from '../system-ports.ts';

/** Text that waits for a reader whose pipe is full. */
const waitingBytesMax = 262_144;
const retryMs = 100;
/** Milliseconds that the exiting process waits for a slow log reader. */
const lastWordsMs = 100;
const lastWordsLookMs = 5;

interface LogOutput {
  write(line: string): void;
}

type Format = (line: string) => string;

interface Piece {
  readonly bytes: Buffer;
  /** Number of log lines that are lost when this line is dropped. */
  readonly lines: number;
}

/** `format` makes the written text of each line. */
export function logOutput(
  standard: number,
  { terminal, format = (line) => line }: { readonly terminal: boolean; readonly format?: Format },
): LogOutput {
  const queue = new LineQueue(terminal ? openWithoutWaiting(standard) : standard, format);
  let timer: unknown = null;
  const write = (): void => {
    timer = queue.flush() ? null : systemClock.setTimeout(write, retryMs);
  };
  process.on('exit', () => {
    for (let waitedMs = 0; !queue.flush() && waitedMs < lastWordsMs; waitedMs += lastWordsLookMs)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, lastWordsLookMs);
  });
  return {
    write: (line) => {
      queue.add(line);
      if (timer === null) write();
    },
  };
}

class LineQueue {
  readonly #descriptor: number;
  readonly #format: Format;
  #waiting: Piece[] = [];
  #waitingBytes = 0;
  #lost = 0;
  /** The first piece is written in part. */
  #hasBegun = false;
  /** The disk was full in the middle of a line, which the next one must not continue. */
  #isTorn = false;

  constructor(descriptor: number, format: Format) {
    this.#format = format;
    this.#descriptor = descriptor;
  }

  add(line: string): void {
    if (this.#waitingBytes > 0 && this.#waitingBytes + line.length > waitingBytesMax) {
      this.#lost += 1;
      return;
    }
    this.#tellLost();
    this.#push(line, 1);
  }

  /** Writes as many bytes as the pipe accepts without blocking. False when bytes remain in the buffer. */
  flush(): boolean {
    for (;;) {
      const [first] = this.#waiting;
      if (first === undefined) return true;
      let written: number;
      try {
        written = writeSync(this.#descriptor, first.bytes);
      } catch (error) {
        if (isCode(error, 'EAGAIN')) return false;
        this.#loseAll();
        return true;
      }
      this.#waitingBytes -= written;
      this.#hasBegun = written < first.bytes.length;
      if (this.#hasBegun) this.#waiting[0] = { ...first, bytes: first.bytes.subarray(written) };
      else this.#waiting.shift();
      // The next log line may come hours later.
      if (this.#waiting.length === 0) this.#tellLost();
    }
  }

  #tellLost(): void {
    if (this.#lost === 0) return;
    const lines = this.#lost;
    this.#lost = 0;
    this.#push(lostLine(lines), lines);
  }

  #push(line: string, lines: number): void {
    const text = this.#format(line);
    const bytes = Buffer.from(this.#isTorn ? `\n${text}` : text);
    this.#isTorn = false;
    this.#waiting.push({ bytes, lines });
    this.#waitingBytes += bytes.length;
  }

  #loseAll(): void {
    this.#lost += this.#waiting.reduce((sum, { lines }) => sum + lines, 0);
    this.#isTorn ||= this.#hasBegun;
    this.#hasBegun = false;
    this.#waiting = [];
    this.#waitingBytes = 0;
  }
}

/** A terminal of its own, as a shell shares its one, and a stopped terminal (Ctrl-S) would stop the node. */
function openWithoutWaiting(standard: number): number {
  const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants;
  // The terminal of another user: it can be written, and not opened.
  return orElse(() => openSync(`/dev/fd/${standard}`, O_WRONLY | O_NONBLOCK | O_NOCTTY), standard);
}

/** The same as a stream, for readable text on a terminal. */
export function logStream(output: LogOutput): Writable {
  return new Writable({
    decodeStrings: false,
    write: (text: string | Buffer, _encoding, done) => {
      output.write(text.toString());
      done();
    },
  });
}

function lostLine(lines: number): string {
  const time = formatTimestamp(systemClock.now());
  return `${JSON.stringify({ level: 40, time, lines, msg: 'lines of the log could not be written' })}\n`;
}
