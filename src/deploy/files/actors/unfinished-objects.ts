/**
 * The objects of uploads of which the leader has only the start. Each source has its own bound, so uploads
 * that run together do not displace each other's objects.
 */

/** An object or a batch, in the form in which it travels. */
export interface ObjectForm {
  /** Of the object, or of the first object of the batch. */
  readonly sha256: string;
  readonly length: number;
  /** Of the packed form. Undefined: the object arrives plain. */
  readonly tag: number | undefined;
  /** Undefined unless it is a batch. */
  readonly parts: number | undefined;
}

export interface UnfinishedObject extends ObjectForm {
  readonly bytes: Uint8Array;
  filledBytes: number;
}

/**
 * A command line sends four at a time. The others are left from a lost connection, or belong to a second
 * sender of the source.
 */
const objectsPerSourceMax = 16;
/**
 * Room for one batch of the largest size in each request that a node serves at once. It also bounds what
 * abandoned uploads leave.
 */
const bytesMax = 64 * 1_048_576;

// g[impl transfer.upload-pieces]
export class UnfinishedObjects {
  /** With the hash of each object's source, the least recently continued first. */
  readonly #sources = new Map<UnfinishedObject, string>();

  /** All forms of the object that have begun, the most recently continued last. */
  formsOf(source: string, sha256: string): UnfinishedObject[] {
    return this.#of(source).filter((object) => object.sha256 === sha256);
  }

  find(source: string, { sha256, length, tag, parts }: ObjectForm): UnfinishedObject | undefined {
    return this.formsOf(source, sha256).find(
      (object) => object.length === length && object.tag === tag && object.parts === parts,
    );
  }

  /** Adds an object, or notes that it was continued. */
  keep(source: string, object: UnfinishedObject): void {
    this.drop(object);
    this.#sources.set(object, source);
    for (const oldest of this.#of(source).slice(0, -objectsPerSourceMax)) this.drop(oldest);
    let bytes = this.#sources.keys().reduce((sum, { length }) => sum + length, 0);
    for (const oldest of this.#sources.keys()) {
      if (bytes <= bytesMax) break;
      this.drop(oldest);
      bytes -= oldest.length;
    }
  }

  drop(object: UnfinishedObject): void {
    this.#sources.delete(object);
  }

  dropSource(source: string): void {
    for (const object of this.#of(source)) this.drop(object);
  }

  #of(source: string): UnfinishedObject[] {
    return [...this.#sources.keys()].filter((object) => this.#sources.get(object) === source);
  }
}
