/** The exit code of the command line when its output or its home directory cannot be written. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { startNode } from '../node/operator/fixture.ts';
import { ctlProgram, startChild, within } from './support.ts';

/** Linux' file that takes nothing: every write fails as on a full disk. */
const full = '/dev/full';

describe.skipIf(process.platform !== 'linux')('output that cannot be written', () => {
  it('a full output device is reported as an error', async () => {
    const { code, stderr } = await run(['--version'], 'stdout');
    expect(code).toBe(3);
    expect(stderr).toMatch(/^error: the answer cannot be written: ENOSPC/);
  });

  it('of an error leaves the exit code as it is', async () => {
    expect(await run(['no-such-command'], 'stderr')).toMatchObject({ code: 2, stdout: '' });
  });
});

describe.skipIf(process.platform !== 'linux')('a home where no directory can be made', () => {
  it('is named, with the variable that gives another, and nothing waits', async () => {
    const argv = ['--host', '127.0.0.1:9', '--accept-new', 'ping'];
    const child = startChild(ctlProgram, argv, { HOME: '/proc' });
    // A program that is busy for ever heeds no other signal.
    const ended = await within(child.exited, 'its end').finally(() => child.process.kill('SIGKILL'));
    expect(ended).toEqual({ code: 3, signal: null });
    expect(child.stderr.join('\n')).toMatch(
      /^error: your own key \/proc\/.* set XDG_STATE_HOME to a directory/,
    );
  });
});

it('a closed pipe leaves the exit code of a wait as it is, and ends a stream of events', async () => {
  const node = await startNode();
  onTestFinished(() => node.stop());
  const at = ['--data-dir', node.directory];
  await ctl([...at, 'init']);
  await ctl([...at, 'invite', 'ab'.repeat(32), 'absent']);
  const unread = async (...words: readonly string[]) => {
    const child = spawn(process.execPath, [ctlProgram, ...at, ...words], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    onTestFinished(() => void child.kill());
    child.stdout.destroy();
    return (await once(child, 'exit'))[0];
  };
  expect(await unread('set', 'greeting', 'hi', '--on', 'absent', '--wait', '--timeout', '0.1')).toBe(4);
  expect(await unread('events', '--follow', '--since', '')).toBe(0);
});

async function run(argv: readonly string[], broken: 'stdout' | 'stderr') {
  const file = openSync(full, 'w');
  const stdio =
    broken === 'stdout' ? (['ignore', file, 'pipe'] as const) : (['ignore', 'pipe', file] as const);
  const child = spawn(process.execPath, [ctlProgram, ...argv], { stdio: [...stdio] });
  closeSync(file);
  const [stdout, stderr, code] = await Promise.all([
    child.stdout === null ? '' : text(child.stdout),
    child.stderr === null ? '' : text(child.stderr),
    new Promise<number | null>((resolve, reject) => {
      child.once('close', resolve);
      child.once('error', reject);
    }),
  ]);
  return { stdout, stderr, code };
}
