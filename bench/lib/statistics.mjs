/**
 * The few statistics the benches report. Every function takes plain numbers and leaves its input unsorted.
 */

/**
 * The value below which the share `q` (0 … 1) of the samples lies, by nearest rank: always a measured value.
 *
 * @param {readonly number[]} samples
 * @param {number} q
 */
export function quantile(samples, q) {
  const sorted = [...samples].sort((a, b) => a - b);
  const sample = sorted[Math.max(1, Math.ceil(q * sorted.length)) - 1];
  if (sample === undefined) throw new Error('a quantile of no samples');
  return sample;
}

/**
 * The median: the middle sample, or the mean of the two middle ones.
 *
 * @param {readonly number[]} samples
 */
export function median(samples) {
  if (samples.length === 0) throw new Error('a median of no samples');
  const sorted = [...samples].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return mean(sorted.slice(sorted.length % 2 === 1 ? middle : middle - 1, middle + 1));
}

/** @param {readonly number[]} samples */
export function mean(samples) {
  return samples.reduce((sum, sample) => sum + sample, 0) / samples.length;
}

/**
 * The standard error of the mean of these samples.
 *
 * @param {readonly number[]} samples
 */
export function standardError(samples) {
  const middle = mean(samples);
  const squares = samples.reduce((sum, sample) => sum + (sample - middle) ** 2, 0);
  return Math.sqrt(squares / (samples.length - 1) / samples.length);
}

/**
 * The middle and the spread of a series.
 *
 * @param {readonly number[]} samples
 */
export function summarise(samples) {
  return {
    count: samples.length,
    median: median(samples),
    p99: quantile(samples, 0.99),
    min: Math.min(...samples),
    max: Math.max(...samples),
    mean: mean(samples),
  };
}
