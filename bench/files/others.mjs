/**
 * The programs that Grove is compared with. Each brings one file from the near machine to the far one, and
 * resolves with the milliseconds.
 */
import { execFile, spawn } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { until } from '../lib/time.mjs';
import { arrival, limitMs, newFolder } from './kiosk.mjs';

/** Without the proxies of this machine. */
const environment = (home) => ({ PATH: `${process.env.PATH}:/usr/sbin`, HOME: home });
const startLimitMs = 180_000;

export async function run({ enter: [command, ...args] }, home, words) {
  const { stdout, stderr } = await promisify(execFile)(command, [...args, ...words], {
    env: environment(home),
  });
  return stdout + stderr;
}

/** Resolves when `isReady` holds for what the program has printed. */
export function start({ enter: [command, ...args] }, home, words, isReady) {
  const child = spawn(command, [...args, ...words], {
    env: environment(home),
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let printed = '';
  child.stdout.on('data', (text) => {
    printed += text;
  });
  const look = () => {
    if (child.exitCode !== null) throw new Error(`${words[0]} ended with ${child.exitCode}: ${printed}`);
    return isReady(printed);
  };
  return until(look, { limitMs: startLimitMs, what: `${words[0]} is ready` });
}

export async function timeCurl([near, far], content) {
  const home = newFolder();
  const [configuration, copy] = [join(home, 'nginx.conf'), join(home, 'copy')];
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (use) => `${use}_temp_path ${home}/${use};`,
  );
  writeFileSync(join(home, 'file'), content);
  writeFileSync(
    configuration,
    `daemon off; master_process off; user root root; pid ${home}/pid; error_log stderr; events {}
    http { access_log off; send_timeout 15m; ${paths.join(' ')} server { listen 80; root ${home}; } }`,
  );
  await start(near, home, ['nginx', '-e', 'stderr', '-p', home, '-c', configuration], () =>
    existsSync(join(home, 'pid')),
  );
  const url = `http://${near.address}/file`;
  const seconds = await run(far, home, [
    'curl',
    '-fsS',
    '-m',
    `${limitMs / 1_000}`,
    '-w',
    '%{time_total}',
    '-o',
    copy,
    url,
  ]);
  await arrival(copy, content);
  return 1_000 * Number(seconds);
}

export async function timeSyncthing(machines, content) {
  const devices = [];
  for (const machine of machines) {
    const home = newFolder();
    const printed = await run(machine, home, [
      'syncthing',
      'generate',
      `--home=${home}`,
      '--no-default-folder',
    ]);
    mkdirSync(join(home, 'shared/.stfolder'), { recursive: true });
    devices.push({ machine, home, id: /Device ID: (\S+)/.exec(printed)[1] });
  }
  const [near, far] = devices;
  const serve = ({ machine, home }, ready) => {
    writeFileSync(join(home, 'config.xml'), syncthingConfiguration(home, near, far));
    const words = ['syncthing', 'serve', `--home=${home}`, '--no-browser', '--no-restart', '--no-upgrade'];
    return start(machine, home, words, (printed) => printed.includes(ready));
  };
  writeFileSync(join(near.home, 'shared/file'), content);
  await serve(near, 'Completed initial scan');
  await serve(far, 'Established secure connection');
  const startMs = Date.now();
  return (await arrival(join(far.home, 'shared/file'), content)) - startMs;
}

function syncthingConfiguration(home, near, far) {
  return `<configuration version="36">
  <folder id="shared" path="${home}/shared" type="sendreceive"><device id="${near.id}"/><device id="${far.id}"/></folder>
  <device id="${near.id}"><address>tcp://${near.machine.address}:22000</address></device>
  <device id="${far.id}"/>
  <gui enabled="false"/>
  <options>
    <listenAddress>tcp://0.0.0.0:22000</listenAddress>
    <globalAnnounceEnabled>false</globalAnnounceEnabled>
    <localAnnounceEnabled>false</localAnnounceEnabled>
    <relaysEnabled>false</relaysEnabled>
    <natEnabled>false</natEnabled>
    <stunKeepaliveStartS>0</stunKeepaliveStartS>
    <autoUpgradeIntervalH>0</autoUpgradeIntervalH>
    <urAccepted>-1</urAccepted>
    <crashReportingEnabled>false</crashReportingEnabled>
    <reconnectionIntervalS>5</reconnectionIntervalS>
    <setLowPriority>false</setLowPriority>
  </options>
</configuration>`;
}
