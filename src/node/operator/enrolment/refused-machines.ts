/**
 * Lists the machines that asked the leader to enrol and were refused. An operator can invite a machine from
 * this list without having to log in to it.
 *
 * Anybody who reaches the port can flood the list by using a new key for each request. So machines that
 * presented a token of this leader are kept in a separate list, from which strangers cannot push them out.
 * The lists are only in memory, because a refused machine tries to enrol again within minutes.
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
   * `#withToken` has the refused machines that presented a token, and `#strangers` has all others. Each map
   * is keyed by fingerprint and ordered by the last request, with times from `elapsedMs`.
   */
  readonly #withToken = new Map<string, Entry>();
  readonly #strangers = new Map<string, Entry>();

  constructor(clock: { now(): number; elapsedMs(): number }) {
    this.#clock = clock;
  }

  note(asking: Asking, key = this.keyOf(asking.fingerprint)): void {
    const { fingerprint } = asking;
    // A machine that is refused at the handshake (`gate-shut`) has no chance to present its token. If it
    // presented a token in an earlier request, keep the earlier entry, because that tells the operator more.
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
   * Lists the refused machines: first those that presented a token, then the others. Each part is sorted
   * newest first.
   */
  list(): readonly RefusedMachine[] {
    const [nowMs, elapsedMs] = [this.#clock.now(), this.#clock.elapsedMs()];
    return [...this.#strangers.values(), ...this.#withToken.values()]
      .filter(({ atMs }) => elapsedMs - atMs < enrolmentLimits.refusedShownMs)
      .map(({ machine, atMs }) => ({ ...machine, asked_at: formatTimestamp(nowMs - (elapsedMs - atMs)) }))
      .reverse();
  }
}
