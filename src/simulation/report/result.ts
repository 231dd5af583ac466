/**
 * The result of one run: the JSON that `grove-sim --json` prints. Times are virtual milliseconds unless stated
 * otherwise.
 */

import type { Played } from '../plan/play.ts';
import type { RefusedStep } from '../world/refusals.ts';
import { rounded, type SpreadTimes, spreadTimes } from '../world/spread.ts';
import type { Violation } from '../world/world.ts';

export interface RunResult {
  readonly nodes: number;
  readonly seed: number;
  readonly scenario: string | null;
  /** Mean time from one node to another. */
  readonly latency_ms: number;
  /** One entry for each publish of the plan that the leader stored, without the warm-up publishes. */
  readonly publishes: readonly SpreadTimes[];
  readonly settling: readonly SpreadTimes[];
  /** Whether every publish reached every node that had to receive it. */
  readonly reached_all: boolean;
  readonly summary: Summary;
  readonly violations: readonly Violation[];
  readonly refused?: readonly RefusedStep[];
  /** Events of all nodes, counted by type. */
  readonly events: { readonly [type: string]: number };
  readonly links_per_node: number;
  readonly steps: number;
  readonly virtual_ms: number;
  readonly signatures_verified: number;
  /** Lowercase hex SHA-256 over everything that happened. */
  readonly trace_hash: string;
  readonly wall_ms: number;
  readonly rss_mb: number;
}

export interface Summary {
  /** Time until the last node had it: the median over publishes, and the worst. Null when none got everywhere. */
  readonly all_ms_median: number | null;
  readonly all_ms_max: number | null;
  /** The same in units of the links' mean latency, and what the design allows: log2(nodes) + 2. */
  readonly all_latencies_median: number | null;
  readonly all_latencies_max: number | null;
  readonly latencies_allowed: number;
  /** Time until the leader had a report of this version from every member. Null when it never did. */
  readonly reported_ms_median: number | null;
  readonly reported_ms_max: number | null;
  readonly hops_max: number;
  /** `version` lines that a node received for each publish, and how many of them repeated a payload it had. */
  readonly copies_per_node: number;
  readonly duplicates_per_node: number;
  /** Sent by a node for each publish, during the plan. */
  readonly messages_per_node: number;
  readonly bytes_per_node: number;
  /** Of these, in lines that carry no payload: what the gossip itself costs. */
  readonly other_bytes_per_node: number;
  /** Lines that carry reports of members, and their bytes. */
  readonly report_messages_per_node: number;
  readonly report_bytes_per_node: number;
  /** Length of a line that carries a payload, which grows with the list of members. Null when none was sent. */
  readonly payload_bytes: number | null;
  readonly datagrams_per_node: number;
}

export function resultOf(
  played: Played,
  run: { readonly scenario: string | null; readonly wallMs: number; readonly rssBytes: number },
): RunResult {
  const { world, violations, hash, settledAt } = played;
  const settling = world.spreads.all.filter(({ publishedAt }) => publishedAt < settledAt).map(spreadTimes);
  const publishes = world.spreads.all.filter(({ publishedAt }) => publishedAt >= settledAt).map(spreadTimes);
  return {
    nodes: world.nodes.length,
    seed: world.seed,
    scenario: run.scenario,
    latency_ms: world.network.conditions.latencyMs,
    publishes,
    settling,
    reached_all: publishes.every(({ all_ms }) => all_ms !== null),
    summary: summarise(played, publishes),
    violations,
    refused: world.refusals.all,
    events: Object.fromEntries([...world.events].sort(([left], [right]) => (left < right ? -1 : 1))),
    links_per_node: rounded((2 * world.network.linkCount) / world.nodes.length),
    steps: world.time.steps,
    virtual_ms: rounded(world.time.now),
    signatures_verified: world.verdicts.verified,
    trace_hash: hash,
    wall_ms: Math.round(run.wallMs),
    rss_mb: Math.round(run.rssBytes / 2 ** 20),
  };
}

function summarise({ world, traffic }: Played, publishes: readonly SpreadTimes[]): Summary {
  const nodes = world.nodes.length;
  const { latencyMs } = world.network.conditions;
  const times = publishes.flatMap(({ all_ms }) => all_ms ?? []).sort((a, b) => a - b);
  const reported = publishes.flatMap(({ reported_ms }) => reported_ms ?? []).sort((a, b) => a - b);
  const median = times[Math.floor(times.length / 2)] ?? null;
  const most = times.at(-1) ?? null;
  const copies = mean(publishes.map(({ copies_per_node }) => copies_per_node));
  const each = nodes * Math.max(1, publishes.length);
  return {
    all_ms_median: median,
    all_ms_max: most,
    all_latencies_median: median === null ? null : rounded(median / latencyMs),
    all_latencies_max: most === null ? null : rounded(most / latencyMs),
    latencies_allowed: rounded(Math.log2(nodes) + 2),
    reported_ms_median: reported[Math.floor(reported.length / 2)] ?? null,
    reported_ms_max: reported.at(-1) ?? null,
    hops_max: Math.max(0, ...publishes.map(({ hops_max }) => hops_max)),
    copies_per_node: rounded(copies),
    duplicates_per_node: rounded(Math.max(0, copies - 1)),
    messages_per_node: rounded(traffic.lines / each),
    bytes_per_node: rounded(traffic.bytes / each),
    other_bytes_per_node: rounded((traffic.bytes - traffic.versionBytes) / each),
    report_messages_per_node: rounded(traffic.reportLines / each),
    report_bytes_per_node: rounded(traffic.reportBytes / each),
    payload_bytes: traffic.versions === 0 ? null : rounded(traffic.versionBytes / traffic.versions),
    datagrams_per_node: rounded(traffic.datagrams / each),
  };
}

function mean(values: readonly number[]): number {
  return values.length === 0 ? 0 : values.reduce((sum, value) => sum + value, 0) / values.length;
}
