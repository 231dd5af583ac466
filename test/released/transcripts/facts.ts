/**
 * What a script may rely on in the output of a command, as short texts: the exit code, the leading columns of
 * each piped line, and the fields of the JSON with their types. Sentences may be reworded, and do not count.
 * Values that differ in each run are masked.
 */
import { userInfo } from 'node:os';
import type { Json } from '../../../src/node/protocol/types.ts';
import type { CtlRun } from '../../processes/support.ts';

/** `doctor` judges the machine that the test runs on. */
const dependsOnMachine = (step: string) => step.endsWith(': doctor');

/**
 * A peer has `reached_at` only after this node has dialled it, and a sentence has a `heading` only until the
 * last member has reported. When a wait ends, a member that was not awaited has an `outcome` only until it
 * has reported.
 */
const dependsOnMoment = /\.(?:reached_at|heading|rollout\.members\[\]\.outcome)\b/;

/**
 * This step follows the first joins at once. Until the new members have reported, it warns that they may
 * follow the param.
 */
const isEarlyWarning = (step: string, field: string) =>
  step.endsWith('param unset report-address') && field.startsWith('.warnings');

export function textFacts(step: string, { exitCode, stdout }: CtlRun, directory: string): readonly string[] {
  if (dependsOnMachine(step)) return [];
  const lines = masked(stdout.replaceAll(directory, 'DIRECTORY'))
    .split('\n')
    .filter((line) => line.trim() !== '');
  const isTable = lines.some((line) => isHeading(cellsOf(line)));
  return [
    `exit ${exitCode}`,
    ...(isTable && !lines.some((line) => line.startsWith(' ')) ? ['no row is broken'] : []),
    ...new Set(lines.flatMap(leadingColumns).map((columns) => `line ${columns}`)),
  ];
}

export function jsonFacts(step: string, { exitCode, stdout, stderr }: CtlRun): readonly string[] {
  if (dependsOnMachine(step)) return Object.keys(JSON.parse(stdout)).map((name) => `field .${name}`);
  const values = (stdout + stderr)
    .split('\n')
    .flatMap((line) => (line === '' ? [] : [JSON.parse(line) as Json]));
  const code = /^\{"error":\{"code":"(\w+)"/m.exec(stderr)?.[1];
  const fields = new Set(
    values
      .flatMap((value) => fieldsOf(value, ''))
      .filter((field) => !dependsOnMoment.test(field) && !isEarlyWarning(step, field)),
  );
  return [
    `json exit ${exitCode}`,
    ...(code === undefined ? [] : [`error ${code}`]),
    ...[...fields].map((field) => `field ${field}`),
  ];
}

/**
 * Whether a recorded fact is among today's. A table may have gained columns at its end, and a field that was
 * null a value.
 */
export function holds(fact: string, today: readonly string[]): boolean {
  return today.some(
    (known) => known === fact || ['  ', '=', '.', '['].some((next) => known.startsWith(fact + next)),
  );
}

/**
 * A heading counts whole, and so does a line of one word. Of a row the first two columns count, but never the
 * last, which is often a sentence.
 */
function leadingColumns(line: string): readonly string[] {
  const cells = cellsOf(line);
  if (cells.length === 1) return line.includes(' ') ? [] : [line];
  return [(isHeading(cells) ? cells : cells.slice(0, Math.min(2, cells.length - 1))).join('  ')];
}

function cellsOf(line: string): readonly string[] {
  return line.trim().split(/ {2,}/);
}

function isHeading(cells: readonly string[]): boolean {
  return cells.length > 1 && cells.every((cell) => /^[A-Z ]+$/.test(cell));
}

function masked(text: string): string {
  return text
    .replaceAll(`  ${userInfo().username} `, '  <user> ')
    .replace(/grove(token)?1:\S+/g, '<grove$1>')
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, '<time>')
    .replace(/\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g, '<id>')
    .replace(/SHA256:\S+/g, '<signer>')
    .replace(/\b[0-9a-f]{8,}\b/g, (digits) => `<${digits.length}-digits>`)
    .replace(/(?<![\w<-])\d[\d.:]*/g, '<n>');
}

/** The path of each leaf, with its type unless it is null or empty. */
function fieldsOf(value: Json, path: string): readonly string[] {
  if (value === null) return [path];
  if (typeof value !== 'object') return [`${path}=${typeof value}`];
  const inner = Array.isArray(value)
    ? value.flatMap((item) => fieldsOf(item, `${path}[]`))
    : Object.entries(value).flatMap(([name, item]) => fieldsOf(item, `${path}.${masked(name)}`));
  return inner.length === 0 ? [path] : inner;
}
