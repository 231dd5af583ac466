/** Look-ups that hang, with the system's real resolver in a network and with a `resolv.conf` of the test's own. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { canSeparate } from './namespaces.ts';
import { daemonProgram, deadlineMs } from './support.ts';

// t[verify dial.look-up]
it.skipIf(!canSeparate())(
  'names that hang hold up neither another name nor the end of the process',
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'grove-names-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const conf = join(directory, 'resolv.conf');
    // Each look-up would take 150 s.
    writeFileSync(conf, 'nameserver 127.0.0.1\noptions timeout:30 attempts:5\n');
    const prepare = 'ip link set lo up; mount --bind "$0" /etc/resolv.conf; exec "$@"';
    const program = join(import.meta.dirname, 'programs/silent-name-server.mjs');
    const transport = join(dirname(daemonProgram), '../transport/index.js');
    const { stdout } = await promisify(execFile)(
      'unshare',
      [
        '--map-root-user',
        '--net',
        '--mount',
        'sh',
        '-ec',
        prepare,
        conf,
        process.execPath,
        program,
        transport,
      ],
      { timeout: deadlineMs, killSignal: 'SIGKILL' },
    );
    expect(JSON.parse(stdout)).toEqual({ known: 'unreachable', hanging: ['shutting_down'] });
  },
);
