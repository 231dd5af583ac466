/**
 * The probes of `confirm: {link: true}`: whether new connections from this node and to it can still be made.
 * An open link proves nothing, because a stateful firewall lets it through until the next boot.
 *
 * A probe must not blame a change for what other machines do. So a connection to any member passes: the
 * leader may be a laptop that was just closed. And connections to this node are required only if one could be
 * made before the change: an inbound link alone may have come through an old NAT mapping, which no new
 * connection finds.
 *
 * Each `done` runs in a step of the actor that asked.
 */

import type { AnyActorRef } from 'xstate';
import { type Inbox, inboxOf } from '../../../../actors/inbox.ts';
import { noticesOf } from '../../../../actors/notice-board.ts';
import { sendFrom, wireOfLink } from '../../../../machines/index.ts';
import type { AddressRow, Link } from '../../../node/ports/index.ts';
import type { ProbeMessage, RelayState, Result } from '../../../node/protocol/index.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import type { AppFailure, LinkTarget, ProbeDirection } from '../rules/index.ts';

type Cancel = () => void;
type Place = Pick<LinkTarget, 'fingerprint' | 'address'>;
/**
 * The state of the reports, which knows the linked peers and the leader. Absent while its actor is replaced.
 */
type Neighbours = Pick<RelayState, 'membership' | 'links'> | undefined;
/** The result of asking peers to dial this node. `unreached`: at least one peer tried, and all failed. */
type DialBack = 'reached' | 'unreached' | 'unanswered';

const placesMax = 12;
const addressesPerMemberMax = 2;
/** The likeliest member is probed alone for this long, so that a probe usually costs one handshake. */
const headStartMs = 1_000;
export const peersAskedMax = 3;
/** A peer's probe has five seconds. */
const answerTimeoutMs = 8_000;

// g[impl change.link]
export class LinkProbes {
  readonly #ports: Pick<DeployPorts, 'transport' | 'store' | 'clock'>;
  readonly #links: ReadonlyMap<string, Link>;
  /** By id of the request. */
  readonly #asked = new Map<number, (linkId: string, reached: boolean) => void>();
  #requests = 0;
  /**
   * A peer has made a new connection to this node before a change. The inbound links that an undone change
   * cut may not be back yet.
   */
  #wasDialled = false;

  constructor(ports: Pick<DeployPorts, 'transport' | 'store' | 'clock'>, links: ReadonlyMap<string, Link>) {
    this.#ports = ports;
    this.#links = links;
  }

