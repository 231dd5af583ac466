/**
 * How the heaps of the daemon and its helper are kept small: they live long on small machines, and work in
 * short bursts.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/**
 * These further ways to save memory were measured, and are not worth their cost:
 *
 * - Flushing bytecode when idle saves 9 MiB, but the next change takes 2.3 times as long.
 * - Without the optimising compiler, the deltas of files take 2.4 times as long.
 * - A helper that exits between health checks needs 12 times its idle processor time.
 * - A helper with `--jitless`, and the C library's `MALLOC_*` variables, gain too little.
 */
export const heapFlags = [
  // The young generation stays at two MiB. By default it grows to 32 MiB with bursts of work and never
  // shrinks.
  '--semi-space-growth-factor=1',
  // Waking helper threads costs more than collecting so small a generation.
  '--no-parallel-scavenge',
  // During a burst the heap may double before all of it is collected. By default V8 may collect after 10 % of
  // growth.
  '--heap-growing-percent=100',
  // One full collection after a burst: later ones free little, and cost as much as several idle minutes.
  '--memory-reducer-gc-count=1',
];

/**
 * Gives V8 one helper thread instead of four. On a heap of some ten megabytes four of them take more
 * processor time than they save, and each keeps memory of its own. Node takes this option in its command line
 * only.
 */
export const helperThreadFlag = '--v8-pool-size=1';

/**
 * Modules of Node that every node uses. Node ships their compiled code, which V8 refuses once a flag has
 * changed. Loading them before that saves a tenth of the processor time of a start. `tls` is left out: it
 * takes almost 2 MiB, and a node whose links all use QUIC never needs it.
 */
const builtInModules = [
  'child_process',
  'crypto',
  'dgram',
  'net',
  'os',
  'perf_hooks',
  'stream',
  'worker_threads',
];

/** `modules` are loaded first. A program that is one file has loaded all that it needs, and passes none. */
export function keepHeapSmall({ modules = builtInModules } = {}): void {
  for (const name of modules) process.getBuiltinModule(name);
  for (const flag of heapFlags) setFlagsFromString(flag);
}

const idleMs = 60_000;
/** A process that uses less of a processor is idle. */
const idleShare = 0.005;
/**
 * On a slow board the health checks alone take more. So up to this share, a process is also idle if it
 * allocates no more than a few changes would, which is the same on every machine.
 */
const slowIdleShareMax = 0.05;
const idleAllocatedBytesMax = 12 * 1_048_576;
/** A collection costs as much as a few idle minutes, so it waits until there is something to gain. */
const grownKibibytesMax = 4_096;
/**
 * The collection blocks for a time that grows with the heap. A larger heap is left to V8, which collects it
 * in steps.
 */
const heapBytesMax = 128 * 1_048_576;
/**
 * Health checks often repeat each minute too, so a collection that has met one does not wait for the next
 * whole minute.
 */
const postponedMs = 2_000;
/** After so many tries the process must be idle for another minute. */
const postponementsMax = 5;

const postponements = new Set<object>();

/**
 * For work with a time limit, such as a health check, which must not lose time to the collection. Call the
 * result when it has ended.
 */
export function postponeCollection(): () => void {
  const postponement = {};
  postponements.add(postponement);
  return () => void postponements.delete(postponement);
}

/**
 * After an idle minute, gives back the memory that earlier work has left behind. Only Grove's own programs
 * call this: the heap of a program that embeds a node is not ours to stop.
 */
export function collectWhenIdle(): void {
  if (process.platform !== 'linux') return;
  let keptKibibytes = 0;

  function watchMinute(): void {
    const before = process.cpuUsage();
    const bytesBefore = getHeapStatistics().total_allocated_bytes;
    setTimeout(() => {
      const { user, system } = process.cpuUsage(before);
      const share = (user + system) / 1_000 / idleMs;
      const bytes = getHeapStatistics().total_allocated_bytes - bytesBefore;
      const isIdle = share < (bytes < idleAllocatedBytesMax ? slowIdleShareMax : idleShare);
      if (isIdle && anonymousKibibytes() > keptKibibytes + grownKibibytesMax) collect(postponementsMax);
      else watchMinute();
    }, idleMs).unref();
  }

  function collect(postponementsLeft: number): void {
    const isPostponed = postponements.size > 0;
    if (isPostponed && postponementsLeft > 0) {
      setTimeout(collect, postponedMs, postponementsLeft - 1).unref();
      return;
    }
    if (!isPostponed && getHeapStatistics().used_heap_size < heapBytesMax) {
      giveMemoryBack();
      keptKibibytes = anonymousKibibytes();
    }
    watchMinute();
  }

  watchMinute();
}

/** Leaves out the pages of files, which the kernel takes back by itself. */
function anonymousKibibytes(): number {
  try {
    return Number(/RssAnon:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'latin1'))?.[1]);
  } catch {
    // A process without /proc, or without a free descriptor, keeps its memory and goes on.
    return 0;
  }
}

/**
 * V8 compacts its heap only after much growth, and the C library keeps free pages that lie between used ones.
 * Compiled code stays.
 */
function giveMemoryBack(): void {
  setFlagsFromString('--expose-gc');
  const collect: NodeJS.GCFunction = runInNewContext('gc');
  setFlagsFromString('--no-expose-gc');
  collect({ type: 'major', flavor: 'last-resort' });
  try {
    const koffi = createRequire(import.meta.url)('koffi') as typeof import('koffi');
    koffi.load(null).func('int malloc_trim(size_t pad)')(0);
  } catch {
    // Only GNU's C library has this function, and koffi may have no build for the platform.
  }
}
