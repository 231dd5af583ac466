/** Prints the result of a run as text: scenario, spread of each publish, and violations. */

import type { Violation } from '../world/world.ts';
import type { ScenarioResult } from './result.ts';

/** With more publishes, the first twenty get a line each. */
const rowsMax = 20;

const aboveAllowed =
  'A time above "allowed" fails no check: that figure is a target for honest nodes on working links. A node that was off, was cut off, or lost its links by lying gets a version only over its next link, and one whose peer falls silent first waits for that peer.';

export function runText(result: ScenarioResult): string {
  const { nodes, seed, scenario, publishes, summary, violations, latency_ms } = result;
  const what = scenario === null ? '' : `${scenario}, `;
  // A scenario provokes refusals on purpose, and its reader has no plan in which to look up an index.
  const refused = scenario === null ? (result.refused ?? []) : [];
  const head = `${what}${nodes} nodes, seed ${seed}, links of ${latency_ms} ms on average`;
  const rows = publishes
    .slice(0, rowsMax)
    .map((one) => [
      `${one.seq}`,
      `${one.reached}/${one.expected}`,
      ms(one.half_ms),
      ms(one.p99_ms),
      ms(one.all_ms),
      ms(one.reported_ms),
      `${one.hops_max}`,
      `${one.copies_per_node}`,
    ]);
  const table = columns([
    ['version', 'reached', 'half', '99 %', 'all', 'reported', 'hops', 'copies'],
    ...rows,
  ]);
  const more = publishes.length - rowsMax;
  return [
    head,
    '',
    ...(publishes.length === 0 ? ['no publish was measured'] : table),
    ...(more > 0 ? [`  … and ${more} more`] : []),
    '',
    ...summaryLines(result),
    ...refused.map(({ index, reason }) => `plan[${index}] was refused: ${reason}`),
    ...(violations.length === 0 ? ['No violation.'] : violations.map(violationLine)),
    '',
    `${result.steps} steps, ${(result.virtual_ms / 1_000).toFixed(0)} s of virtual time in ${(result.wall_ms / 1_000).toFixed(1)} s, ${result.rss_mb} MiB`,
    `trace ${result.trace_hash}`,
    ...(summary.all_ms_max === null && publishes.length > 0 ? ['No publish reached every node.'] : []),
  ].join('\n');
}

function summaryLines(result: ScenarioResult): string[] {
  const { summary, links_per_node } = result;
  const { all_latencies_median: median, all_latencies_max: most } = summary;
  const time =
    median === null
      ? []
      : [
          `last node: ${median} latencies in the median, ${most} at worst (allowed: ${summary.latencies_allowed}), ${summary.hops_max} hops at most`,
        ];
  return [
    ...time,
    `each node, for each publish: ${summary.copies_per_node} versions received, ${summary.messages_per_node} lines and ${kib(summary.bytes_per_node)} sent, ${kib(summary.other_bytes_per_node)} of that besides versions, ${kib(summary.report_bytes_per_node)} in ${summary.report_messages_per_node} lines with reports; ${links_per_node} links`,
    '',
    ...(isAboveAllowed(result) ? [aboveAllowed, ''] : []),
  ];
}

function isAboveAllowed({ summary }: ScenarioResult): boolean {
  return (summary.all_latencies_max ?? 0) > summary.latencies_allowed;
}

export function violationLine({ check, node, at, detail }: Violation): string {
  return `VIOLATION ${check} at ${(at / 1_000).toFixed(3)} s, ${node}: ${detail}`;
}

/** One line for each size, for the growth of the effort with the grove. */
export function growthText(results: readonly ScenarioResult[]): string {
  const rows = results.map(({ nodes, summary, wall_ms, rss_mb, violations }) => [
    `${nodes}`,
    `${summary.all_latencies_median ?? '-'}`,
    `${summary.all_latencies_max ?? '-'}`,
    `${summary.latencies_allowed}`,
    `${summary.hops_max}`,
    `${summary.copies_per_node}`,
    `${summary.messages_per_node}`,
    kib(summary.payload_bytes ?? 0),
    kib(summary.other_bytes_per_node),
    `${(wall_ms / 1_000).toFixed(1)} s`,
    `${rss_mb} MiB`,
    `${violations.length}`,
  ]);
  const head = [
    'nodes',
    'median',
    'worst',
    'allowed',
    'hops',
    'copies',
    'lines',
    'version',
    'other',
    'wall',
    'memory',
    'violations',
  ];
  // The explanation shares the first line, because programs take all lines below the head for rows.
  const note = results.some(isAboveAllowed) ? ` ${aboveAllowed}` : '';
  return [
    `Time to the last node in latencies; per node and publish: versions received, lines sent, the size of one version, and of all that is sent besides versions.${note}`,
    '',
  ]
    .concat(columns([head, ...rows]))
    .join('\n');
}

/** Right-aligned columns, two spaces apart. */
function columns(rows: readonly (readonly string[])[]): string[] {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows.map((row) => `  ${row.map((cell, column) => cell.padStart(widths[column] ?? 0)).join('  ')}`);
}

function ms(value: number | null): string {
  return value === null ? '-' : `${Math.round(value)} ms`;
}

function kib(bytes: number): string {
  return `${(bytes / 1_024).toFixed(1)} KiB`;
}
