/** A server beside the program that uses it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';

/**
 * Resolves with `{ pid, log, stop }` once the server has logged `readyLine`. The server never outlives this
 * process.
 */
export function startServer(command, args, readyLine) {
  const server = spawn('setpriv', ['--pdeathsig', 'KILL', command, ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const ended = once(server, 'exit');
  const stop = () => {
    server.kill('SIGKILL');
    return ended;
  };
  return new Promise((resolve, reject) => {
    let log = '';
    server.stderr.on('data', (text) => {
      log = (log + text).slice(-100_000);
      if (log.includes(readyLine)) resolve({ pid: server.pid, log: () => log, stop });
    });
    ended.then(() => reject(new Error(`${command} has ended: ${log.trim().split('\n').at(-1)}`)), reject);
  });
}
