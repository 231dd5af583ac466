/**
 * Hands the `enrolment` messages that arrive from peers to the enrolment service, which lives outside the
 * actor system.
 */
import { enrolmentsName, sendFrom, wireOfLink } from '../../machines/index.ts';
import type { EnrolmentHeard, LinkEnded, LinkReady } from '../../machines/peer/peer-events.ts';
import type {
  EnrolmentLines,
  EnrolmentListener,
  EnrolmentPeer,
} from '../../src/node/ports/enrolment-lines.ts';
import type { Link } from '../../src/node/ports/index.ts';
import type { EnrolmentMessage } from '../../src/node/protocol/index.ts';
import { callbackActor } from '../inbox.ts';

type EnrolmentNeeds = { readonly enrolments: WiredEnrolmentLines; readonly links: ReadonlyMap<string, Link> };

/** The enrolment service is not an actor. This actor sends and receives messages on the service's behalf. */
export function enrolmentsActor({ enrolments, links }: EnrolmentNeeds) {
  return callbackActor<EnrolmentHeard | LinkReady | LinkEnded, Record<never, never>>(
    ({ receive, self, system }) =>
      receive((event) => {
        const { linkId } = event;
        if (event.type === 'enrolment.heard') return enrolments.heard(linkId, event.message);
        if (event.type === 'link.ended') return enrolments.gone(linkId);
        const link = links.get(linkId);
        // The enrolment service keeps using the callback below even after this actor has failed and been
        // replaced. So the callback looks up the current actor for each message.
        if (link !== undefined)
          enrolments.greeted(link, (message) =>
            sendFrom(system.get(enrolmentsName) ?? self, wireOfLink(system, linkId), message),
          );
      }),
  );
}

export class WiredEnrolmentLines implements EnrolmentLines {
  readonly grove: EnrolmentLines['grove'];
  /** The peers that have sent their hello, by link id. */
  readonly #peers = new Map<string, EnrolmentPeer>();
  readonly #listeners = new Set<EnrolmentListener>();

  constructor(grove: EnrolmentLines['grove']) {
    this.grove = grove;
  }

  peers(): readonly EnrolmentPeer[] {
    return [...this.#peers.values()];
  }

  listen(listener: EnrolmentListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  greeted(link: Link, send: EnrolmentPeer['send']): void {
    if (this.#peers.has(link.id)) return;
    const peer: EnrolmentPeer = { fingerprint: link.fingerprint, send };
    this.#peers.set(link.id, peer);
    for (const listener of this.#listeners) listener.greeted(peer);
  }

  /** Passes a peer's message to the listeners. A message that arrives before the peer's hello is ignored. */
  heard(linkId: string, message: EnrolmentMessage): void {
    const peer = this.#peers.get(linkId);
    if (peer !== undefined) for (const listener of this.#listeners) listener.heard(peer, message);
  }

  gone(linkId: string): void {
    const peer = this.#peers.get(linkId);
    this.#peers.delete(linkId);
    if (peer !== undefined) for (const listener of this.#listeners) listener.gone(peer);
  }
}
