/** Collects the output of one run: its beginning, its end, and the number of bytes between them. */

import { hideForms, secretMark } from '../../../node/protocol/index.ts';
import type { HookEnd } from '../../ports.ts';
import { outputGap } from '../rules/index.ts';
import { byteForms, fromBytesText, toBytesText } from './secret-bytes.ts';

export class HookOutput {
  readonly #halfMax: number;
  readonly #head: Buffer[] = [];
  #headBytes = 0;
  #tail: Buffer[] = [];
  #tailBytes = 0;
  #droppedBytes = 0;

  /** Keeps `bytesMax` at most, half from the beginning and half from the end. */
  constructor(bytesMax: number) {
    this.#halfMax = bytesMax / 2;
  }

  push(chunk: Buffer): void {
    const head = chunk.subarray(0, this.#halfMax - this.#headBytes);
    if (head.length > 0) this.#head.push(Buffer.from(head));
    this.#headBytes += head.length;
    this.#pushTail(chunk.subarray(head.length));
  }

  /** The kept output without `secrets`, even where a secret was cut by the limit. */
  keep(secrets: readonly string[]): Pick<HookEnd, 'output' | 'outputTruncated'> {
    this.#mergeTail();
    const wanted = byteForms(secrets)
      .map((form) => withoutColours(form) || form)
      .toSorted((left, right) => right.length - left.length);
    const head = toBytesText(Buffer.concat(this.#head));
    const tail = toBytesText(Buffer.concat(this.#tail));
    const hide = (text: string) => hideForms(withoutColours(text), wanted);
    if (this.#droppedBytes === 0) return { output: fromBytesText(hide(head + tail)), outputTruncated: false };
    const start = fromBytesText(withoutBegun(hide(head), wanted));
    const end = fromBytesText(withoutEnded(hide(tail), wanted));
    return { output: `${start}${outputGap(this.#droppedBytes)}${end}`, outputTruncated: true };
  }

  #pushTail(chunk: Buffer): void {
    if (chunk.length === 0) return;
    // A copy: a slice would keep the whole buffer of the stream alive.
    const kept = Buffer.from(chunk.subarray(Math.max(0, chunk.length - this.#halfMax)));
    this.#droppedBytes += chunk.length - kept.length;
    this.#tail.push(kept);
    this.#tailBytes += kept.length;
    // Merged only now and then, so that the work stays in proportion to what arrives.
    if (this.#tailBytes > 2 * this.#halfMax || this.#tail.length > 1_024) this.#mergeTail();
  }

  #mergeTail(): void {
    const merged = Buffer.concat(this.#tail);
    const kept = Buffer.from(merged.subarray(Math.max(0, merged.length - this.#halfMax)));
    this.#droppedBytes += merged.length - kept.length;
    this.#tail = [kept];
    this.#tailBytes = kept.length;
  }
}

/**
 * A longer line loses its beginning. The longest line of a service's output, 48 KiB, takes a fifth of this in
 * the journal's JSON.
 */
const lineBytesMax = 1_048_576;

/**
 * Gives a function that takes the chunks of one stream, and returns what `map` makes of the lines that each
 * chunk completes.
 */
export function mappingLines(map: (line: string) => string): (chunk: Buffer) => Buffer {
  let unfinished = Buffer.alloc(0);
  return (chunk) => {
    const bytes = Buffer.concat([unfinished, chunk]);
    const end = bytes.lastIndexOf('\n') + 1;
    unfinished = bytes.subarray(end).subarray(-lineBytesMax);
    return Buffer.from(bytes.toString('utf8', 0, end).split('\n').slice(0, -1).map(map).join(''));
  };
}

/**
 * Comes before secrets are hidden, because a program may change the colour within one. `grep` and `tput` add
 * the other two codes.
 */
function withoutColours(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: each code begins with ESC
  return text.replace(/\x1b(\[[\d;:]*m|\[K|\(B)/g, '');
}

/**
 * Without a secret's beginning at the end of `shown`. The longest counts, because the mark for a shorter one
 * would conceal it.
 */
function withoutBegun(shown: string, secrets: readonly string[]): string {
  const length = longest(shown, secrets, (secret, count) => shown.endsWith(secret.slice(0, count)));
  return length === 0 ? shown : shown.slice(0, -length) + secretMark;
}

/** Without a secret's end at the beginning of `shown`. */
function withoutEnded(shown: string, secrets: readonly string[]): string {
  const length = longest(shown, secrets, (secret, count) => shown.startsWith(secret.slice(-count)));
  return length === 0 ? shown : secretMark + shown.slice(length);
}

function longest(
  shown: string,
  secrets: readonly string[],
  matches: (secret: string, count: number) => boolean,
): number {
  let found = 0;
  for (const secret of secrets)
    for (let count = Math.min(shown.length, secret.length - 1); count > found; count -= 1)
      if (matches(secret, count)) found = count;
  return found;
}
