/**
 * Convergence: the time from a publish until the last node of a group holds the document, for grove, its
 * release, gossipsub and iroh in turn, over loopback and over lossy links; and the time a restarted member of
 * grove needs to hold the current document.
 */
import { createRequire } from 'node:module';
import { publish, restartLast, startCluster, stopCluster } from '../group/cluster.mjs';
import { builds, noWorse, released } from '../lib/builds.mjs';
import { seededRandom } from '../lib/random.mjs';
import { figure } from '../lib/report.mjs';
import { median } from '../lib/statistics.mjs';
import { sleep } from '../lib/time.mjs';
import { openNamespace, whyNoNamespace } from '../network/namespace.mjs';
import { groupsTable } from './groups-table.mjs';

/** What grove's median may be at most, as a share of another system's, by group size. */
const buildsRatiosMax = { [released]: { 16: noWorse, 50: noWorse } };
const ratiosMax = { gossipsub: { 3: 1.4, 16: 0.75, 50: 0.5 }, ...buildsRatiosMax };
const lossyRatiosMax = { gossipsub: { 16: 0.7 } };
const appsRatiosMax = { [released]: { 16: noWorse } };

/** `settings` are those of the group and of this bench. Returns a section of the report. */
export async function benchConvergence(settings, log, parts = []) {
  if (parts.some((part) => part !== 'builds')) throw new Error('the only part of convergence is `builds`');
  if (parts.length > 0) return benchBuilds({ ...settings, ...settings.builds }, log);
  const noIroh = settings.systems.some(isIroh) ? whyNoIroh() : null;
  const results = await measureGroups(settings, null, log);
  const restarts = settings.restarts > 0 ? await measureRestarts(settings, log) : [];
  const lossy = await benchLossy(settings, log);
  return {
    title: 'Convergence',
    tables: [groupsTable(results, { ratiosMax }), ...lossy.tables],
    notes: [
      `From the publish call to the last node that holds the document of ${settings.documentBytes} bytes; ${settings.rounds} rounds of ${settings.publishes} publishes each (${settings.smallGroups.rounds} rounds with up to ${settings.smallGroups.sizeMax} nodes), at random gaps of ${settings.gapMs.min}–${settings.gapMs.max} ms, the systems in turn, in both orders; nodes over at most ${settings.processesMax} processes, loopback.`,
      `gossipsub: TCP, noise, yamux, signed messages, nothing kept. grove: QUIC, the whole signed payload (the document and the list of members) in a database, which the leader has flushed before the first byte leaves. ${released}: the last release of grove, built in this run.`,
      ...(results.some(({ system }) => isIroh(system))
        ? ['iroh-gossip: QUIC, nothing signed, nothing kept. iroh-docs: QUIC, signed entries in a database.']
        : []),
      ...(noIroh === null ? [] : [`iroh is left out. ${noIroh}`]),
      ...(restarts.length > 0 ? [restartNote(restarts, settings)] : []),
      ...lossy.notes,
      ...failuresOf(results),
    ],
    data: { loopback: results, restarts, lossy: lossy.data },
  };
}

/**
 * Only builds of grove, in enough rounds to tell a difference of a few percent from the drift between
 * processes.
 */
async function benchBuilds(settings, log) {
  const results = await measureGroups({ ...settings, systems: builds }, null, log);
  const roundsOf = (build, size) =>
    results.find((result) => result.system === build && result.size === size).roundsMs;
  const byRound = settings.sizes.map((size) => {
    const theirs = roundsOf(released, size);
    const ratios = roundsOf('grove', size).map((ms, round) =>
      figure(ms && theirs[round] && ms / theirs[round]),
    );
    return `${size} nodes, grove ÷ ${released} in each round: ${ratios.join(', ')}.`;
  });
  return {
    title: 'Convergence of two builds',
    tables: [groupsTable(results, { ratiosMax: buildsRatiosMax })],
    notes: [
      `${released} runs first in the odd rounds, and last in the even ones.`,
      ...byRound,
      ...failuresOf(results),
    ],
    data: results,
  };
}

/** The groups over links with delay and loss, as a section of its own. */
export async function benchLossy(settings, log, { until = 'last node', ratiosMax = lossyRatiosMax } = {}) {
  const { link, sizes, publishes } = settings.lossy;
  const reason = whyNoNamespace();
  const title = 'Convergence over lossy links';
  if (reason !== null) {
    return {
      title,
      tables: [],
      notes: [`Lossy links are left out. They need a network namespace: ${reason}`],
      data: [],
    };
  }
  const results = await measureGroups({ ...settings, sizes, publishes }, link, log);
  const heading = `${link.delayMs} ms one way, ${link.lossPercent} % loss`;
  return {
    title,
    tables: [groupsTable(results, { heading, until, ratiosMax })],
    notes: [
      `${heading}: every packet between two nodes, TCP or UDP, passes a device that delays it by ${link.delayMs} ms and drops ${link.lossPercent} of 100. ${settings.rounds} rounds of ${publishes} publishes each.`,
      ...failuresOf(results),
    ],
    data: results,
  };
}