  /**
   * Finds the connections that work before a change, as the baseline for its probes. `inherited` is the
   * target of an earlier, unconfirmed change, and must still pass.
   */
  findTarget(
    asker: AnyActorRef,
    inherited: LinkTarget | null,
    done: (found: Result<LinkTarget, AppFailure>) => void,
  ): Cancel {
    if (inherited !== null)
      return this.probe(asker, inherited, (reason) =>
        done(reason === null ? { ok: true, value: inherited } : { ok: false, reason }),
      );
    const near = noticesOf(asker.system).reports;
    let cancel: Cancel = () => {};
    const cancelReach = this.#reach(inboxOf(asker), this.#places(near), (place) => {
      if (place === null)
        return done({ ok: false, reason: failure('outbound', 'no new connection to a member can be made') });
      const found = (needsInbound: boolean) => {
        this.#wasDialled ||= needsInbound;
        done({ ok: true, value: { ...place, needsInbound } });
      };
      if (this.#wasDialled || this.#open(near).some(({ direction }) => direction === 'inbound'))
        cancel = this.#ask(asker, (answer) => found(answer === 'reached'));
      else found(false);
    });
    return () => {
      cancelReach();
      cancel();
    };
  }

  /** Probes the target's connections during a probation. `done` gets null if the probe passes. */
  probe(asker: AnyActorRef, target: LinkTarget, done: (problem: AppFailure | null) => void): Cancel {
    let cancel: Cancel = () => {};
    const cancelReach = this.probeAny(asker, target, 'outbound', (passes) => {
      if (!passes) done(this.unanswered(target));
      else if (!target.needsInbound) done(null);
      else
        cancel = this.probeAny(asker, target, 'inbound', (isReached) =>
          done(isReached ? null : failure('inbound', 'no member could make a new connection to this node')),
        );
    });
    return () => {
      cancelReach();
      cancel();
    };
  }

  /** Whether a new connection in one direction can be made with any member. */
  probeAny(
    asker: AnyActorRef,
    target: LinkTarget,
    direction: ProbeDirection,
    done: (passes: boolean) => void,
  ): Cancel {
    if (direction === 'inbound') return this.#ask(asker, (answer) => done(answer === 'reached'));
    const others = this.#places(noticesOf(asker.system).reports).filter(
      ({ address }) => address !== target.address,
    );
    return this.#reach(inboxOf(asker), [target, ...others], (place) => done(place !== null));
  }

  /**
   * Whether to retry a change whose link probe also failed after the undo. Inbound, any answer from a peer
   * suffices: the only member that could dial this node may be gone permanently, and the retry then needs no
   * inbound connection.
   */
  canProbeAgain(
    asker: AnyActorRef,
    target: LinkTarget,
    direction: ProbeDirection,
    done: (can: boolean) => void,
  ): Cancel {
    if (direction === 'outbound') return this.probeAny(asker, target, direction, done);
    return this.#ask(asker, (answer) => done(answer !== 'unanswered'));
  }

  unanswered({ address }: Place): AppFailure {
    return failure('outbound', `no new connection to ${address} or another member could be made`);
  }

  /** A peer's answer to a request of this node. */
  answered(linkId: string, id: number, isReached: boolean): void {
    this.#asked.get(id)?.(linkId, isReached);
  }

  /** Dials back a peer that requested an inbound probe. */
  dial(place: Place, done: (isReached: boolean) => void, inbox: Inbox): void {
    this.#reach(inbox, [place], (reached) => done(reached !== null));
  }

  /**
   * Addresses of members, the likeliest to answer first: in a large grove most members are behind NAT, and
   * only a few are probed.
   */
  #places(near: Neighbours): readonly Place[] {
    const open = this.#open(near);
    const linked = (wanted: Link['direction']) => open.filter(({ direction }) => direction === wanted);
    const book = this.#ports.store
      .peers()
      .toSorted((left, right) => (right.lastSeenAt ?? '').localeCompare(left.lastSeenAt ?? ''));
    const known = (wanted: AddressRow['reach']) =>
      book.flatMap(({ fingerprint, addresses }) =>
        addresses.filter(({ reach }) => reach === wanted).map(({ address }) => ({ fingerprint, address })),
      );
    const candidates = [
      ...linked('outbound'),
      ...known('dialled'),
      ...known('marked'),
      ...linked('inbound'),
      ...known(undefined),
    ];
    const places: Place[] = [];
    for (const { fingerprint, address } of candidates) {
      if (places.length === placesMax) break;
      const taken = places.filter((place) => place.fingerprint === fingerprint);
      const isNew = !address.endsWith(':0') && taken.every((place) => place.address !== address);
      if (isNew && taken.length < addressesPerMemberMax) places.push({ fingerprint, address });
    }
    return places;
  }

  #open(near: Neighbours): readonly Link[] {
    return (near?.links ?? []).flatMap(({ linkId }) => this.#links.get(linkId) ?? []);
  }

  /**
   * Probes the first address, and the rest if that probe fails or is slow. Answers with the first address
   * reached.
   */
  #reach(inbox: Inbox, places: readonly Place[], done: (place: Place | null) => void): Cancel {
    const { transport, clock } = this.#ports;
    const timer = inbox.timer(clock, 'dials.due');
    const waiting = [...places];
    let unanswered = waiting.length;
    let isOver = false;
    const cancel = () => {
      isOver = true;
      timer.clear();
    };
    const end = (place: Place | null) => {
      cancel();
      done(place);
    };
    const start = ({ address, fingerprint }: Place) =>
      transport.probe(
        { address, fingerprint },
        inbox.callback('dial.ended', (isReached) => {
          if (isOver) return;
          unanswered -= 1;
          if (isReached) end({ address, fingerprint });
          else startOthers();
        }),
      );
    const startOthers = (): void => {
      if (unanswered === 0) end(null);
      else for (const place of waiting.splice(0)) start(place);
    };
    const first = waiting.shift();
    timer.set(first === undefined ? 0 : headStartMs, startOthers);
    if (first !== undefined) start(first);
    return cancel;
  }

  /**
   * Asks peers for a new connection to this node, first the leader and those that have dialled it. One
   * success is enough.
   */
  #ask(asker: AnyActorRef, done: (answer: DialBack) => void): Cancel {
    const near = noticesOf(asker.system).reports;
    const inbox = inboxOf(asker);
    const timer = inbox.timer(this.#ports.clock, 'dial-back.due');
    const weightOf = ({ fingerprint, direction }: Link) =>
      fingerprint === near?.membership?.leaderFingerprint ? 2 : Number(direction === 'inbound');
    const peers = this.#open(near)
      .toSorted((left, right) => weightOf(right) - weightOf(left))
      .slice(0, peersAskedMax);
    const waiting = new Set(peers.map(({ id }) => id));
    this.#requests += 1;
    const id = this.#requests;
    const cancel = () => {
      timer.clear();
      this.#asked.delete(id);
    };
    const end = (isReached: boolean) => {
      cancel();
      if (isReached) done('reached');
      else done(waiting.size < peers.length ? 'unreached' : 'unanswered');
    };
    timer.set(peers.length === 0 ? 0 : answerTimeoutMs, () => end(false));
    this.#asked.set(
      id,
      inbox.callback('dial-back.answered', (linkId, isReached) => {
        if (this.#asked.has(id) && waiting.delete(linkId) && (isReached || waiting.size === 0))
          end(isReached);
      }),
    );
    for (const link of peers)
      sendFrom<ProbeMessage>(asker, wireOfLink(asker.system, link.id), { type: 'probe', id });
    return cancel;
  }
}

function failure(direction: ProbeDirection, message: string): AppFailure {
  return { step: 'link', message, exitCode: null, direction };
}
