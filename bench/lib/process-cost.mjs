/** Measures a process: CPU time, wake-ups and resident memory. Linux. */
import { readdirSync, readFileSync } from 'node:fs';
import { milliseconds, nowNs, sleep } from './time.mjs';

/** Measures for `forMs` milliseconds. The cost of its single timer is negligible. */
export async function idleCost(forMs) {
  const before = { atNs: nowNs(), cpu: process.cpuUsage(), wakeUps: mainThreadWakeUps() };
  await sleep(forMs);
  const elapsedMs = milliseconds(before.atNs, nowNs());
  const { user, system } = process.cpuUsage(before.cpu);
  return {
    cpuPercentOfCore: ((user + system) / 1_000 / elapsedMs) * 100,
    wakeUpsPerSecond: ((mainThreadWakeUps() - before.wakeUps) * 1_000) / elapsedMs,
    residentMegabytes: process.memoryUsage.rss() / 1e6,
  };
}

/** The processor time of all threads of a process so far, in nanoseconds. */
export function processorNs(pid) {
  return readdirSync(`/proc/${pid}/task`)
    .map((thread) => threadNs(pid, thread))
    .reduce((sum, ns) => sum + ns, 0);
}

/** A short-lived thread may have ended since it was listed. */
function threadNs(pid, thread) {
  try {
    return Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ')[0]);
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return 0;
    throw error;
  }
}

/** How often the main thread went to sleep, and so was woken, since the process started. */
function mainThreadWakeUps() {
  const status = readFileSync('/proc/self/status', 'utf8');
  return Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1]);
}
