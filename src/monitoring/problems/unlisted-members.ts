/**
 * Notices that a restored leader refuses nodes which its backup does not list: they may be members that
 * joined later.
 */
import type { Problem } from '../../node/operator/index.ts';
import type { Clock, GroveStore, LinkTransport } from '../../node/ports/index.ts';
import {
  closeCodes,
  isListed,
  parseTimestamp,
  problemOf,
  shortFingerprint,
} from '../../node/protocol/index.ts';
import type { ControlSources } from './control-sources.ts';

/** Members dial their leader within minutes; later strangers are just strangers. */
const afterRestoreMs = 30 * 24 * 60 * 60_000;
/** Longer than the longest pause between the dials of a member. */
const shownMs = 60 * 60_000;
const strangersMax = 8;
const auditLinesRead = 1_000;

export class UnlistedMembers {
  readonly #clock: Clock;
  /** Null on a node that was not restored. */
  readonly #restoredMs: number | null;
  /** Refused peers by fingerprint, in the order of their last dial. */
  readonly #strangers = new Map<string, { readonly address: string; readonly atMs: number }>();

  constructor(store: GroveStore, clock: Clock) {
    this.#clock = clock;
    const restore = store.audit(auditLinesRead).find(({ method }) => method === 'restore');
    this.#restoredMs = restore === undefined ? null : parseTimestamp(restore.at);
  }

  /** The same transport, whose trust gate is watched. */
  watching<Transport extends LinkTransport>(transport: Transport): Transport {
    const setTrust: LinkTransport['setTrust'] = (judge) =>
      transport.setTrust((fingerprint, address) => {
        const verdict = judge(fingerprint, address);
        if (verdict?.code === closeCodes.unauthorised && address !== undefined)
          this.#note(fingerprint, address);
        return verdict;
      });
    return { ...transport, setTrust };
  }

  // g[impl restore.unlisted]
  problems(parts: Pick<ControlSources, 'system' | 'ownFingerprint'>): readonly Problem[] {
    const { membership } = parts.system;
    if (membership?.role !== 'leader') return [];
    const unlisted = [...this.#strangers].filter(
      ([fingerprint, { atMs }]) =>
        this.#clock.monotonicMs() - atMs < shownMs && !isListed(membership.members, fingerprint),
    );
    const last = unlisted.at(-1);
    if (last === undefined) return [];
    const [fingerprint, { address }] = last;
    const names = unlisted.map(([stranger]) => shortFingerprint(stranger)).join(', ');
    return [problemOf('unlisted-members', names, { address, fingerprint, leader: parts.ownFingerprint })];
  }

  #note(fingerprint: string, address: string): void {
    if (this.#restoredMs === null || this.#clock.now() - this.#restoredMs > afterRestoreMs) return;
    // The first dial is over QUIC, from the port on which the peer listens. A later one over TCP comes from
    // any port.
    const known = this.#strangers.get(fingerprint)?.address;
    const hostOf = (text: string) => text.slice(0, text.lastIndexOf(':'));
    const isSameHost = known !== undefined && hostOf(known) === hostOf(address);
    this.#strangers.delete(fingerprint);
    this.#strangers.set(fingerprint, {
      address: isSameHost ? known : address,
      atMs: this.#clock.monotonicMs(),
    });
    const [oldest] = this.#strangers.keys();
    if (this.#strangers.size > strangersMax && oldest !== undefined) this.#strangers.delete(oldest);
  }
}
