/**
 * The table of a comparison of groups: a row for each system, a column for each size, and grove's ratios to
 * the others.
 */
import { figure, table, verdict } from '../lib/report.mjs';
import { median, quantile } from '../lib/statistics.mjs';

const subject = 'grove';

/** `results`: `{system, size, convergeMs, lost}`. The targets are `ratiosMax[system][size]`. */
export function groupsTable(results, { heading = 'loopback', until = 'last node', ratiosMax }) {
  const sizes = [...new Set(results.map(({ size }) => size))];
  const systems = [...new Set(results.map(({ system }) => system))];
  const find = (system, size) =>
    results.find((result) => result.system === system && result.size === size) ?? { convergeMs: [], lost: 0 };
  const middle = (system, size) => {
    const { convergeMs } = find(system, size);
    return convergeMs.length > 0 ? median(convergeMs) : null;
  };
  const row = (title, cell) => [title, ...sizes.map(cell)];
  const rows = systems.map((system) => row(system, (size) => times(find(system, size))));
  for (const system of systems.filter((name) => name !== subject)) {
    rows.push(
      row(`**${subject} ÷ ${system}**`, (size) => {
        const [ours, theirs] = [middle(subject, size), middle(system, size)];
        const ratio = ours === null || theirs === null ? null : ours / theirs;
        return `**${figure(ratio)}**${judged(ratio, ratiosMax[system]?.[size])}`;
      }),
    );
  }
  return table([`${heading}: ${until}, median / p99 (ms)`, ...sizes.map((size) => `${size} nodes`)], rows);
}

function times({ convergeMs, lost }) {
  const missing = lost > 0 ? `, ${lost} of ${lost + convergeMs.length} not everywhere` : '';
  if (convergeMs.length === 0) return `–${missing}`;
  return `${figure(median(convergeMs))} / ${figure(quantile(convergeMs, 0.99))}${missing}`;
}

function judged(value, atMost) {
  return atMost === undefined ? '' : ` ${verdict(value, { atMost })}`;
}
