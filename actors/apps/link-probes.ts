/**
 * The probes of `confirm: {link: true}`: whether new connections from this node and to it can still be made. An open
 * link proves nothing, because a stateful firewall lets it through until the next boot.
 */
import type { AnyActorRef } from 'xstate';
import { sendFrom, wireOfLink } from '../../machines/index.ts';
import type { AppFailure, LinkTarget, ProbeDirection } from '../../src/apps/rules/index.ts';
import type { Link } from '../../src/ports/index.ts';
import type { ProbeMessage, RelayState } from '../../src/protocol/index.ts';
import type { Verdict } from '../../src/protocol/types.ts';
import { relayStateOf } from '../gossip/gossip-states.ts';
import type { GrovePorts } from '../grove-ports.ts';
import type { LinkTable } from '../links/link-table.ts';

type Cancel = () => void;
type Place = Pick<LinkTarget, 'fingerprint' | 'address'>;
/** The state of the reports, which knows the linked peers and their distance to the leader. Absent while its actor is replaced. */
type Neighbours = Pick<RelayState, 'fingerprint' | 'standing' | 'rank' | 'links'> | undefined;

const placesMax = 6;
export const peersAskedMax = 3;
/** A peer's probe has five seconds. A peer of an older version never answers. */
const answerTimeoutMs = 8_000;

// g[impl change.link]
export class LinkProbes {
  readonly #ports: Pick<GrovePorts, 'transport' | 'store' | 'clock'>;
  readonly #links: LinkTable;
  /** By id of the request. */
  readonly #asked = new Map<number, (linkId: string, reached: boolean) => void>();
  #requests = 0;

  constructor(ports: Pick<GrovePorts, 'transport' | 'store' | 'clock'>, links: LinkTable) {
    this.#ports = ports;
    this.#links = links;
  }

