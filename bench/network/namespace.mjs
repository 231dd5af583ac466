/**
 * A network namespace of the bench's own (Linux): processes in it reach each other and nothing else. One
 * holder process keeps the namespace open; the kernel removes the namespace when the holder ends.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { endWithRun } from '../lib/ending.mjs';

const linkProgram = join(import.meta.dirname, 'link.py');
const ends = ['10.20.0.1', '10.20.0.2'];
/** In a line of `/proc/net/dev`, after eight counters of what was received. */
const sentBytesColumn = 8;
const unshare = ['unshare', '--map-root-user', '--net'];

/** The error, in one line, when this machine cannot create a network namespace; null when it can. */
export function whyNoNamespace() {
  const [command, ...args] = [...unshare, 'ip', 'link', 'set', 'lo', 'up'];
  const { status, error, stderr } = spawnSync(command, args, { encoding: 'utf8' });
  if (status === 0) return null;
  return (error?.message ?? stderr.trim().split('\n')[0]) || `${command} ended with ${status}`;
}

/**
 * Opens a namespace with nothing but loopback or, with a `link`, with an address whose every packet takes
 * `delayMs` and is lost with a chance of `lossPercent`. A link with `kbits` and `queueMs` is a line, whose
 * other end is `farAddress`. Resolves with the `address` for nodes to listen on, the command `enter` that
 * runs another one inside, `sentBytes()` in all directions, on a line `bytesToFarEnd()`, and `close()`.
 */
export async function openNamespace(link = null) {
  const inside = link === null ? ['sh', '-c', 'echo ready && exec cat'] : linkCommand(link);
  const device = link === null ? 'lo' : 'lossy';
  const [command, ...args] = [...unshare, 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];
  const holder = spawn(command, [...args, ...inside], { stdio: ['pipe', 'pipe', 'pipe'] });
  endWithRun(holder);
  await ready(holder);
  return {
    address: link === null ? '127.0.0.1' : ends[0],
    farAddress: ends[1],
    enter: ['nsenter', '--preserve-credentials', '--user', '--net', '--target', `${holder.pid}`],
    sentBytes: () => {
      const counters = readFileSync(`/proc/${holder.pid}/net/dev`, 'utf8').match(
        new RegExp(`^ *${device}:(.*)$`, 'm'),
      );
      return Number(counters[1].trim().split(/ +/)[sentBytesColumn]);
    },
    bytesToFarEnd: async () => {
      holder.stdin.write('?');
      return Number(await once(holder.stdout, 'data'));
    },
    close: () => {
      holder.stdin.end();
    },
  };
}

function linkCommand({ delayMs, lossPercent, kbits, queueMs }) {
  const words =
    kbits === undefined ? [ends[0], delayMs, lossPercent] : [ends, delayMs, lossPercent, kbits, queueMs];
  return ['python3', linkProgram, ...words.map(String)];
}

function ready(holder) {
  return new Promise((resolve, reject) => {
    let said = '';
    holder.stderr.on('data', (text) => {
      said += text;
    });
    holder.stdout.once('data', resolve);
    holder.once('error', reject);
    holder.once('exit', () => reject(new Error(`no network namespace: ${said.trim().split('\n').at(-1)}`)));
  });
}
