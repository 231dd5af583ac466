/**
 * Loaded into a `seedlingd` with `--import`: tells the bench the processor time, longest block and memory of
 * that process. Linux.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { serve } from '../lib/child.mjs';

const tickMs = 2;

let watch = null;

function processorMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

function mebibytes(field) {
  const status = readFileSync('/proc/self/status', 'utf8');
  return Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(status)[1]) / 1_024;
}

/** The time for which the main thread has run, to a few milliseconds. */
function mainThreadMs() {
  return Number(readFileSync('/proc/thread-self/schedstat', 'utf8').split(' ')[0]) / 1e6;
}

/**
 * A block is the main thread's work between two ticks of a timer. Time in which other processes had the
 * processor does not count.
 */
function tick() {
  const usedMs = mainThreadMs();
  watch.blockMs = Math.max(watch.blockMs, usedMs - watch.usedMs);
  watch.usedMs = usedMs;
}

serve({
  processorMs,
  watch: () => {
    // Sets the peak of resident memory back to the present value.
    writeFileSync('/proc/self/clear_refs', '5');
    watch = {
      blockMs: 0,
      usedMs: mainThreadMs(),
      timer: setInterval(tick, tickMs),
    };
  },
  watched: () => {
    clearInterval(watch.timer);
    tick();
    return { blockMs: watch.blockMs, peakMiB: mebibytes('VmHWM') };
  },
});
