/** Hands the `enrolment` messages of the wires to the enrolment desk, which lives outside the actor system. */
import { fromCallback } from 'xstate';
import type { EnrolmentHeard } from '../../machines/peer/peer-events.ts';
import type { EnrolmentLines, EnrolmentListener, EnrolmentPeer } from '../../src/ports/enrolment-lines.ts';
import type { Link } from '../../src/ports/index.ts';
import type { EnrolmentMessage } from '../../src/protocol/index.ts';

/** Stands for the desk among the actors, so that its messages have a sender and a receiver like all others. */
export function enrolmentsActor({ enrolments }: { readonly enrolments: WiredEnrolmentLines }) {
  return fromCallback<EnrolmentHeard, Record<never, never>>(({ receive }) =>
    receive(({ linkId, message }) => enrolments.heard(linkId, message)),
  );
}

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

  greeted(link: Link, send: EnrolmentPeer['send']): void {
    const peer: EnrolmentPeer = { fingerprint: link.fingerprint, send };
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
