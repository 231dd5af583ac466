/** Hands the `enrolment` messages of the wires to the enrolment desk, which lives outside the actor system. */
import type { EnrolmentLines, EnrolmentListener, EnrolmentPeer } from '../../src/ports/enrolment-lines.ts';
import type { Link } from '../../src/ports/index.ts';
import { type EnrolmentMessage, utf8Bytes } from '../../src/protocol/index.ts';

export class WiredEnrolmentLines implements EnrolmentLines {
  readonly grove: EnrolmentLines['grove'];
  /** By link. */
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

  greeted(link: Link): void {
    const peer: EnrolmentPeer = {
      fingerprint: link.fingerprint,
      send: (message) => {
        if (this.#peers.has(link.id)) link.send(utf8Bytes(JSON.stringify(message)));
      },
    };
    this.#peers.set(link.id, peer);
    for (const listener of this.#listeners) listener.greeted(peer);
  }

  /** Ignores a message that precedes the greeting. */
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
