/** Real programs that misbehave: each run ends in time, is reported, and leaves no process behind. */
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../src/daemon/system-ports.ts';
import { createHookRunner } from '../../../src/deploy/apps/index.ts';
import {
  appParamsMax,
  commandBytesMax,
  hookEnvironment,
  hookKillGraceMs,
  hookOutputBytesMax,
  hookValuesBytesMax,
  hookVariableBytesMax,
} from '../../../src/deploy/apps/rules/index.ts';
import type { HookEnd, HookRun, HookRunner } from '../../../src/deploy/ports.ts';
import type { Clock } from '../../../src/node/ports/index.ts';
import { type Heard, hookRun, listen } from '../../contract/hook-runner-contract.ts';
import { ManualClock } from '../../machines/manual-clock.ts';
import { temporaryDirectory } from './fixture.ts';

const isLinux = process.platform === 'linux';

function openRunner(clock: Clock = systemClock, environment: NodeJS.ProcessEnv = process.env): HookRunner {
  const runner = createHookRunner({ clock, environment, node: `test-${process.pid}` });
  onTestFinished(() => new Promise<void>((resolve) => runner.close(resolve)));
  return runner;
}

/** Standard input as a file in memory, and as it is where there is no such file system. */
const memories = ['/dev/shm', '/nonexistent'];

function shell(script: string, more: Partial<HookRun> = {}): HookRun {
  return hookRun({ command: ['/bin/sh', '-c', script], ...more });
}

async function endOf(runner: HookRunner, run: HookRun): Promise<HookEnd> {
  const last = await listen(runner, run).over;
  if (last.type !== 'ended') throw new Error(`did not start: ${JSON.stringify(last)}`);
  return last.end;
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return !isLinux || !/^State:\s+[ZX]/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
}

/** Time that passes when a test says so; `close` of a runner must not wait for it. */
function stepped(manual: ManualClock): Clock {
  return {
    setTimeout: (callback, delayMs) =>
      delayMs === 0 ? systemClock.setTimeout(callback, 0) : manual.setTimeout(callback, delayMs),
    clearTimeout: (handle) =>
      typeof handle === 'number' ? manual.clearTimeout(handle) : systemClock.clearTimeout(handle),
    now: () => manual.now(),
    monotonicMs: () => manual.now(),
  };
}

/**
 * A runner whose timers wait until its command has made the file `ready`, however slowly that command starts.
 */
function patientRunner(): { readonly runner: HookRunner; readonly ready: string } {
  const ready = join(temporaryDirectory(), 'ready');
  const runner = openRunner({
    ...systemClock,
    setTimeout: (callback, delayMs) => {
      const timer = setInterval(() => {
        if (!existsSync(ready)) return;
        clearInterval(timer);
        callback();
      }, delayMs);
      return timer;
    },
    clearTimeout: (timer) => clearInterval(timer as NodeJS.Timeout),
  });
  return { runner, ready };
}

/** For changes that no event reports. */
async function until(isTrue: () => boolean): Promise<void> {
  await expect.poll(isTrue, { interval: 5 }).toBe(true);
}

const untilDead = (pid: number): Promise<void> => until(() => !isAlive(pid));

