/** The tables and figures of a bench's section, which is `{title, notes[], tables[], data}`. */

/** A Markdown table: `rows` of cells under `headings`, with all columns but the first aligned right. */
export function table(headings, rows) {
  const rule = headings.map((_, column) => (column === 0 ? '---' : '---:'));
  return [headings, rule, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** Three significant digits, and no exponent. */
export function figure(value) {
  if (value === null || value === undefined) return '–';
  if (value === 0) return '0';
  const digits = Math.max(0, 2 - Math.floor(Math.log10(Math.abs(value))));
  return value.toLocaleString('en', {
    minimumFractionDigits: Math.min(digits, 3),
    maximumFractionDigits: Math.min(digits, 3),
  });
}

/** `✓` or `✗` with the target, or `–` without a value to compare. */
export function verdict(value, { atLeast, atMost, unit = '' }) {
  const target = atLeast === undefined ? `≤ ${atMost}${unit}` : `≥ ${atLeast}${unit}`;
  if (value === null || value === undefined) return `– (${target})`;
  const kept = atLeast === undefined ? value <= atMost : value >= atLeast;
  return `${kept ? '✓' : '✗'} (${target})`;
}
