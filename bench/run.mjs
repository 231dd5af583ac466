/**
 * `npm run bench -- [--quick | --long] [--record] [NAME...]` runs the named benches, or all, and writes
 * bench/results/partial.*. With `--record`, each bench also replaces its own section of `latest.*` as soon as
 * it ends. `--part NAME` runs only that part of `convergence`, `field`, `files`, `lines`, `scale`, `traffic`
 * or `watch`. `--released DIR` takes a built checkout of the release.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { buildReleased } from './lib/builds.mjs';
import { cleanUpAtTheEnd } from './lib/ending.mjs';
import { buildProgram, installBenchDependencies } from './lib/install.mjs';
import { describeMachine } from './lib/machine.mjs';
import { recordResult, writeResults } from './lib/results.mjs';
import { long, quick, usual } from './settings.mjs';

const benches = {
  transport: async (settings, log) =>
    (await import('./transport/bench.mjs')).benchTransport(settings.transport, log),
  node: async (settings, log) =>
    (await import('./node/bench.mjs')).benchNode({ ...settings.group, ...settings.node }, log),
  apps: async (settings, log) =>
    (await import('./apps/bench.mjs')).benchApps(
      settings.apps,
      { ...settings.group, ...settings.convergence },
      log,
    ),
  convergence: async (settings, log) =>
    (await import('./convergence/bench.mjs')).benchConvergence(
      { ...settings.group, ...settings.convergence },
      log,
      values.part,
    ),
  watch: async (settings, log) =>
    (await import('./watch/bench.mjs')).benchWatch(
      { ...settings.group, ...settings.watch },
      log,
      values.part,
    ),
  lossy: async (settings, log) =>
    (await import('./convergence/bench.mjs')).benchLossy({ ...settings.group, ...settings.convergence }, log),
  lines: async (settings, log) =>
    (await import('./lines/bench.mjs')).benchLines(
      { ...settings.group, ...settings.lines },
      log,
      values.part,
    ),
  start: async (settings) => (await import('./start/bench.mjs')).benchStart(settings.start),
  traffic: async (settings, log) =>
    (await import('./traffic/bench.mjs')).benchTraffic(
      { ...settings.group, ...settings.traffic },
      log,
      values.part,
    ),
  field: async (settings, log) =>
    (await import('./field/bench.mjs')).benchField(settings.field, log, values.part),
  files: async (settings, log) => (await import('./files/bench.mjs')).benchFiles(settings, log, values.part),
  scale: async (settings, log) =>
    (await import('./scale/bench.mjs')).benchScale(settings.scale, log, values.part),
  shortcuts: async (settings) => (await import('./shortcuts/bench.mjs')).benchShortcuts(settings.shortcuts),
  inspector: async (settings, log) =>
    (await import('./inspector/bench.mjs')).benchInspector(settings.inspector, log),
};

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    quick: { type: 'boolean' },
    long: { type: 'boolean' },
    record: { type: 'boolean' },
    released: { type: 'string' },
    part: { type: 'string', multiple: true },
  },
});
const unknown = positionals.filter((name) => !(name in benches));
if (unknown.length > 0) {
  process.stderr.write(
    `no such bench: ${unknown.join(', ')}. There are: ${Object.keys(benches).join(', ')}\n`,
  );
  process.exit(2);
}

const log = (text) => process.stderr.write(`${text}\n`);
const all = Object.keys(benches).filter((name) => name !== 'lossy'); // convergence has its table
const names = positionals.length > 0 ? positionals : all;
const settings = (values.quick && quick) || (values.long && long) || usual;
const besideRelease = [
  'apps',
  'convergence',
  'lossy',
  'watch',
  'field',
  'files',
  'lines',
  'traffic',
  'start',
  'scale',
  'inspector',
];

cleanUpAtTheEnd();
buildProgram();
const withoutPackages = ['field', 'files', 'scale', 'start'];
if (values.part?.includes('idle') === false) withoutPackages.push('traffic');
if (names.some((name) => !withoutPackages.includes(name))) installBenchDependencies();
if (names.some((name) => besideRelease.includes(name))) buildReleased(values.released);
if (names.includes('start')) await (await import('./start/bench.mjs')).fetchPackageNode();
// Only the installation needs it. Node reads these certificates at every start, which adds time and memory to
// all that is compared.
delete process.env.NODE_EXTRA_CA_CERTS;
const results = join(import.meta.dirname, 'results');
const sections = [];
let markdown = '';
for (const name of names) {
  const machine = describeMachine();
  const measured = await benches[name](settings, log).catch((error) => failed(name, error));
  const section = { name: nameOfRun(name), machine, settings: settings[name], ...measured };
  sections.push(section);
  markdown = writeResults(join(results, 'partial'), sections);
  if (values.record) recordResult(join(results, 'latest'), section);
}
process.stdout.write(markdown);

/** A quick or partial run is recorded under a name of its own, so that it never replaces a whole one. */
function nameOfRun(bench) {
  const parts = (values.part ?? []).map((part) => `--part ${part}`);
  return [bench, ...(values.quick ? ['--quick'] : []), ...parts].join(' ');
}

/** A whole run takes over an hour, so a bench that fails does not discard the results of the others. */
function failed(name, error) {
  log(error.stack);
  process.exitCode = 1;
  return { title: name, tables: [], notes: [`This bench failed: ${error.message}`], data: null };
}