describe('what a command sees', () => {
  it("receives only harmless variables of the node's environment", async () => {
    const environment = {
      PATH: process.env.PATH,
      HOME: '/srv/node',
      LANG: 'mi_NZ.UTF-8',
      TZ: 'Pacific/Auckland',
      AWS_SECRET_ACCESS_KEY: 'hidden',
      LD_PRELOAD: '/tmp/hidden.so',
      NODE_OPTIONS: '--inspect',
      SEEDLING_DATA_DIR: '/hidden',
    };
    const run = hookRun({ command: ['env'], environment: { PARAM_PORT: '80' }, id: 'seen' });
    const { output } = await endOf(openRunner(systemClock, environment), run);
    expect(output.trim().split('\n').sort()).toEqual([
      `GROVE_RUN=test-${process.pid}/seen`,
      'HOME=/srv/node',
      'LANG=mi_NZ.UTF-8',
      'PARAM_PORT=80',
      `PATH=${process.env.PATH}`,
      'TZ=Pacific/Auckland',
    ]);
  });

  it('receives its arguments unchanged, without a shell', async () => {
    const directory = temporaryDirectory();
    const argument = `$(touch ${directory}/made) \`touch ${directory}/made\`; touch ${directory}/made\n*"'`;
    const { output } = await endOf(openRunner(), hookRun({ command: ['printf', '%s', argument] }));
    expect(output).toBe(argument);
    expect(existsSync(join(directory, 'made'))).toBe(false);
  });

  it('starts in the root directory or in the given one', async () => {
    const workingDirectory = temporaryDirectory();
    expect((await endOf(openRunner(), hookRun({ command: ['pwd'] }))).output).toBe('/\n');
    const reported = await endOf(openRunner(), hookRun({ command: ['pwd', '-P'], workingDirectory }));
    expect(reported.output.trim().endsWith(workingDirectory)).toBe(true);
  });

  it.runIf(isLinux)('has no descriptor of the node but its own three', async () => {
    const open = 'for n in 3 4 5 6 7 8 9 1 2; do [ -e /proc/self/fd/$n ] && printf "%s " $n; done';
    const nodes = new Set(readdirSync('/dev/fd'));
    expect(nodes.size).toBeGreaterThan(3);
    const { output } = await endOf(openRunner(), shell(`${open}; true`));
    expect(output).toBe('1 2 ');
  });
});

describe('input', () => {
  const withMemory = (memoryDirectory: string): HookRunner =>
    createHookRunner({ clock: systemClock, environment: process.env, node: 'input', memoryDirectory });
  const scripts = ['true', 'exec <&-; true', 'head -c 1 >/dev/null'];

  it.each(memories.flatMap((memory) => scripts.map((script) => [memory, script] as const)))(
    'may be left unread, with memory at %s: %s',
    async (memory, script) => {
      const stdin = new Uint8Array(5_000_000).fill(0x61);
      for (let round = 0; round < 10; round += 1) {
        const end = await endOf(withMemory(memory), shell(script, { stdin }));
        expect(end).toMatchObject({ exitCode: 0, output: '' });
      }
    },
  );

  it.runIf(isLinux)('can be opened by its name, and was never on a disk', async () => {
    const script = 'cat /dev/stdin; readlink /proc/self/fd/0';
    const { output } = await endOf(
      openRunner(),
      shell(script, { stdin: new TextEncoder().encode('{"a":1}\n') }),
    );
    expect(output).toMatch(/^\{"a":1\}\n\/dev\/shm\/grove-[0-9a-f]{48} \(deleted\)\n$/);
  });

  it.each(memories)('arrives whole, whatever its size, with memory at %s', async (memory) => {
    const stdin = new Uint8Array(5_000_000).fill(0x61);
    expect((await endOf(withMemory(memory), shell('wc -c', { stdin }))).output.trim()).toBe('5000000');
  });
});

