/**
 * The files of results: JSON with one section for each bench, and a Markdown page that is drawn from it.
 * Each section names its own revision and machine, so one bench can be measured again without the others.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { summarise } from './statistics.mjs';

const root = join(import.meta.dirname, '../..');

/**
 * @typedef {Record<'revision' | 'date' | 'cpu' | 'os' | 'node', string> & Record<'cores' | 'loadBefore' |
 *   'memoryGiB', number> & { temporaryFiles: { fileSystem: string, flushMs: number } }} Machine
 * @typedef {{ name: string, machine: Machine, title: string, tables: string[], notes: string[], data: unknown
 *   }} Section
 */

/**
 * Writes `PATH.json` and `PATH.md`, and returns the Markdown.
 *
 * @param {string} path
 * @param {readonly Section[]} sections
 */
export function writeResults(path, sections) {
  const markdown = withoutRoot(`${['# Bench results', ...sections.map(renderSection)].join('\n\n')}\n`);
  writeFileSync(`${path}.json`, `${withoutRoot(JSON.stringify({ sections }, null, 2))}\n`);
  writeFileSync(`${path}.md`, markdown);
  return markdown;
}

/**
 * Replaces the sections of the same bench and of its parts, and keeps all others. A bench that failed or was
 * left out has no data, and replaces nothing. The record is committed, so it has only the spread of each
 * series. The samples stay in the run's own results.
 *
 * @param {string} path
 * @param {Section} section
 */
export function recordResult(path, section) {
  if (section.data === null) return;
  const file = `${path}.json`;
  const recorded = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')).sections : [];
  const summarised = { ...section, data: withoutSamples(section.data) };
  const byName = new Map([...recorded, summarised].map((each) => [each.name, each]));
  writeResults(
    path,
    [...byName.values()].filter(({ name }) => !name.startsWith(`${section.name} --`)),
  );
}

/** A list of two numbers is a pair of figures, such as the cost on the leader and on a site. */
const samplesMin = 3;

/**
 * Replaces each series of samples by its spread. A sample is null if its event never came, and is counted as
 * `missing`.
 *
 * @param {unknown} data
 * @returns {unknown}
 */
function withoutSamples(data) {
  if (typeof data !== 'object' || data === null) return data;
  if (!Array.isArray(data))
    return Object.fromEntries(Object.entries(data).map(([name, part]) => [name, withoutSamples(part)]));
  const samples = data.filter((item) => typeof item === 'number');
  const missing = data.filter((item) => item === null).length;
  if (data.length < samplesMin || samples.length + missing < data.length) return data.map(withoutSamples);
  return { ...(samples.length > 0 && summarise(samples)), ...(missing > 0 && { missing }) };
}

/** The path of the checkout differs from machine to machine. */
const withoutRoot = (/** @type {string} */ text) => text.replaceAll(`${root}/`, '');

/** @param {Section} section */
function renderSection({ name, title, machine, notes, tables }) {
  const list = notes.map((note) => `- ${note}`).join('\n');
  const flags = name.split(' ').slice(1).join(' ');
  return [
    flags === '' ? `## ${title}` : `## ${title} (${flags})`,
    describeRun(name, machine),
    ...tables,
    list,
  ]
    .filter(Boolean)
    .join('\n\n');
}

/**
 * @param {string} name
 * @param {Machine} machine
 */
function describeRun(name, { revision, date, cpu, cores, loadBefore, memoryGiB, os, node, temporaryFiles }) {
  return [
    `\`npm run bench -- ${name}\` at revision ${revision}, on ${date.slice(0, 10)}.`,
    `${cpu}, ${cores} cores (load ${loadBefore} before the run), ${memoryGiB} GiB, ${os}, Node ${node}.`,
    `The disk (${temporaryFiles.fileSystem}) makes 4 KiB durable in ${temporaryFiles.flushMs} ms.`,
  ].join('\n');
}
