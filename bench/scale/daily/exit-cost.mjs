/**
 * Loaded into a command with `--import`: writes its processor time, written bytes and peak memory to
 * descriptor 3 when it ends. Linux.
 */
import { readFileSync, writeSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

if (isMainThread)
  process.on('exit', () => {
    const { user, system } = process.cpuUsage();
    const peakMiB = /^VmHWM:\s+(\d+)/m.exec(readFileSync('/proc/self/status', 'utf8'))[1] / 1_024;
    const writtenBytes = Number(/^write_bytes: (\d+)/m.exec(readFileSync('/proc/self/io', 'utf8'))[1]);
    writeSync(3, JSON.stringify({ commandMs: (user + system) / 1_000, writtenBytes, peakMiB }));
  });
