/**
 * A queue of received bytes that have not been read yet. The bytes are kept in a single buffer, because with
 * a list of pieces a peer could waste our memory by sending tiny ones. Each piece would be an object, and
 * would keep alive the whole packet that it was cut from.
 */

const nothing: Uint8Array = new Uint8Array(0);

export class ByteQueue {
  #buffer = nothing;
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  /**
   * Appends bytes. The queue has no limit of its own, so the caller must bound its `length`. If the queue is
   * empty, it keeps the caller's array instead of copying it, and never modifies that array.
   */
  push(bytes: Uint8Array): void {
    if (this.length === 0) {
      this.#hold(bytes, bytes.length);
      return;
    }
    if (this.#end + bytes.length > this.#buffer.length) {
      const grown = new Uint8Array(2 * this.length + bytes.length);
      grown.set(this.#buffer.subarray(this.#start, this.#end));
      this.#hold(grown, this.length);
    }
    this.#buffer.set(bytes, this.#end);
    this.#end += bytes.length;
  }

  /** Removes the first bytes, at most `bytesMax`, and returns them. */
  take(bytesMax: number = this.length): Uint8Array {
    const taken = this.#buffer.subarray(this.#start, Math.min(this.#end, this.#start + bytesMax));
    this.#start += taken.length;
    if (this.length === 0) this.#hold(nothing, 0);
    return taken;
  }

  #hold(buffer: Uint8Array, length: number): void {
    this.#buffer = buffer;
    this.#start = 0;
    this.#end = length;
  }
}
