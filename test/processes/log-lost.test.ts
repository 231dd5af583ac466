/** Nodes whose log or standard output nobody takes. `/dev/full` answers each write as a full disk does. */
import { spawn, spawnSync } from 'node:child_process';
import { closeSync, constants, mkdirSync, openSync, readSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createPlace, ctl, daemonProgram, deadlineMs, type Place } from './support.ts';

describe.runIf(process.platform === 'linux')('a node', () => {
  let place: Place;
  beforeEach(() => {
    place = createPlace();
  });
  afterEach(() => place.clear());

  it('starts and publishes while the disk of its log is full', async () => {
    const node = await place.start('a', { through: ['sh', '-c', 'exec "$@" 2>/dev/full', 'sh'] });
    await node.ask('grove', 'init', '--label', 'clinic-1');
    await node.ask('grove', 'param', 'set', 'greeting', 'kia ora');
    expect(await node.stop()).toEqual({ code: 0, signal: null });
  });

  it('goes on when its ready line cannot be written, and says so in its log', async () => {
    const dataDir = place.directory('b');
    const full = openSync('/dev/full', 'w');
    const child = spawn(process.execPath, [daemonProgram, '--data-dir', dataDir, '--listen', '127.0.0.1:0'], {
      stdio: ['ignore', full, 'pipe'],
    });
    closeSync(full);
    const exited = new Promise((resolve) => child.once('exit', (code) => resolve(code)));
    try {
      if (child.stderr === null) throw new Error('standard error is a pipe');
      for await (const line of createInterface({ input: child.stderr }))
        if (line.includes('the ready line could not be written')) break;
      expect(await ctl(['--data-dir', dataDir, 'grove', 'status'])).toMatchObject({ exitCode: 0 });
    } finally {
      child.kill();
    }
    expect(await exited).toBe(0);
  });

  it('works while the reader of both its pipes rests, and then says how many lines are missing', async () => {
    const dataDir = place.directory('c');
    const definitions = place.directory('definitions');
    mkdirSync(definitions);
    // Each is refused with a line of the log: more of them than wait for a reader.
    const name = 'n'.repeat(200);
    for (let number = 0; number < 600; number++)
      writeFileSync(join(definitions, `${name}${number}.yaml`), 'app: no\n');
    writeFileSync(join(definitions, 'the-last.yaml'), 'app: last\n');
    const pipe = fullPipe(place.directory('pipe'));
    const argv = ['--data-dir', dataDir, '--listen', '127.0.0.1:0', '--apps-dir', definitions];
    const child = spawn(process.execPath, [daemonProgram, ...argv], {
      stdio: ['ignore', pipe.end, pipe.end],
    });
    const exited = new Promise((resolve) => child.once('exit', (code) => resolve(code)));
    try {
      // The node answers while it still reads the files, in the order of their names.
      const showLast = async () => (await ctl(['--data-dir', dataDir, 'apps', 'show', 'last'])).exitCode;
      await expect.poll(showLast, { timeout: deadlineMs }).toBe(0);
      const founded = await ctl(['--data-dir', dataDir, 'grove', 'init', '--label', 'c']);
      expect(founded).toMatchObject({ exitCode: 0 });

      const text = () => pipe.read();
      await expect.poll(text, { timeout: deadlineMs }).toContain('lines of the log could not be written');
      await expect.poll(text).toMatch(/^ready fingerprint=/m);
      const lines = text()
        .split('\n')
        .filter((line) => line.startsWith('{'));
      const logged = lines.map((line) => JSON.parse(line) as { lines?: number; path?: string });
      const refused = logged.filter(({ path }) => path !== undefined).length;
      const missing = logged.reduce((sum, { lines: counted = 0 }) => sum + counted, 0);
      expect(missing).toBeGreaterThan(0);
      // Events of the founding may be among the missing.
      expect(refused + missing).toBeGreaterThanOrEqual(600);
    } finally {
      child.kill();
    }
    expect(await exited).toBe(0);
    pipe.close();
  });
});

/** A pipe whose buffer is full. `read` makes room, and gives everything read so far. */
function fullPipe(path: string): { readonly end: number; read(): string; close(): void } {
  expect(spawnSync('mkfifo', [path]).status).toBe(0);
  const end = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const untilWaiting = (act: () => void): void => {
    try {
      for (;;) act();
    } catch (error) {
      expect(error).toMatchObject({ code: 'EAGAIN' });
    }
  };
  const piece = Buffer.alloc(4_096, '\n');
  untilWaiting(() => writeSync(end, piece));
  let text = '';
  return {
    end,
    read: () => {
      const room = Buffer.alloc(65_536);
      untilWaiting(() => {
        text += room.toString('latin1', 0, readSync(end, room));
      });
      return text;
    },
    close: () => closeSync(end),
  };
}
