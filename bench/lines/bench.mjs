/**
 * Lines: a hub and a site at the ends of a slow line that loses packets. Each system has a line of its own,
 * and all run at the same time, because they mostly wait.
 */
import { nodeOptionsOf } from '../group/node-under-test.mjs';
import { builds, released } from '../lib/builds.mjs';
import { Child } from '../lib/child.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { median } from '../lib/statistics.mjs';
import { openNamespace, whyNoNamespace } from '../network/namespace.mjs';

const pairModule = new URL('pair.mjs', import.meta.url);
const subjects = [
  ...['quic', 'tcp'].flatMap((carrier) => builds.map((system) => ({ system, carrier }))),
  { system: 'gossipsub', carrier: 'tcp' },
];
/** From this loss on, a large change may take a quarter of the time that gossipsub and the release need. */
const heavyLossPercent = 10;
const clearLine = { kbits: 10_000, delayMs: 20, lossPercent: 0, queueMs: 1_000 };
const catchUpKilobytesMax = 10;
const callLimitMs = 60 * 60_000;

/**
 * Takes the settings of the group and of this bench, and the names of the parts if not all. Returns a section
 * of the report.
 */
export async function benchLines(settings, log, names) {
  const title = 'Bad lines';
  const reason = whyNoNamespace();
  if (reason !== null)
    return { title, tables: [], notes: [`Left out. It needs a network namespace: ${reason}`], data: [] };
  const lines = Object.entries(settings.lines).filter(
    ([name, line]) => names?.includes(name) ?? !line.isExtra,
  );
  const parts = [...Object.keys(settings.lines), 'catch-up'];
  if (names?.some((name) => !parts.includes(name))) throw new Error(`the parts are: ${parts.join(', ')}`);
  const catchUps = await Promise.all(
    subjects
      .filter((subject) => isGrove(subject) && (names?.includes('catch-up') ?? true))
      .map((subject) => withPair(subject, clearLine, settings, measureCatchUp)),
  );
  log(`lines: ${lines.length} lines for ${settings.windowMs / 60_000} minutes`);
  const measured = await Promise.all(
    lines.map(async ([name, line]) => ({
      name,
      line,
      pairs: await Promise.all(subjects.map((subject) => withPair(subject, line, settings, measureLine))),
    })),
  );
  const all = [...catchUps, ...measured.flatMap(({ pairs }) => pairs)];
  return {
    title,
    tables: [
      ...measured.map((one) => lineTable(one, settings)),
      targetTable(measured, settings),
      catchUpTable(catchUps, settings),
    ],
    notes: [
      `Medians, with the slowest in brackets. What did not arrive within ${settings.arrivalLimitMs / 1_000} s counts as that time, and is marked with >. Each direction drops the given percentage of packets at random. TCP uses cubic.`,
      `Dropped links are those of ${settings.windowMs / 60_000} minutes: a third with the timed changes, a third with a change of ${settings.steadyBytes} bytes every second, and a third with one every ${settings.seldomMs / 1_000} s. A small change of grove is one short value beside the large ones.`,
      'Joining lasts from the first dial until the hub would send the site a document, with failed attempts. Catching up counts all packets from the start of the site, with handshakes and headers, over a line without loss.',
      ...all.filter(({ failure }) => failure).map((pair) => `Failed: ${nameOf(pair)}: ${pair.failure}`),
    ],
    data: { lines: measured, catchUps },
  };
}

/** Runs `measure` with a pair on a line of its own. A failure becomes a note of the report. */
async function withPair({ system, carrier }, line, settings, measure) {
  const namespace = await openNamespace(line);
  const { address, farAddress, enter } = namespace;
  const child = new Child(pairModule, {
    args: [JSON.stringify({ system, settings: { ...settings, carrier, address, farAddress } })],
    execArgv: nodeOptionsOf(system),
    enter,
  });
  try {
    const call = (method) => child.call(method, {}, callLimitMs);
    return { system, carrier, ...(await measure(call, namespace, settings)) };
  } catch (error) {
    return { system, carrier, failure: error.message.split('\n')[0] };
  } finally {
    await child.stop();
    namespace.close();
  }
}

