/** Loaded into a `seedlingd` with `--import`: tells the bench the processor time, longest block and memory of that process. Linux. */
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

/** A block is the work between two ticks of a timer. Time in which other processes had the processor does not count. */
function tick() {
  const [wallMs, usedMs] = [performance.now(), processorMs()];
  watch.blockMs = Math.max(watch.blockMs, Math.min(wallMs - watch.wallMs, usedMs - watch.usedMs));
  Object.assign(watch, { wallMs, usedMs });
}

serve({
  processorMs,
  watch: () => {
    // Sets the peak of resident memory back to the present value.
    writeFileSync('/proc/self/clear_refs', '5');
    watch = {
      blockMs: 0,
      wallMs: performance.now(),
      usedMs: processorMs(),
      timer: setInterval(tick, tickMs),
    };
  },
  watched: () => {
    clearInterval(watch.timer);
    tick();
    return { blockMs: watch.blockMs, peakMiB: mebibytes('VmHWM') };
  },
});