/** The same with an app on every member, for the two builds of grove. */
export function benchLossyApps(settings, log) {
  const until = "publish until the last member's app has its value";
  return benchLossy({ ...settings, systems: builds, withApps: true }, log, {
    until,
    ratiosMax: appsRatiosMax,
  });
}

/** Measures every system at every group size, in turn, in a network namespace if the machine allows one. */
async function measureGroups(settings, link, log) {
  const namespace = whyNoNamespace() === null ? await openNamespace(link) : null;
  const systems = whyNoIroh() === null ? settings.systems : settings.systems.filter((name) => !isIroh(name));
  const within = { ...settings, ...(namespace && { address: namespace.address, enter: namespace.enter }) };
  const results = [];
  try {
    for (const size of settings.sizes) {
      const bySystem = systems.map((system) => ({
        system,
        size,
        convergeMs: [],
        roundsMs: [],
        lost: 0,
        failures: [],
      }));
      const { rounds } = size <= settings.smallGroups.sizeMax ? settings.smallGroups : settings;
      for (let round = 1; round <= rounds; round += 1) {
        // Every other round has the reverse order, so that no system gains by its place.
        for (const result of round % 2 === 1 ? bySystem : bySystem.toReversed()) {
          const over = link === null ? '' : ', lossy links';
          log(`convergence, ${size} nodes${over}, round ${round} of ${rounds}: ${result.system}`);
          await measureRound(result, { ...within, seed: settings.seed + round });
        }
      }
      results.push(...bySystem);
    }
  } finally {
    namespace?.close();
  }
  return results;
}

async function measureRound(result, settings) {
  const earlierCount = result.convergeMs.length;
  await measurePublishes(result, settings).catch((error) =>
    result.failures.push(error.message.split('\n')[0]),
  );
  const tookMs = result.convergeMs.slice(earlierCount);
  result.roundsMs.push(tookMs.length > 0 ? median(tookMs) : null);
}

async function measurePublishes(result, settings) {
  const pause = randomPause(settings);
  const cluster = await startCluster(result.system, result.size, settings);
  try {
    for (let marker = 1; marker <= settings.warmUps + settings.publishes; marker += 1) {
      await pause();
      const tookMs = await publish(cluster, marker);
      if (marker <= settings.warmUps) continue;
      if (tookMs === null) result.lost += 1;
      else result.convergeMs.push(tookMs);
    }
  } finally {
    await stopCluster(cluster);
  }
}

/** Restarts the last node of a group of three; only that node runs in the last process. */
async function measureRestarts(settings, log) {
  log('convergence: a member of grove that was away');
  const pause = randomPause(settings);
  const cluster = await startCluster('grove', 3, { ...settings, lastAlone: true });
  const tookMs = [];
  try {
    for (let marker = 1; marker <= settings.restarts; marker += 1) {
      await pause();
      tookMs.push(await restartLast(cluster, marker));
    }
  } finally {
    await stopCluster(cluster);
  }
  return tookMs;
}

function restartNote(restarts, settings) {
  const known = restarts.filter((tookMs) => tookMs !== null);
  const middle = known.length > 0 ? `${figure(median(known))} ms` : '–';
  return `A member of grove that was away while a document was published holds it ${middle} after the start of its process (median of ${restarts.length}; ${restarts.length - known.length} not within ${settings.restartLimitMs / 1_000} s).`;
}

function randomPause({ seed, gapMs }) {
  const random = seededRandom(seed);
  return () => sleep(gapMs.min + random() * (gapMs.max - gapMs.min));
}

function failuresOf(results) {
  return results.flatMap(({ system, size, failures }) =>
    failures.map((failure) => `Failed: ${system}, ${size} nodes: ${failure}`),
  );
}

const isIroh = (system) => system.startsWith('iroh');

/** iroh asks relays and name servers outside, so that it runs only where it cannot reach any. */
function whyNoIroh() {
  const reason = whyNoNamespace();
  if (reason !== null) return `It needs a network namespace: ${reason}`;
  try {
    createRequire(import.meta.url).resolve('@number0/iroh-linux-x64-gnu');
    return null;
  } catch {
    return 'Its package has a binary for Linux on x64 with glibc only.';
  }
}
