/**
 * The machines that asked the leader to enrol and were refused, so that an operator can invite one that
 * nobody can log in to.
 *
 * Anybody who reaches the port can flood the list by using a new key for each request. So machines that
 * showed a token of this leader are kept in a separate list, from which strangers cannot push them out. The
 * lists are only in memory, because a refused machine tries to enrol again within minutes.
 */
import { formatTimestamp } from '../../protocol/index.ts';
import type { RefusedMachine } from '../results.ts';
import { enrolmentLimits } from './limits.ts';

type Asking = Omit<RefusedMachine, 'asked_at'>;
type Entry = { readonly machine: Asking; readonly key: string | undefined; readonly atMs: number };

// g[impl enrolment.refused]
export class RefusedMachines {
  readonly #clock: { now(): number; elapsedMs(): number };
  /**
   * The refused machines that showed a token, and those that did not. Each map is keyed by fingerprint and
   * ordered by the last request, with times from `elapsedMs`.
   */
  readonly #withToken = new Map<string, Entry>();
  readonly #strangers = new Map<string, Entry>();

  constructor(clock: { now(): number; elapsedMs(): number }) {
    this.#clock = clock;
  }

  note(asking: Asking, key = this.keyOf(asking.fingerprint)): void {
    const { fingerprint } = asking;
    // A machine that is refused at the handshake (`gate-shut`) cannot show its token. If it showed one in an
    // earlier request, keep that entry, because it tells the operator more.
    const shown = asking.cause === 'gate-shut' ? this.#withToken.get(fingerprint)?.machine : undefined;
    const machine = shown ?? asking;
    const [list, most] =
      machine.token === null
        ? [this.#strangers, enrolmentLimits.refusedStrangersMax]
        : [this.#withToken, enrolmentLimits.refusedWithTokenMax];
    this.#withToken.delete(fingerprint);
    this.#strangers.delete(fingerprint);
    list.set(fingerprint, { machine, key, atMs: this.#clock.elapsedMs() });
    const [oldest] = list.keys();
    if (list.size > most && oldest !== undefined) list.delete(oldest);
  }

  keyOf(fingerprint: string): string | undefined {
    return (this.#withToken.get(fingerprint) ?? this.#strangers.get(fingerprint))?.key;
  }

  /**
   * Lists the refused machines. Those with a token come first, and within each kind the latest comes first.
   */
  list(): readonly RefusedMachine[] {
    const [nowMs, elapsedMs] = [this.#clock.now(), this.#clock.elapsedMs()];
    return [...this.#strangers.values(), ...this.#withToken.values()]
      .filter(({ atMs }) => elapsedMs - atMs < enrolmentLimits.refusedShownMs)
      .map(({ machine, atMs }) => ({ ...machine, asked_at: formatTimestamp(nowMs - (elapsedMs - atMs)) }))
      .reverse();
  }
}
