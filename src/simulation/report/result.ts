/**
 * The result of one run: the JSON that `grove-sim --json` prints. Times are virtual milliseconds unless
 * stated otherwise.
 */

import type { Played } from '../plan/play.ts';
import { rounded, type SpreadTimes, spreadTimes } from '../world/spread.ts';

export type ScenarioResult = Readonly<ReturnType<typeof resultOf>>;

export function resultOf(
  played: Played,
  run: { readonly scenario: string | null; readonly wallMs: number; readonly rssBytes: number },
) {
  const { world, violations, hash, settledAt } = played;
  const settling = world.spreads.all.filter(({ publishedAt }) => publishedAt < settledAt).map(spreadTimes);
  const publishes = world.spreads.all.filter(({ publishedAt }) => publishedAt >= settledAt).map(spreadTimes);
  return {
    nodes: world.nodes.length,
    seed: world.seed,
    scenario: run.scenario,
    /** Mean time from one node to another. */
    latency_ms: world.network.conditions.latencyMs,
    /** One entry for each publish of the plan that the leader stored, without the warm-up publishes. */
    publishes,
    settling,
    /** Whether every publish reached every node that had to receive it. */
    reached_all: publishes.every(({ all_ms }) => all_ms !== null),
    summary: summarise(played, publishes),
    violations,
    refused: world.refusals.all,
    /** Events of all nodes, counted by type. */
    events: Object.fromEntries([...world.events].sort(([left], [right]) => (left < right ? -1 : 1))),
    links_per_node: rounded((2 * world.network.linkCount) / world.nodes.length),
    steps: world.time.steps,
    virtual_ms: rounded(world.time.now),
    signatures_verified: world.verdicts.verified,
    /** Lowercase hex SHA-256 over everything that happened. */
    trace_hash: hash,
    wall_ms: Math.round(run.wallMs),
    rss_mb: Math.round(run.rssBytes / 2 ** 20),
  };
}

function summarise({ world, traffic }: Played, publishes: readonly SpreadTimes[]) {
  const nodes = world.nodes.length;
  const { latencyMs } = world.network.conditions;
  const times = publishes.flatMap(({ all_ms }) => all_ms ?? []).sort((a, b) => a - b);
  const reported = publishes.flatMap(({ reported_ms }) => reported_ms ?? []).sort((a, b) => a - b);
  const median = times[Math.floor(times.length / 2)] ?? null;
  const most = times.at(-1) ?? null;
  const copies = mean(publishes.map(({ copies_per_node }) => copies_per_node));
  const each = nodes * Math.max(1, publishes.length);
  return {
    /**
     * Time until the last node had it: the median over publishes, and the worst. Null when none got
     * everywhere.
     */
    all_ms_median: median,
    all_ms_max: most,
    /** The same in units of the links' mean latency, and what the design allows: log2(nodes) + 2. */
    all_latencies_median: median === null ? null : rounded(median / latencyMs),
    all_latencies_max: most === null ? null : rounded(most / latencyMs),
    latencies_allowed: rounded(Math.log2(nodes) + 2),
    /** Time until the leader had a report of this version from every member. Null when it never did. */
    reported_ms_median: reported[Math.floor(reported.length / 2)] ?? null,
    reported_ms_max: reported.at(-1) ?? null,
    hops_max: Math.max(0, ...publishes.map(({ hops_max }) => hops_max)),
    /**
     * `version` lines that a node received for each publish, and how many of them repeated a payload it had.
     */
    copies_per_node: rounded(copies),
    duplicates_per_node: rounded(Math.max(0, copies - 1)),
    /** Sent by a node for each publish, during the plan. */
    messages_per_node: rounded(traffic.lines / each),
    bytes_per_node: rounded(traffic.bytes / each),
    /** Of these, in lines that carry no payload: what the gossip itself costs. */
    other_bytes_per_node: rounded((traffic.bytes - traffic.versionBytes) / each),
    /** Lines that carry reports of members, and their bytes. */
    report_messages_per_node: rounded(traffic.reportLines / each),
    report_bytes_per_node: rounded(traffic.reportBytes / each),
    /**
     * Length of a line that carries a payload, which grows with the list of members. Null when none was sent.
     */
    payload_bytes: traffic.versions === 0 ? null : rounded(traffic.versionBytes / traffic.versions),
    datagrams_per_node: rounded(traffic.datagrams / each),
  };
}

function mean(values: readonly number[]): number {
  return values.length === 0 ? 0 : values.reduce((sum, value) => sum + value, 0) / values.length;
}
