/** Sizes and rates as people write them in options. */

/**
 * `500`, `64KiB`, `2G` (both powers of 1,024), `1.5 GB` or `400kbit` (both powers of 1,000), in bytes. Null
 * for any other text.
 */
export function readByteSize(text: string): number | null {
  const [, number, prefix = '', unit = ''] =
    /^(\d{1,15}(?:\.\d{1,6})?) ?([kmgt]?)(i?b|bit|)$/.exec(text.trim().toLowerCase()) ?? [];
  if (number === undefined) return null;
  const factor = (unit.startsWith('b') ? 1_000 : 1_024) ** ['', 'k', 'm', 'g', 't'].indexOf(prefix);
  return Math.round((Number(number) * factor) / (unit === 'bit' ? 8 : 1));
}
