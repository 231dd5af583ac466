/**
 * The trace of a world: everything that happened, in order. One hash covers all records: two identical runs
 * have the same hash. Records are kept in memory only with `--trace`.
 */
import { createHash } from 'node:crypto';

export interface TraceRecord {
  /** Milliseconds since the world began. */
  readonly at: number;
  /** `n7`, or `world`. */
  readonly node: string;
  /** `sent`, `received`, `event`, `started`, … */
  readonly event: string;
  readonly detail: string;
  /** For a sent or received line: the node at the other end. */
  readonly peer?: string;
  /** With states recorded: the actor, and its state before and after. */
  readonly actor?: string;
  readonly before?: string;
  readonly after?: string;
  /** The actor that sent the event. Absent for a request from outside the actors. */
  readonly from?: string;
  /**
   * For a violation of a user's rule: its time as the plan counts it, and the node's version, as its record
   * `stored` names it.
   */
  readonly plan_at?: number;
  readonly version?: string;
}

/** The hash tells apart two leaders' versions with one number. */
export function versionInTrace({ seq, hash }: { readonly seq: number; readonly hash: string }): string {
  return `seq=${seq} hash=${hash.slice(0, 8)}`;
}

/** A longer trace keeps its newest records. */
const keptMax = 2_000_000;
/**
 * Characters that are hashed in one call. One call for each record would cost more than the hashing itself.
 */
const hashedTogether = 65_536;

export class Trace {
  readonly keeps: boolean;

  /** Records dropped from the beginning of what is kept. */
  dropped = 0;
  #records: TraceRecord[] = [];
  readonly #hash = createHash('sha256');
  #unhashed = '';

  constructor(options: { readonly keeps: boolean }) {
    this.keeps = options.keeps;
  }

  add(record: TraceRecord): void {
    this.#unhashed += `${record.at} ${record.node} ${record.event} ${record.peer ?? ''} ${record.detail}\n`;
    if (this.#unhashed.length >= hashedTogether) this.#hashAll();
    if (!this.keeps) return;
    this.#records.push(record);
    if (this.#records.length < 2 * keptMax) return;
    this.dropped += this.#records.length - keptMax;
    this.#records = this.#records.slice(-keptMax);
  }

  /**
   * A record for readers, such as a change of state. It stays out of the hash, which must not depend on
   * whether anybody reads.
   */
  note(record: TraceRecord, position = this.position): void {
    if (this.keeps) this.#records.splice(Math.max(0, position - this.dropped), 0, record);
  }

  /** The place of the next record, at which `note` can insert one later. */
  get position(): number {
    return this.dropped + this.#records.length;
  }

  get records(): readonly TraceRecord[] {
    return this.#records;
  }

  /** Lowercase hex SHA-256 of all records so far. */
  digest(): string {
    this.#hashAll();
    return this.#hash.copy().digest('hex');
  }

  #hashAll(): void {
    this.#hash.update(this.#unhashed);
    this.#unhashed = '';
  }
}
