/**
 * Makes the leader dial a member that `grove invite --at` named, often enough to meet it while its
 * `grove join` runs.
 */
import { nanoid } from 'nanoid';
import { type GroveSystem, noticesOf, relayStateOf } from '../../../actors/index.ts';
import type { Clock } from '../../node/ports/index.ts';
import { isListed, type RequestActor } from '../../node/protocol/index.ts';

const everyMs = 10_000;
const dialsMax = 3_600_000 / everyMs;

interface Target {
  readonly fingerprint: string;
  readonly address: string;
}

// g[impl membership.invite-at]
export class InvitedDials {
  readonly #system: GroveSystem;
  readonly #clock: Clock;
  /** By member. */
  readonly #timers = new Map<string, unknown>();

  constructor(system: GroveSystem, clock: Clock) {
    this.#system = system;
    this.#clock = clock;
  }

  /**
   * Follows the first dial, which the operator's request has started. Replaces an earlier address of the
   * member.
   */
  repeat(target: Target, actor: RequestActor, dialsLeft = dialsMax): void {
    const { fingerprint } = target;
    const system = this.#system;
    if (this.#timers.has(fingerprint)) this.#clock.clearTimeout(this.#timers.get(fingerprint));
    const dial = () => {
      this.#timers.delete(fingerprint);
      if (!isListed(system.membership?.members ?? [], fingerprint)) return;
      const links = Object.values(noticesOf(system.supervisor.system).links.links);
      const isLinked = links.some((link) => link.fingerprint === fingerprint);
      // Only a report shows that the member has joined: a join may still fail after the link is up.
      if (isLinked && relayStateOf(system.supervisor.system)?.known.get(fingerprint) !== undefined) return;
      // A refusal means that the node is leaving.
      if (!isLinked)
        system.ask({ type: 'addresses.learn', requestId: nanoid(), actor, targets: [target] }, () => {});
      if (dialsLeft > 1) this.repeat(target, actor, dialsLeft - 1);
    };
    this.#timers.set(fingerprint, this.#clock.setTimeout(dial, everyMs));
  }

  close(): void {
    for (const timer of this.#timers.values()) this.#clock.clearTimeout(timer);
    this.#timers.clear();
  }
}