  /** Before a change: the member that its probes will go to. The leader is preferred, since the change may cut others off too. */
  findTarget(
    asker: AnyActorRef,
    inherited: LinkTarget | null,
    done: (found: Verdict<LinkTarget, AppFailure>) => void,
  ): Cancel {
    const near = relayStateOf(asker.system);
    let cancel: Cancel = () => {};
    const cancelReach = this.#reach(inherited === null ? this.#places(near) : [inherited], true, (place) => {
      if (place === null) {
        const whom =
          near?.standing?.leaderFingerprint === near?.fingerprint ? 'a member' : 'a member nearer the leader';
        const reason =
          inherited === null
            ? failure('outbound', `no new connection to ${whom} can be made`)
            : this.unanswered(inherited);
        return done({ ok: false, reason });
      }
      const needsInbound =
        inherited?.needsInbound ?? this.#open(near).some(({ direction }) => direction === 'inbound');
      const value = { fingerprint: place.fingerprint, address: place.address, needsInbound };
      if (!needsInbound) return done({ ok: true, value });
      cancel = this.#ask(asker, (isReached) => {
        const why =
          '`link` cannot be used: members link to this node, and none can make a new connection to it';
        done(isReached ? { ok: true, value } : { ok: false, reason: failure('inbound', why) });
      });
    });
    return () => {
      cancelReach();
      cancel();
    };
  }

  /** During a probation. Null: it passes. */
  probe(asker: AnyActorRef, target: LinkTarget, done: (problem: AppFailure | null) => void): Cancel {
    let cancel: Cancel = () => {};
    const cancelReach = this.#reach([target], false, (place) => {
      if (place === null) done(this.unanswered(target));
      else if (!target.needsInbound) done(null);
      else
        cancel = this.#ask(asker, (isReached) =>
          done(isReached ? null : failure('inbound', 'no member could make a new connection to this node')),
        );
    });
    return () => {
      cancelReach();
      cancel();
    };
  }

  /** After an undo any member will do: the target may still be cut off by the same change. */
  probeAny(
    asker: AnyActorRef,
    target: LinkTarget,
    direction: ProbeDirection,
    done: (passes: boolean) => void,
  ): Cancel {
    if (direction === 'inbound') return this.#ask(asker, done);
    const others = this.#places(relayStateOf(asker.system)).filter(
      ({ address }) => address !== target.address,
    );
    return this.#reach([target, ...others], false, (place) => done(place !== null));
  }

  unanswered({ address }: Place): AppFailure {
    return failure('outbound', `no new connection to ${address} could be made`);
  }

  /** A peer's answer to a request of this node. */
  answered(linkId: string, id: number, isReached: boolean): void {
    this.#asked.get(id)?.(linkId, isReached);
  }

  /** One new connection, for a peer that asked for it. */
  dial(place: Place, done: (isReached: boolean) => void): void {
    this.#reach([place], false, (reached) => done(reached !== null));
  }

  /** The leader and the linked members nearer to it, best first. On the leader: its linked members. */
  #places(near: Neighbours): readonly Place[] {
    if (near?.standing == null) return [];
    const { standing, rank, links, fingerprint: own } = near;
    const leader = standing.leaderFingerprint;
    const nearer = links
      .filter((link) => leader === own || rank === null || (link.leaderCount > 0 && link.rank < rank))
      .toSorted((left, right) => left.rank - right.rank)
      .map(({ fingerprint }) => fingerprint);
    const open = this.#open(near);
    const book = this.#ports.store.peers();
    const places = [...new Set(leader === own ? nearer : [leader, ...nearer])].flatMap((fingerprint) => {
      const linked = open.filter((link) => link.fingerprint === fingerprint).map(({ address }) => address);
      const known = book
        .find((peer) => peer.fingerprint === fingerprint)
        ?.addresses.map(({ address }) => address);
      const addresses = [...new Set([...linked, ...(known ?? [])])].filter(
        (address) => !address.endsWith(':0'),
      );
      return addresses.slice(0, 2).map((address) => ({ fingerprint, address }));
    });
    return places.slice(0, placesMax);
  }

  #open(near: Neighbours): readonly Link[] {
    return (near?.links ?? []).flatMap(({ linkId }) => this.#links.get(linkId) ?? []);
  }

  /** Probes all places at once. Answers with the first of the list that was reached, or without `isOrdered` the quickest. */
  #reach(places: readonly Place[], isOrdered: boolean, done: (place: Place | null) => void): Cancel {
    const { transport, clock } = this.#ports;
    const reached: (boolean | undefined)[] = places.map(() => undefined);
    let isOver = false;
    const decide = () => {
      const first = reached.findIndex((is) => (isOrdered ? is !== false : is === true));
      const isOpen = first === -1 ? reached.includes(undefined) : reached[first] === undefined;
      if (isOver || isOpen) return;
      isOver = true;
      done(places[first] ?? null);
    };
    if (transport.probe === undefined) reached.fill(false);
    const timer = reached.includes(undefined) ? null : clock.setTimeout(decide, 0);
    for (const [index, { address, fingerprint }] of places.entries()) {
      transport.probe?.({ address, fingerprint }, (is) => {
        reached[index] = is;
        decide();
      });
    }
    return () => {
      isOver = true;
      clock.clearTimeout(timer);
    };
  }

  /** Asks peers for a new connection to this node, first the leader and those that have dialled it. One success is enough. */
  #ask(asker: AnyActorRef, done: (isReached: boolean) => void): Cancel {
    const near = relayStateOf(asker.system);
    const { clock } = this.#ports;
    const weightOf = ({ fingerprint, direction }: Link) =>
      fingerprint === near?.standing?.leaderFingerprint ? 2 : Number(direction === 'inbound');
    const peers = this.#open(near)
      .toSorted((left, right) => weightOf(right) - weightOf(left))
      .slice(0, peersAskedMax);
    const waiting = new Set(peers.map(({ id }) => id));
    this.#requests += 1;
    const id = this.#requests;
    const cancel = () => {
      clock.clearTimeout(timer);
      this.#asked.delete(id);
    };
    const end = (isReached: boolean) => {
      cancel();
      done(isReached);
    };
    const timer = clock.setTimeout(() => end(false), peers.length === 0 ? 0 : answerTimeoutMs);
    this.#asked.set(id, (linkId, isReached) => {
      if (waiting.delete(linkId) && (isReached || waiting.size === 0)) end(isReached);
    });
    for (const link of peers)
      sendFrom<ProbeMessage>(asker, wireOfLink(asker.system, link.id), { type: 'probe', id });
    return cancel;
  }
}

function failure(direction: ProbeDirection, message: string): AppFailure {
  return { step: 'link', message, exitCode: null, direction };
}
