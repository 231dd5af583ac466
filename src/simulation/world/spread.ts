/**
 * Measures how each payload spread: when each node stored it, over how many hops, and how many redundant
 * copies were sent.
 */

import type { VersionId } from '../../node/protocol/types.ts';

/** One payload on its way. */
export interface Spread {
  readonly seq: number;
  readonly hash: string;
  /** When the leader's change was asked for. */
  readonly askedAt: number;
  /** When the leader stored the payload. */
  publishedAt: number;
  /** By node: when the payload came into force there; NaN before. */
  readonly appliedAt: Float64Array;
  /** By node: links it came over, counted from the leader; 0 before. */
  readonly hops: Uint16Array;
  /** Payload lines received, by all nodes. */
  copies: number;
  /** The nodes that had to receive the payload: those that ran when it was published. */
  readonly expected: ReadonlySet<number>;
  /** Virtual time at which the leader had a report of the version from every member; NaN before. */
  reportedAt: number;
}

export type SpreadTimes = Readonly<ReturnType<typeof spreadTimes>>;

export class SpreadBook {
  readonly #nodes: number;
  /** By hash, because a takeover may use a number again. */
  readonly #spreads = new Map<string, Spread>();
  readonly #newestBySeq = new Map<number, Spread>();
  /** By hash: the version that each was built on. */
  readonly parents = new Map<string, string | undefined>();

  constructor(nodes: number) {
    this.#nodes = nodes;
  }

  get all(): readonly Spread[] {
    return [...this.#spreads.values()];
  }

  published(
    { seq, hash }: VersionId,
    at: { readonly asked: number; readonly stored: number },
    expected: ReadonlySet<number>,
  ): void {
    if (this.#spreads.has(hash)) return;
    const spread = {
      seq,
      hash,
      askedAt: at.asked,
      publishedAt: at.stored,
      appliedAt: new Float64Array(this.#nodes).fill(Number.NaN),
      hops: new Uint16Array(this.#nodes),
      copies: 0,
      expected,
      reportedAt: Number.NaN,
    };
    this.#spreads.set(hash, spread);
    this.#newestBySeq.set(seq, spread);
  }

  /** The leader knows by now how many other nodes reported each version. */
  reported(membersBySeq: ReadonlyMap<number, number>, at: number): void {
    for (const spread of this.#spreads.values()) {
      if (!Number.isNaN(spread.reportedAt)) continue;
      let reached = 1;
      for (const [seq, members] of membersBySeq) if (seq >= spread.seq) reached += members;
      if (reached >= spread.expected.size) spread.reportedAt = at;
    }
  }

  /** `held`: on the node's disk, which is another version while the disk is full. */
  applied(seq: number, held: VersionId | null, node: number, at: number): void {
    const spread = held?.seq === seq ? this.#spreads.get(held.hash) : this.#newestBySeq.get(seq);
    if (spread !== undefined && Number.isNaN(spread.appliedAt[node])) spread.appliedAt[node] = at;
  }

  /** A payload line reached a node. */
  received(seq: number, from: number, to: number): void {
    const spread = this.#newestBySeq.get(seq);
    if (spread === undefined) return;
    spread.copies += 1;
    if (spread.hops[to] === 0) spread.hops[to] = (spread.hops[from] ?? 0) + 1;
  }
}

export function spreadTimes(spread: Spread) {
  const { seq, appliedAt, publishedAt, hops, copies } = spread;
  const expected = spread.expected.size;
  const times = [...appliedAt]
    .filter((at, node) => spread.expected.has(node) && !Number.isNaN(at))
    .sort((left, right) => left - right);
  const after = (count: number) => {
    const at = times[count - 1];
    return at === undefined ? null : rounded(Math.max(0, at - publishedAt));
  };
  const followers = Math.max(1, expected - 1);
  return {
    seq,
    reached: times.length,
    expected,
    /**
     * Milliseconds from the leader's commit until half, 99 % and all of those expected had it; null when that
     * never came.
     */
    half_ms: after(Math.ceil(expected / 2)),
    p99_ms: after(Math.ceil(expected * 0.99)),
    all_ms: after(expected),
    /**
     * Milliseconds until the leader had a report of the version from every member; null when that never came.
     */
    reported_ms: Number.isNaN(spread.reportedAt) ? null : rounded(spread.reportedAt - publishedAt),
    hops_max: hops.reduce((most, count) => Math.max(most, count), 0),
    /** Payload lines received by each node that is not the leader, on average. */
    copies_per_node: rounded(copies / followers),
  };
}

export function rounded(value: number): number {
  return Math.round(value * 1_000) / 1_000;
}
