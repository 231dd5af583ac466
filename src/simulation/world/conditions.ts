/**
 * The conditions of the simulated network: latency, loss, bandwidth, and which nodes cannot reach each other.
 */
import { assert } from '../../node/protocol/index.ts';
import type { SeededRandom } from './seeded-random.ts';

export interface NetworkConditions {
  /**
   * Mean time from one node to another, milliseconds. Links differ, from half of it to half as much again.
   */
  readonly latencyMs: number;
  /** The share of a link's latency by which a single line may come later, at random. */
  readonly jitter: number;
  /** Probability that one datagram is lost. QUIC sends a lost datagram again, so loss only delays a line. */
  readonly loss: number;
  /** Probability that one datagram comes twice. The second copy costs bytes; QUIC drops it. */
  readonly duplication: number;
  /** Upload bandwidth of one node in bytes per millisecond; null for unlimited. */
  readonly bytesPerMs: number | null;
}

export const calmConditions: NetworkConditions = {
  latencyMs: 40,
  jitter: 0.1,
  loss: 0,
  duplication: 0,
  bytesPerMs: null,
};

/** Bytes of lines that fit one datagram. */
export const datagramBytes = 1_200;
/** A retransmission takes this many latencies: one round trip and the sender's loss timer. */
const resendFactor = 2.5;
/** Rounds after which even the unluckiest line has come. */
const roundsMax = 64;

export function datagramsOf(bytes: number): number {
  return Math.max(1, Math.ceil(bytes / datagramBytes));
}

/** The travel time of one line over a link with this latency, and the number of datagrams it needed. */
export function travel(
  conditions: NetworkConditions,
  line: { readonly bytes: number; readonly latencyMs: number },
  random: SeededRandom,
): { readonly delayMs: number; readonly datagrams: number } {
  const { jitter, loss, duplication } = conditions;
  const datagrams = datagramsOf(line.bytes);
  const late = jitter === 0 ? 0 : line.latencyMs * jitter * random.fraction();
  const rounds = loss === 0 ? 1 : roundsNeeded(datagrams, loss, random.fraction());
  const twice = duplication === 0 ? 0 : Math.round(datagrams * duplication);
  const delayMs = line.latencyMs + late + (rounds - 1) * resendFactor * line.latencyMs;
  // Each round sends again what the one before lost.
  const sent = loss === 0 ? datagrams : Math.round(datagrams / (1 - loss));
  return { delayMs: Math.round(delayMs * 1_000) / 1_000, datagrams: sent + twice };
}

/**
 * In which round the last of `datagrams` has come, when each is lost with probability `loss` each time. All
 * have come within r rounds with probability (1 - loss^r)^datagrams; `chance` picks a round from that
 * distribution.
 */
export function roundsNeeded(datagrams: number, loss: number, chance: number): number {
  assert(loss >= 0 && loss < 1, 'something must come through');
  let missing = 1;
  for (let round = 1; round < roundsMax; round += 1) {
    missing *= loss;
    if (power(1 - missing, datagrams) > chance) return round;
  }
  return roundsMax;
}

/** By repeated squaring, since the platform's own powers may differ in the last digit between releases. */
function power(base: number, exponent: number): number {
  let result = 1;
  let factor = base;
  for (let rest = exponent; rest > 0; rest = Math.floor(rest / 2)) {
    if (rest % 2 === 1) result *= factor;
    factor *= factor;
  }
  return result;
}

/** Whether what one node sends can reach another, by their numbers. */
export type Cut = (from: number, to: number) => boolean;

/** Nobody in one part reaches anybody in another. */
export function partition(partOf: (node: number) => number): Cut {
  return (from, to) => partOf(from) !== partOf(to);
}

/** Drops lines from `from` to `to`, and lets the opposite direction pass. */
export function oneWay(from: ReadonlySet<number>, to: ReadonlySet<number>): Cut {
  return (sender, receiver) => from.has(sender) && to.has(receiver);
}