describe('a command that cannot start', () => {
  const failureOf = async (run: HookRun): Promise<Heard> => listen(openRunner(), run).over;

  it('is told apart: no program, no right, no interpreter, no directory', async () => {
    const directory = temporaryDirectory();
    const script = join(directory, 'hook');
    writeFileSync(script, '#!/nonexistent/interpreter\n');
    const of = (kind: string, words: RegExp): object => ({
      type: 'cannotStart',
      failure: { kind, message: expect.stringMatching(words) },
    });
    expect(await failureOf(hookRun({ command: ['no-such-program'] }))).toMatchObject(
      of('not_found', /in PATH/),
    );
    expect(await failureOf(hookRun({ command: [script] }))).toMatchObject(of('not_permitted', /chmod \+x/));
    chmodSync(script, 0o755);
    expect(await failureOf(hookRun({ command: [script] }))).toMatchObject(of('not_found', /interpreter/));
    const elsewhere = hookRun({ command: ['true'], workingDirectory: join(directory, 'missing') });
    expect(await failureOf(elsewhere)).toMatchObject(of('bad_directory', /missing does not exist/));
  });

  it('is called missing also when a directory of PATH is closed to the node', async () => {
    const directory = temporaryDirectory();
    mkdirSync(join(directory, 'closed'), { mode: 0o400 });
    writeFileSync(join(directory, 'text'), '');
    const environment = { PATH: `${directory}/closed:${directory}` };
    for (const [name, kind] of Object.entries({ missing: 'not_found', text: 'not_permitted' }))
      expect(await failureOf(hookRun({ command: [name], environment }))).toMatchObject({ failure: { kind } });
  });

  it('is refused when it has too many variables, instead of losing some', async () => {
    const environment = Object.fromEntries(
      Array.from({ length: 300 }, (_, index) => [`PARAM_${index}`, 'x'.repeat(4_096)]),
    );
    expect(await failureOf(hookRun({ command: ['true'], environment }))).toMatchObject({
      failure: { kind: 'too_big', message: expect.stringContaining('at most 1000000') },
    });
  });

  it('is none of an app with all params, and with values that fill a payload', async () => {
    const names = Array.from({ length: appParamsMax }, (_, index) => `p${'x'.repeat(58)}${1_000 + index}`);
    const largest = 'x'.repeat(hookVariableBytesMax);
    const environment = hookEnvironment({
      app: 'web',
      operation: 'on_change',
      reason: 'changed',
      groveSeq: Number.MAX_SAFE_INTEGER,
      values: Object.fromEntries(names.map((name, index) => [name, index < 4 ? largest : ''])),
      changes: [{ name: names.join('').slice(0, 63), old_value: largest, new_value: largest }],
    });
    const words = ['x'.repeat(commandBytesMax - 'true'.length - 2)];
    const end = await endOf(openRunner(), hookRun({ command: ['true', ...words], environment }));
    expect(end).toMatchObject({ exitCode: 0 });
    expect(Object.keys(environment)).toHaveLength(appParamsMax + 8);
  });

  it.each([
    ['just within', 0, true],
    ['just above', 1, false],
  ])('is none with earlier values %s their bound', async (_where, above, hasThem) => {
    const value = 'x'.repeat(Math.floor(hookValuesBytesMax / (2 * appParamsMax)) + above);
    const names = Array.from({ length: appParamsMax }, (_, index) => `p${'x'.repeat(58)}${1_000 + index}`);
    const environment = hookEnvironment({
      app: 'web',
      operation: 'on_change',
      reason: 'changed',
      groveSeq: 1,
      values: Object.fromEntries(names.map((name) => [name, value])),
      changes: names.map((name) => ({ name, old_value: value, new_value: value })),
    });
    expect(await endOf(openRunner(), hookRun({ command: ['true'], environment }))).toMatchObject({
      exitCode: 0,
    });
    expect(Object.keys(environment).some((name) => name.startsWith('OLD_PARAM_'))).toBe(hasThem);
  });
});

describe('a command without an end', () => {
  it('is killed when it ignores SIGTERM, with all of its group', async () => {
    const { runner, ready } = patientRunner();
    const script = `trap '' TERM; sleep 600 & echo $!; : > ${ready}; while :; do sleep 1; done`;
    const end = await endOf(runner, shell(script, { timeoutMs: 50 }));
    expect(end).toMatchObject({ exitCode: null, signal: 'SIGKILL', timedOut: true });
    await untilDead(Number(end.output));
  });

  it('has failed when it exits with 0 after its time limit', async () => {
    const { runner, ready } = patientRunner();
    const script = `trap 'exit 0' TERM; sleep 600 & : > ${ready}; wait`;
    expect(await endOf(runner, shell(script, { timeoutMs: 50 }))).toMatchObject({
      exitCode: 0,
      timedOut: true,
    });
  });

  it('is stopped by a cancel', async () => {
    const runner = openRunner();
    const { started, cancel, heard } = listen(runner, shell('sleep 600'));
    const pid = await started;
    cancel();
    await untilDead(pid);
    expect(heard).toEqual([{ type: 'started', pid }]);
  });
});