async function measureLine(call, _, settings) {
  const joins = [];
  for (let count = 0; count < settings.joins; count += 1) joins.push(await call('joinAnew'));
  const joinMs = joins.map(({ tookMs }) => tookMs);
  const failedJoins = joins.reduce((sum, { failed }) => sum + failed, 0);
  return { joinMs, failedJoins, ...(await call('watch')) };
}

async function measureCatchUp(call, namespace) {
  await call('joinAnew');
  await call('missChanges');
  const count = async () => [await namespace.bytesToFarEnd(), namespace.sentBytes()];
  const before = await count();
  await call('comeBack');
  const [kilobytes, bothWays] = (await count()).map((bytes, index) => (bytes - before[index]) / 1_000);
  return { kilobytes, bothWays };
}

function lineTable({ name, line, pairs }, settings) {
  const times = (samples) => {
    const shown = (ms) => `${ms >= settings.arrivalLimitMs ? '> ' : ''}${figure(ms / 1_000)}`;
    const known = withLimit(samples, settings);
    return `${shown(median(known))} (${shown(Math.max(...known))})`;
  };
  const rows = pairs
    .filter(({ failure }) => failure === undefined)
    .map((pair) => [
      nameOf(pair),
      times(pair.smallMs),
      times(pair.largeMs),
      times(pair.joinMs),
      pair.failedJoins,
      pair.drops.length,
    ]);
  const heading = `${name}: ${line.kbits} kbit/s, ${2 * line.delayMs} ms, ${line.lossPercent} % loss`;
  const large = `${settings.largeBytes / 1_000} KB, s`;
  return table([heading, 'small change, s', large, 'joining, s', 'failed joins', 'dropped links'], rows);
}

function targetTable(measured, settings) {
  const rows = measured.map(({ name, line, pairs }) => {
    const find = (system, carrier) =>
      pairs.find((pair) => pair.system === system && pair.carrier === carrier);
    const largeMs = ({ largeMs }) =>
      largeMs === undefined ? Number.NaN : median(withLimit(largeMs, settings));
    const grove = find('grove', 'quic');
    const ratios = [find('gossipsub', 'tcp'), find(released, 'quic')].map((other) => {
      const ratio = largeMs(grove) / largeMs(other) || null;
      const hasTarget = other.system === 'gossipsub' && line.lossPercent >= heavyLossPercent;
      const target = hasTarget ? ` ${verdict(ratio, { atMost: 0.25 })}` : '';
      return figure(ratio) + target;
    });
    const drops = grove.drops?.length;
    return [name, `${drops ?? ''} ${verdict(drops, { atMost: 0 })}`, ...ratios];
  });
  const large = `${settings.largeBytes / 1_000} KB`;
  return table(['grove over QUIC', 'dropped links', `${large} ÷ gossipsub`, `${large} ÷ ${released}`], rows);
}

function catchUpTable(catchUps, { missedChanges, largeBytes }) {
  const rows = catchUps.map((pair) => {
    const target =
      pair.system === 'grove' ? ` ${verdict(pair.kilobytes, { atMost: catchUpKilobytesMax })}` : '';
    return [nameOf(pair), figure(pair.kilobytes) + target, figure(pair.bothWays)];
  });
  return table(
    [
      `catching up after ${missedChanges} small changes, beside ${largeBytes / 1_000} KB`,
      'fetched, KB',
      'both ways, KB',
    ],
    rows,
  );
}

const withLimit = (samples, { arrivalLimitMs }) => samples.map((ms) => ms ?? arrivalLimitMs);
const isGrove = ({ system }) => builds.includes(system);
const nameOf = ({ system, carrier }) => `${system} over ${carrier.toUpperCase()}`;
