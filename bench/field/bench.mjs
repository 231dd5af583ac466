/** Real nodes behind NATs of their own. `groves.mjs` measures, in namespaces that end with it; this file prints the rows. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { endWithRun } from '../lib/ending.mjs';
import { figure, table, verdict } from '../lib/report.mjs';

const title = 'Behind NAT, on slow lines and on metered ones';
const program = fileURLToPath(new URL('groves.mjs', import.meta.url));
const apart = ['--map-root-user', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
const needed =
  'mount -t tmpfs own /run && ip netns add trial && nft add table ip trial && tc -V && python3 -V';
/** `MemoryMax` of the service. */
const unitMebibytes = 512;

export async function benchField(settings) {
  const trial = spawnSync('unshare', [...apart, 'sh', '-c', needed], { encoding: 'utf8' });
  if (trial.status !== 0) {
    const why = trial.error?.message ?? trial.stderr.trim();
    return {
      title,
      tables: [],
      notes: [`Not measured: it needs network namespaces, nft, tc and Python (${why}).`],
      data: null,
    };
  }
  const child = spawn('unshare', [...apart, process.execPath, program, JSON.stringify(settings)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  endWithRun(child);
  const [printed, [code]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  if (code !== 0) throw new Error(`the field bench ended with ${code}`);
  const data = JSON.parse(printed);
  return {
    title,
    tables: [table(['', 'measured', 'target'], rowsOf(data, settings))],
    notes: notesOf(data, settings),
    data,
  };
}

function rowsOf(data, { starSize, meshSizes, windowMs, delayMs, crowdSize, catchUp }) {
  const row = (name, value, unit, atMost) => [
    name,
    `${figure(value)}${unit}`,
    verdict(value, { atMost, unit }),
  ];
  const idle = (name, value, atMost) => row(`idle member ${name}`, value, ' MB a day', atMost);
  return [
    row(
      `${starSize} nodes, one hub, the leader behind NAT: time without a link in ${figure(windowMs / 60_000)} minutes`,
      data.unlinkedPercent,
      ' %',
      0.5,
    ),
    row(
      `there, over links of ${delayMs} ms: a change reaches the last member, median`,
      data.changeMs,
      ' ms',
      150,
    ),
    [
      "there, set up from nothing by the manual's commands and one token",
      `${figure(data.setUpSeconds)} s`,
      '✓ (works)',
    ],
    row(
      'the hub is killed and started again: all members linked after its start',
      data.relinkSeconds,
      ' s',
      60,
    ),
    idle('behind NAT with one hub, QUIC', data.idle.quic, 3),
    idle('behind NAT with one hub, TCP', data.idle.tcp, 3),
    idle('with `metered`, behind NAT', data.idle.meteredBehindNat, 2.5),
    idle('with `metered`, where all reach all', data.idle.meteredInMesh, 2.5),
    ...meshSizes.map((size, index) =>
      idle(`where all reach all, ${size} nodes`, data.idle.meshes[index], 15),
    ),
    row(
      `catching up on ${catchUp.kilobytes} KB at ${catchUp.kbits} kbit/s with ${data.catchUp?.peers ?? '–'} peers, in ${figure(data.catchUp?.seconds)} s`,
      data.catchUp?.copies,
      ' copies',
      1.3,
    ),
    row(
      `a hub with ${crowdSize} real links: its largest resident memory`,
      data.hubMebibytes,
      ' MiB',
      unitMebibytes,
    ),
  ];
}

function notesOf({ failures }, { windowMs, busyMs }) {
  return [
    'Each site has a NAT whose mappings expire after 20 s. Half of the NATs choose random ports, and half of the sites have no QUIC.',
    `Idle: IP bytes in and out, the mean of the members over ${figure((windowMs - busyMs) / 60_000)} minutes, scaled to a day.`,
    'New nodes try to dial each other for about three minutes. `--quick` counts these dials as idle bytes.',
    'A link that times out counts as lost from the start of its silence. Copies: all IP bytes received, over the bytes of the payload.',
    'The hub of the last row leads its grove, whose members share two processes and one NAT.',
    'A thousand members behind two hubs are simulated: see docs/simulation.md.',
    ...failures.map((failure) => `Failed: ${failure}`),
  ];
}