describe('a command that nothing ends', () => {
  it('a process that SIGKILL cannot end does not delay the end of its run', async () => {
    const manual = new ManualClock();
    const clock = stepped(manual);
    const ready = join(temporaryDirectory(), 'ready');
    const runner = openRunner(clock);
    const script = `trap '' TERM; touch ${ready}; while :; do sleep 1; done`;
    const { heard, over, started } = listen(runner, shell(script, { timeoutMs: 5_000 }));
    const pid = await started;
    await until(() => existsSync(ready));
    // Both in one turn of the event loop, before the process's exit can be reported, as if SIGKILL had no
    // effect.
    manual.advance(5_000 + 2 * hookKillGraceMs - 1);
    expect(heard.map(({ type }) => type)).toEqual(['started']);
    manual.advance(1);
    expect(await over).toMatchObject({
      end: { exitCode: null, signal: null, timedOut: true, leftBehind: true },
    });
    await untilDead(pid);
    expect(heard).toHaveLength(2);
    expect(manual.pending).toBe(0);
  });
});

describe.runIf(isLinux)('a command that forks away', () => {
  /**
   * One process in a new session. It stops itself, because a process that is just starting `sleep` shows no
   * environment.
   */
  const away = (ready: string) => `setsid sh -c ': > ${ready}; kill -STOP $$'`;

  it('ends although the process it left holds its output open; that process lives on and is reported', async () => {
    const { runner, ready } = patientRunner();
    const end = await endOf(runner, shell(`${away(ready)} & echo $!; exit 0`));
    const pid = Number(end.output);
    try {
      expect(end).toMatchObject({ exitCode: 0, timedOut: false, leftBehind: true });
      expect(isAlive(pid)).toBe(true);
    } finally {
      process.kill(pid, 'SIGKILL');
    }
    await untilDead(pid);
  });

  it("kills background processes of the command's own group", async () => {
    const end = await endOf(openRunner(), shell('sleep 600 >/dev/null 2>&1 </dev/null & echo $!; exit 0'));
    expect(end).toMatchObject({ exitCode: 0, leftBehind: true });
    await untilDead(Number(end.output));
  });

  it('leaves a daemon alone that closed all output', async () => {
    const { runner, ready } = patientRunner();
    const end = await endOf(runner, shell(`${away(ready)} >/dev/null 2>&1 </dev/null & echo $!; exit 0`));
    const pid = Number(end.output);
    try {
      expect(end).toMatchObject({ exitCode: 0, leftBehind: false });
      // The run can end before the daemon has made the file, without which the runner cannot close.
      await until(() => existsSync(ready));
      expect(isAlive(pid)).toBe(true);
    } finally {
      process.kill(pid, 'SIGKILL');
    }
  });

  it('ends after the time limit even if a background process keeps the output open', async () => {
    const { runner, ready } = patientRunner();
    const script = `setsid sh -c 'echo $$; : > ${ready}; kill -STOP $$' & sleep 600`;
    const end = await endOf(runner, shell(script, { timeoutMs: 50 }));
    expect(end).toMatchObject({ timedOut: true, leftBehind: true });
    await untilDead(Number(end.output));
  });

  it('is found after the node that started it has gone, wherever it went', async () => {
    const ready = join(temporaryDirectory(), 'ready');
    // Three shells, each the child of the one before, so all exist once the last has made the file.
    const script = `(${away(ready)} & wait) & wait`;
    const { over } = listen(openRunner(), shell(script, { id: 'interrupted' }));
    await until(() => existsSync(ready));
    const killed = new Promise((resolve) => openRunner().stopLeftover('interrupted', resolve));
    expect(await killed).toBe(3);
    const last = await over;
    expect(last).toMatchObject({ end: { signal: 'SIGKILL', timedOut: false } });
  });

  it.each([
    ['a step', 'env -i /bin/sh -c "$0" </dev/null; :'],
    ['the whole command', 'exec env -i /bin/sh -c "$0"'],
  ])('ends although %s has cleared its environment', async (_which, script) => {
    const file = join(temporaryDirectory(), 'pid');
    const step = `sleep 600 & echo $! > ${file}.new; mv ${file}.new ${file}; wait`;
    listen(openRunner(), shell('', { id: 'cleared', command: ['/bin/sh', '-c', script, step] }));
    await until(() => existsSync(file));
    await new Promise((resolve) => openRunner().stopLeftover('cleared', resolve));
    await untilDead(Number(readFileSync(file, 'utf8')));
  });

  it('is not taken for the run of another node', async () => {
    const { started, heard, cancel } = listen(openRunner(), shell('sleep 600', { id: 'shared-id' }));
    await started;
    const stranger = createHookRunner({ clock: systemClock, environment: {}, node: 'stranger' });
    expect(await new Promise((resolve) => stranger.stopLeftover('shared-id', resolve))).toBe(0);
    expect(heard).toHaveLength(1);
    cancel();
  });
});

