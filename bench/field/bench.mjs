/**
 * Real nodes behind NATs of their own. Each part measures in namespaces that end with it; this file prints
 * the rows.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { released } from '../lib/builds.mjs';
import { endWithRun } from '../lib/ending.mjs';
import { figure, table, verdict } from '../lib/report.mjs';

const title = 'Behind NAT, on slow lines and on metered ones';
const pathOf = (file) => join(import.meta.dirname, file);
const apart = ['--map-root-user', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
const needed =
  'mount -t tmpfs own /run && ip netns add trial && nft add table ip trial && tc -V && python3 -V';
/** `MemoryMax` of the service. */
const unitMebibytes = 512;
/** New nodes try to dial each other for this long. */
const settledMs = 180_000;

const rowsOf = {
  star: starRows,
  meshes: meshRows,
  'catch-up': catchUpRows,
  simulated: simulatedRows,
  hub: hubRows,
};
/** The parts that mostly wait run side by side. */
const stages = [['star', 'meshes', 'catch-up'], ['simulated'], ['hub']];

export async function benchField(settings, log, parts = Object.keys(rowsOf)) {
  const unknown = parts.find((part) => !Object.hasOwn(rowsOf, part));
  if (unknown !== undefined)
    throw new Error(`the field bench has no part ${unknown}. There are: ${Object.keys(rowsOf).join(', ')}`);
  const lack = lackOfNamespaces();
  const notes = notesOf(settings);
  const data = {};
  const measure = async (part) => {
    if (part !== 'simulated' && lack !== null) return notes.push(`Not measured: ${part} needs ${lack}.`);
    log(`field: ${part}`);
    const figures = await runPart(part, settings);
    if (figures === null) notes.push(`Failed: ${part}.`);
    else data[part] = { ...figures, load: loadavg()[0] };
  };
  for (const stage of stages) await Promise.all(stage.filter((part) => parts.includes(part)).map(measure));
  const measured = Object.keys(rowsOf).filter((part) => part in data);
  const rows = measured.flatMap((part) => rowsOf[part](data[part], settings));
  notes.push(
    `Load at the end of each part: ${measured.map((part) => `${part} ${figure(data[part].load)}`).join(', ')}.`,
  );
  return { title, tables: [table(['', 'measured', 'target'], rows)], notes, data };
}

export function lackOfNamespaces() {
  const trial = spawnSync('unshare', [...apart, 'sh', '-c', needed], { encoding: 'utf8' });
  if (trial.status === 0) return null;
  return `network namespaces, nft, tc and Python (${trial.error?.message ?? trial.stderr.trim()})`;
}

/** Null when the part failed. It has printed why, and does not cost the other parts. */
export async function runPart(part, settings, program = pathOf('part.mjs')) {
  // A user namespace would have no user but root.
  const options = settings.needsRoot ? apart.filter((option) => option !== '--map-root-user') : apart;
  const [command, ...args] =
    part === 'simulated'
      ? [process.execPath, pathOf('two-hubs.mjs'), `${settings.simulatedSize}`]
      : ['unshare', ...options, process.execPath, program, part, JSON.stringify(settings)];
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  endWithRun(child);
  const [printed, [code]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  return code === 0 ? JSON.parse(printed) : null;
}

function row(name, value, unit, atMost) {
  return [name, `${figure(value)}${unit}`, atMost === undefined ? '' : verdict(value, { atMost, unit })];
}

/** A short run counts the first dials and greetings, so its idle rows have no verdict. */
function idleRowOf(busyMs) {
  return (name, value, atMost) => {
    const [text, measured, target] = row(`idle member ${name}`, value, ' MB a day', atMost);
    return [text, measured, busyMs < settledMs ? '–' : target];
  };
}

function starRows(star, { starSize, releasedSites, windowMs, busyMs, delayMs }) {
  const idleRow = idleRowOf(busyMs);
  const grove = `${starSize} nodes, one hub, the leader behind NAT`;
  return [
    row(
      `${grove}: time without a link in ${figure(windowMs / 60_000)} minutes`,
      star.unlinkedPercent,
      ' %',
      0.5,
    ),
    row('there, links lost, with NAT mappings that expire after 20 s', star.linksLost, '', 0),
    row(
      `there, links lost by ${releasedSites} further sites with ${released}`,
      star.releasedLinksLost,
      '',
      0,
    ),
    row(`there, over links of ${delayMs} ms: a change reaches the last member, median`, star.changeMs, ' ms'),
    row("there, set up from nothing by the manual's commands and one token", star.setUpSeconds, ' s'),
    row('the hub is killed and started again: all members linked after its start', star.relinkSeconds, ' s'),
    row('four sites vanish: the leader calls them off', star.offSeconds, ' s'),
    idleRow('behind NAT with one hub, QUIC', star.idle.QUIC, 3),
    idleRow('behind NAT with one hub, TCP', star.idle.TCP, 3),
    idleRow('with `metered`, behind NAT', star.idle.metered, 2.5),
  ];
}

function meshRows({ idle, metered }, { meshSizes, busyMs }) {
  const idleRow = idleRowOf(busyMs);
  return [
    idleRow('with `metered`, where all reach all', metered, 2.5),
    ...meshSizes.map((size, index) => idleRow(`where all reach all, ${size} nodes`, idle[index], 15)),
  ];
}

function catchUpRows(byCarrier, { catchUp: { kilobytes, kbits } }) {
  return ['QUIC', 'TCP'].map((carrier) => {
    const { copies, peers, seconds } = byCarrier[carrier];
    const name = `catching up on ${kilobytes} KB at ${kbits} kbit/s with ${peers} peers, ${carrier}`;
    return row(`${name}, in ${figure(seconds)} s`, copies, ' copies', 1.3);
  });
}

function simulatedRows({ latencies, relinkSeconds }, { simulatedSize }) {
  return [
    row(`simulated, ${simulatedSize} members behind two hubs: all have a change`, latencies, ' latencies', 6),
    row('there, one hub dies: all are linked again', relinkSeconds, ' s'),
  ];
}

function hubRows({ mebibytes }, { crowdSize }) {
  return [
    row(`a hub with ${crowdSize} real links: its largest resident memory`, mebibytes, ' MiB', unitMebibytes),
  ];
}

function notesOf({ windowMs, busyMs, catchUp }) {
  return [
    'Each site has a NAT whose mappings expire after 20 s. Half of the NATs choose random ports, and half of the sites have no QUIC.',
    `Idle: IP bytes in and out, the mean of the members over ${figure((windowMs - busyMs) / 60_000)} minutes, scaled to a day.`,
    'New nodes try to dial each other for about three minutes. `--quick` counts these dials as idle bytes, and gives those rows no verdict.',
    'Each `seedlingd` of this version has seven apps, whose health it checks every minute.',
    'A link that times out counts as lost from the start of its silence.',
    `Copies: all IP bytes that a member receives after ${figure(catchUp.offMs / 1_000)} s off, with the handshakes and greetings of its links, over the bytes of the payload.`,
    'The hub of the last row leads its grove, whose members share two processes and one NAT.',
  ];
}
