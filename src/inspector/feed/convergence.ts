/**
 * Which version each linked member reached when, where this node knows it: bounded, newest last.
 *
 * A peer tells the leader of a new version at once. It tells a member that has the version only seconds
 * later, and a new link's first hello does not say since when the peer has had it. Those times would measure
 * the announcement, so they are left out.
 */
import type { InspectionEvent } from 'xstate';
import type { Clock } from '../../node/ports/index.ts';
import { convergencePublishesMax, type ReachedMark, type VersionSpread } from '../contract.ts';
import { type InspectedActor, machineOf, type ShownSnapshot } from './actors.ts';

interface Seen {
  readonly seq: number;
  at: number | null;
  readonly reached: Map<string, number>;
}

interface Holding {
  readonly version?: { readonly seq?: number };
}

/** What the tree's context says of one link. */
interface PeerHolding {
  readonly linkId: string;
  readonly fingerprint: string;
  readonly theirs: { readonly seq: number };
}
type Links = readonly PeerHolding[];

export class Convergence {
  readonly #onMark: (mark: ReachedMark) => void;
  readonly #clock: Clock;
  readonly #ownFingerprint: string;
  /** By link: the highest version that its peer said it holds. */
  readonly #held = new Map<string, number>();
  #ownSeq: number;
  /** The links in the last snapshot of the tree. */
  #links: Links = [];
  #publishes: readonly Seen[] = [];

  /**
   * `ownSeq` is the stored version, which is not recorded as a new one. `onMark` is called after every
   * addition.
   */
  constructor(ownFingerprint: string, ownSeq: number, clock: Clock, onMark: (mark: ReachedMark) => void) {
    this.#ownFingerprint = ownFingerprint;
    this.#ownSeq = ownSeq;
    this.#clock = clock;
    this.#onMark = onMark;
  }

  publishes(): readonly VersionSpread[] {
    return this.#publishes.map(({ seq, at, reached }) => ({
      seq,
      at,
      reached: [...reached].map(([fingerprint, when]) => ({ fingerprint, at: when })),
    }));
  }

  /** Runs inside every step of every actor: a few comparisons for most. */
  witness(actor: InspectedActor, inspected: InspectionEvent): void {
    if (inspected.type !== '@xstate.snapshot') return;
    const machine = machineOf(actor);
    if (machine !== 'tree' && machine !== 'supervisor') return;
    const { context = {} } = inspected.snapshot as ShownSnapshot;
    if (machine === 'supervisor') {
      this.#own((context.membership as Holding | null | undefined)?.version?.seq ?? 0);
      return;
    }
    const links = context.links as Links;
    if (links === this.#links) return;
    this.#links = links;
    const leads = (context.claim as { readonly role: string } | null)?.role === 'leader';
    for (const link of links) this.#theirs(link, leads);
  }

  #own(seq: number): void {
    if (seq === this.#ownSeq) return;
    if (seq < this.#ownSeq) {
      // Another grove, or none: the versions start anew.
      this.#publishes = [];
      this.#held.clear();
    }
    this.#ownSeq = seq;
    if (seq > 0) this.#note(this.#ownFingerprint, seq, seq > this.#newest(), () => true);
  }

  #theirs({ linkId, fingerprint, theirs: { seq } }: PeerHolding, leads: boolean): void {
    const before = this.#held.get(linkId) ?? 0;
    if (seq <= before) return;
    if (this.#held.size >= heldMax) this.#held.clear();
    this.#held.set(linkId, seq);
    // Without a grove this node has no version, so an old one would look new, and its delay would last until
    // the next join.
    if (this.#ownSeq === 0) return;
    const isTimely = (publish: Seen) => publish.at === null || (leads && before > 0 && before < publish.seq);
    // The version in a new link's first hello counts as news only if it is newer than ours.
    this.#note(fingerprint, seq, seq > Math.max(this.#newest(), this.#ownSeq), isTimely);
  }

  #newest(): number {
    return this.#publishes.at(-1)?.seq ?? 0;
  }

  /** A member that reached a version also has all earlier ones. */
  #note(fingerprint: string, seq: number, isNew: boolean, isTimely: (publish: Seen) => boolean): void {
    const at = this.#clock.now();
    if (isNew) {
      const seen: Seen = { seq, at: null, reached: new Map() };
      this.#publishes = [...this.#publishes, seen].slice(-convergencePublishesMax);
    }
    for (const publish of this.#publishes) {
      if (publish.seq <= seq && isTimely(publish) && this.#mark(publish, fingerprint, at)) {
        this.#onMark({ seq: publish.seq, fingerprint, at });
      }
    }
  }

  #mark(publish: Seen, fingerprint: string, at: number): boolean {
    if (fingerprint !== this.#ownFingerprint) {
      if (publish.reached.has(fingerprint)) return false;
      publish.reached.set(fingerprint, at);
      return true;
    }
    if (publish.at !== null) return false;
    publish.at = at;
    return true;
  }
}

/** Number of links to remember: one to each member of a full grove, and some that have closed. */
const heldMax = 4_096;