describe('a command that prints without end', () => {
  it('is kept to the bound, and leaves the node free', async () => {
    let pauses = 0;
    const clock: typeof systemClock = {
      ...systemClock,
      setTimeout: (callback, delayMs) => {
        if (delayMs === 50) pauses += 1;
        return systemClock.setTimeout(callback, delayMs);
      },
    };
    const runner = openRunner(clock, {});
    const end = await endOf(runner, shell('exec yes kia-ora', { timeoutMs: 1_000 }));
    expect(end).toMatchObject({ timedOut: true, outputTruncated: true });
    expect(end.output.length).toBeLessThan(hookOutputBytesMax + 100);
    // After each mebibyte the node reads nothing for 50 ms.
    expect(pauses).toBeGreaterThan(0);
    expect(pauses).toBeLessThanOrEqual(21);
  });

  it('keeps output beyond the amount that is read at once', async () => {
    const end = await endOf(openRunner(), shell('seq 1 400000; echo last >&2'));
    expect(end).toMatchObject({ exitCode: 0, outputTruncated: true });
    expect(end.output.startsWith('1\n2\n3\n')).toBe(true);
    expect(end.output).toContain('\n400000\n');
    expect(end.output).toContain('last\n');
  });
});

describe('many runs', () => {
  it('leave no descriptor, no zombie, no timer and no listener', async () => {
    const runner = openRunner();
    const resources = (): number => process.getActiveResourcesInfo().length;
    const descriptors = (): number => readdirSync('/dev/fd').length;
    await endOf(runner, shell('cat', { stdin: new Uint8Array(100) }));
    // A test file that ran earlier in this process may have left a helper running, like a bundler.
    const others = new Set(isLinux ? childrenOf(process.pid) : []);
    const ownChildren = () => childrenOf(process.pid).filter((pid) => !others.has(pid));
    const before = { resources: resources(), descriptors: descriptors() };
    // Ten commands each. `LEAK_ROUNDS` in the environment runs more.
    const batches = (Number(process.env.LEAK_ROUNDS ?? '') || 200) / 20;
    for (let batch = 0; batch < batches; batch += 1) {
      const kinds = [
        shell('cat', { stdin: new Uint8Array(100) }),
        shell('exit 3'),
        shell('kill -9 $$'),
        shell('sleep 600', { timeoutMs: 20 }),
        hookRun({ command: ['/nonexistent'] }),
      ];
      const runs = [...kinds, ...kinds.map((run) => ({ ...run, id: `${run.id}-again` }))];
      await Promise.all(runs.map((run) => listen(runner, run).over));
    }
    await new Promise((resolve) => systemClock.setTimeout(resolve, 0));
    expect(descriptors()).toBeLessThanOrEqual(before.descriptors);
    expect(resources()).toBeLessThanOrEqual(before.resources);
    // The kernel may still be ending the last child process.
    if (isLinux) await expect.poll(ownChildren).toEqual([]);
  });
});

/** Zombies included. */
function childrenOf(pid: number): readonly string[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .filter((name) => {
      try {
        return readFileSync(`/proc/${name}/stat`, 'utf8').split(') ')[1]?.split(' ')[1] === String(pid);
      } catch {
        return false;
      }
    });
}
