/** The watch over dpkg's database, in a temporary directory. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createActor } from 'xstate';
import { watchActor } from '../../src/daemon/daemon-actors.ts';
import { systemClock } from '../../src/daemon/system-ports.ts';
import { DpkgWatch } from '../../src/deploy/helper/node/dpkg-watch.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';

it.runIf(process.platform === 'linux')(
  'names a package that stays unfinished, but not during an installation',
  async () => {
    const directory = temporaryDirectory();
    const write = (state: string) =>
      writeFileSync(
        join(directory, 'status'),
        `Package: sh\nStatus: install ok installed\n\nPackage: till\nStatus: install ok ${state}\n`,
      );
    let look = () => {};
    const setTimeout = (callback: () => void) => {
      look = callback;
    };
    const [watch, changed] = [new DpkgWatch(directory), vi.fn()];
    const after = (looks: number) => {
      for (let count = 0; count < looks; count += 1) look();
      return watch.broken;
    };
    createActor(watchActor(watch, { ...systemClock, setTimeout }, changed)).start();
    write('half-configured');
    const apt = spawn('flock', [join(directory, 'lock-frontend'), 'sh', '-c', 'echo; cat']);
    onTestFinished(() => void apt.stdin.destroy());
    await once(apt.stdout, 'data');
    expect(after(9)).toEqual([]);
    apt.stdin.end();
    await once(apt, 'exit');
    expect([after(2), after(2)]).toEqual([[], ['till']]);
    write('installed');
    expect([after(1), changed.mock.calls.length]).toEqual([[], 2]);
  },
);
