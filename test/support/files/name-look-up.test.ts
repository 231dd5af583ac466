import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { lookUpName } from '../../../src/support/files/name-look-up.ts';

// t[verify dial.look-up]
it.runIf(process.platform === 'linux')(
  'the process for look-ups runs no preload of the program, and fits under a limit of 100 tasks',
  async () => {
    const [directory, kept] = [mkdtempSync(join(tmpdir(), 'grove-names-')), new AbortController()];
    onTestFinished(() => {
      kept.abort();
      vi.unstubAllEnvs();
      rmSync(directory, { recursive: true });
    });
    writeFileSync(join(directory, 'preload.cjs'), 'process.exit(1)');
    vi.stubEnv('NODE_OPTIONS', `--require=${join(directory, 'preload.cjs')}`);
    expect(await lookUpName('localhost', kept.signal, kept.signal)).not.toEqual([]);
    const children = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8').trim().split(' ');
    const child = children.find((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('host names'));
    expect(readdirSync(`/proc/${child}/task`).length).toBeLessThan(50);
  },
);
