/** Nodes inside a program, whose machine fails them for 20 seconds. Needs a C compiler. */
import { execFile, execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../cli/ctl.ts';

const beside = (name: string) => join(import.meta.dirname, name);

async function outage(fault: 'descriptors' | 'reads'): Promise<string> {
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  const env = { LD_PRELOAD: join(path, 'reads.so'), FAULTS: path };
  execFileSync('cc', ['-shared', '-fPIC', '-o', env.LD_PRELOAD, beside('failing-reads.c')]);
  const program = [process.execPath, beside('programs/outage.mjs'), path, fault, '20'];
  // Node opens hundreds of modules at once while it imports the node.
  const limited = ['-c', 'ulimit -n 2048 && exec "$@"', 'sh', ...program];
  return (await promisify(execFile)('/bin/sh', limited, { env, timeout: 170_000 })).stdout;
}

// g[verify membership.begin-again]
it.runIf(process.platform === 'linux')(
  'a leader and a member outlive a time without descriptors, and one of read errors, and keep their value',
  async () => {
    const healthy = '200 200 200 200 0\n';
    expect(await Promise.all([outage('descriptors'), outage('reads')])).toEqual([healthy, healthy]);
  },
  180_000,
);
