/**
 * Concurrent clients that set and unset params, and write pairs of params, secrets and groups, also as a
 * compare-and-set.
 */
import type { RequestOf } from '../../src/daemon/index.ts';
import type { Purpose, Signed } from './history.ts';
import type { Grove, RealNode } from './nodes.ts';
import type { Chance } from './time.ts';

/** Every mark stays in the version, which has room for 1,000 params. The rest is for spares. */
const marksMax = 800;
const openRequestsMax = 5;

type Apply = RequestOf<'/grove/params/apply'>;
type Assignments = NonNullable<Apply['set']>;

export class Clients {
  readonly #grove: Grove;
  readonly #chance: Chance;
  /** Versions that a client has read, and will write on when a leader has their number with other content. */
  readonly #reviews = new Set<Signed>();
  /** The spares that a client has asked to unset. */
  readonly #unset = new Set<string>();
  #marks = 0;

  constructor(grove: Grove, chance: Chance) {
    this.#grove = grove;
    this.#chance = chance;
  }

  /** Sends the next requests, nearly always to a node that believes that it leads. */
  async step(): Promise<void> {
    const leaders = this.#grove.leaders();
    const node = this.#chance.of(this.#chance.below(20) === 0 ? this.#grove.nodes : leaders);
    if (node === undefined || node.openRequests >= openRequestsMax || this.#marks >= marksMax) return;
    await Promise.all([this.#request(node), ...leaders.map((leader) => this.#endReview(leader))]);
  }

  /** Writes all values that are watched, and resolves with whether the answer was `ok`. */
  writeAll(node: RealNode, purpose: Purpose = {}): Promise<boolean> {
    return this.#write(node, (mark) => [...pair(mark), ...hostAndSecret(mark)], {}, purpose);
  }

  writePair(node: RealNode, purpose: Purpose = {}): Promise<boolean> {
    return this.#write(node, pair, {}, purpose);
  }

  /** Sets spares: params that are named after their write, and that one later write unsets. */
  writeSpares(node: RealNode, count = 2): Promise<boolean> {
    const spare = (mark: string, index: number) => ({
      name: `${mark.replace('mark', 'spare')}-${index}`,
      value: 'x',
    });
    return this.#write(node, (mark) => Array.from({ length: count }, (_, index) => spare(mark, index)));
  }

  async #unsetSpare(node: RealNode): Promise<void> {
    const names = node.signed?.payload.params.map(({ name }) => name) ?? [];
    const name = this.#chance.of(names.filter((own) => own.startsWith('spare-') && !this.#unset.has(own)));
    if (name === undefined) return;
    this.#unset.add(name);
    await this.#write(node, () => [], { unset: [name] }, { removes: name });
  }

  #request(node: RealNode): unknown {
    const { nodes } = this.#grove;
    return this.#chance.of<() => unknown>([
      (mark = this.#nextMark()) => node.ask('/grove/params/set', { name: mark, value: 'x' }, { mark }),
      // The last node is never revoked, so its groups stay.
      (mark = this.#nextMark()) =>
        node.ask('/grove/groups/add', { group: mark, members: [nodes[4].fingerprint] }, { mark }),
      () => this.writePair(node),
      () => this.writePair(node),
      () => this.#write(node, hostAndSecret),
      () => this.writeSpares(node),
      () => this.#unsetSpare(node),
      () => this.#unsetSpare(node),
      () => this.#compareAndSet(node, node.signed),
      () => this.#compareAndSet(node, this.#chance.of(nodes).signed),
      () => node.signed !== null && this.#reviews.add(node.signed),
    ])();
  }

  async #endReview(leader: RealNode): Promise<void> {
    const { signed } = leader;
    const review = [...this.#reviews].find(
      ({ payload, signature }) => payload.seq === signed?.payload.seq && signature !== signed.signature,
    );
    if (review === undefined) return;
    this.#reviews.delete(review);
    await this.#compareAndSet(leader, review);
  }

  async #compareAndSet(node: RealNode, read: Signed | null): Promise<void> {
    if (read === null) return;
    await this.#write(node, () => [], { expect_seq: read.payload.seq }, { expects: read.signature });
  }

  async #write(
    node: RealNode,
    values: (mark: string) => Assignments,
    options: Apply = {},
    purpose: Purpose = {},
  ): Promise<boolean> {
    const mark = this.#nextMark();
    const set = [{ name: mark, value: 'x' }, ...values(mark)];
    return (await node.ask('/grove/params/apply', { set, ...options }, { mark, ...purpose })) !== null;
  }

  #nextMark(): string {
    this.#marks += 1;
    return `mark-${this.#marks}`;
  }
}

function pair(value: string): Assignments {
  return [
    { name: 'left', value },
    { name: 'right', value },
  ];
}

function hostAndSecret(value: string): Assignments {
  return [
    { name: 'host', value },
    { name: 'token', value, kind: 'password', for_all: true },
  ];
}
