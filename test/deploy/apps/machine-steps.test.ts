/**
 * The steps between an app's files and its running service, with scripts in place of `systemctl` and `sync`.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { systemClock } from '../../../src/daemon/system-ports.ts';
import {
  appDefinitionSchema,
  createHookRunner,
  KeptFiles,
  openAppChanges,
} from '../../../src/deploy/apps/index.ts';
import type { AppValues } from '../../../src/deploy/apps/rules/index.ts';
import type { ChangeOutcome } from '../../../src/deploy/ports.ts';
import { temporaryDirectory } from './fixture.ts';

/**
 * The file `stale` makes systemd ask for a reload, and the file `refusal` makes the reload and `sync` fail
 * with its text.
 */
function machine(fields: (at: (name: string) => string) => object) {
  const directory = temporaryDirectory();
  const at = (name: string) => join(directory, name);
  mkdirSync(at('systemd/system/web.service.d'), { recursive: true });
  const script = (name: string, text: string) =>
    writeFileSync(at(name), `#!/bin/sh\ncd ${directory}\n${text}\n`, { mode: 0o755 });
  script(
    'systemctl',
    `case $* in
      show*ActiveState*) ! test -e active || echo ActiveState=active ;;
      *' stop '*) shift 3; ! cat stuck 2>/dev/null && echo stop "$@" with $(find . -type f -name 'job*' -printf '%f\\n' | sort) >>steps ;;
      show*) if test -e stale; then echo NeedDaemonReload=yes; else echo NeedDaemonReload=no; fi ;;
      *daemon-reload) ! cat refusal 2>/dev/null && rm -f stale && echo daemon-reload >>steps ;;
      *) echo $2 >>steps ;;
    esac`,
  );
  script('sync', '! cat refusal 2>/dev/null && test "$1 $2" = "-f /" && echo sync >>steps');
  script('command', 'echo $OPERATION >>steps');
  const environment = { PATH: `${directory}:/usr/bin:/bin` };
  const changes = openAppChanges({
    directory,
    runner: createHookRunner({ clock: systemClock, environment, node: `steps-${process.pid}` }),
    kept: new KeptFiles(directory, systemClock.now),
    unitDirectories: [at('systemd/system'), at('packaged')],
    warn: (message) => expect.unreachable(message),
  });
  const parse = (more: object) =>
    appDefinitionSchema.parse({
      app: 'web',
      params: [{ name: 'mode' }, { name: 'port' }],
      ...fields(at),
      ...more,
    });
  const task = { id: 'op-1', definition: parse({}), groveSeq: null, changes: [], stamp: null };
  const ended = async (begin: (done: (outcome: ChangeOutcome) => void) => void) => {
    rmSync(at('steps'), { force: true });
    const outcome = await new Promise<ChangeOutcome>(begin);
    return {
      ...outcome,
      steps: existsSync(at('steps')) ? readFileSync(at('steps'), 'utf8').trim().split('\n') : [],
    };
  };
  return {
    at,
    /** Goes on with a signed definition, which deletes the files that it drops. */
    sign(more: object) {
      task.definition = { ...parse(more), signed: { value: '', digest: '', signer: '' } };
    },
    prepare: () => ended((done) => changes.prepare?.(task, { done })),
    change: (values: AppValues, isAfterFailure = false) =>
      ended((done) =>
        changes.change(
          { ...task, values, reason: 'changed', operation: 'on_change', isAfterFailure },
          { done },
        ),
      ),
    undo: (values: AppValues | null) =>
      ended((done) => changes.undo({ ...task, values, reason: 'undo' }, { done })),
  };
}

describe('systemd is reloaded', () => {
  const withDropIn = (at: (name: string) => string) => ({
    render: [
      { target: at('systemd/system/web.service.d/mode.conf'), template: '{{mode}}' },
      { target: at('web.conf'), template: '{{port}}' },
    ],
    on_change: [at('command')],
    restart: { unit: 'web', action: 'reload-or-restart' },
  });
  const restarted = ['daemon-reload', 'on_change', 'restart'];

  it('before the command when a drop-in changed, also in an undo, and the unit then starts anew', async () => {
    const { change, undo } = machine((at) => ({ ...withDropIn(at), confirm: true }));
    expect((await change({ mode: 'a', port: '1' })).steps).toEqual(restarted);
    expect((await change({ mode: 'a', port: '2' })).steps).toEqual(['on_change', 'reload-or-restart']);
    expect((await undo(null)).steps).toEqual(restarted);
  });

  it('by the next attempt when the reload has failed', async () => {
    const { at, change } = machine(withDropIn);
    writeFileSync(at('refusal'), 'Access denied');
    expect(await change({ mode: 'a', port: '1' })).toMatchObject({
      failure: { step: 'restart', message: 'systemctl daemon-reload exited with 1: Access denied' },
      steps: [],
    });
    rmSync(at('refusal'));
    expect((await change({ mode: 'a', port: '1' }, true)).steps).toEqual(restarted);
  });

  it('before the restart when it asks for that, and a user who may only restart is warned', async () => {
    const { at, change } = machine(() => ({ restart: { unit: 'web' } }));
    writeFileSync(at('stale'), '');
    writeFileSync(at('refusal'), 'Interactive authentication required.');
    expect(await change({})).toMatchObject({
      failure: null,
      remarks: [expect.stringContaining('daemon-reload')],
      steps: ['restart'],
    });
    writeFileSync(at('refusal'), 'Refusing to reload, not enough space available on /run/systemd');
    expect(await change({})).toMatchObject({ failure: { step: 'restart' }, steps: [] });
    rmSync(at('refusal'));
    expect((await change({})).steps).toEqual(['daemon-reload', 'restart']);
  });
});

describe('a unit whose file is deleted', () => {
  async function running({ unit = 'job.service', confirm = false } = {}) {
    const made = machine((at) => ({
      render: [`systemd/system/${unit}`, 'job.yaml'].map((name) => ({ target: at(name), template: 'x' })),
      confirm,
    }));
    made.sign({});
    await made.change({});
    writeFileSync(made.at('active'), '');
    return made;
  }
  const stopped = ['stop job.service with job.service job.yaml', 'daemon-reload'];

  it('is stopped with all dropped files there, and only once the check has passed without them', async () => {
    const { at, sign, change } = await running();
    sign({ render: [], check: ['test', '-e', at('job.yaml')] });
    expect(await change({})).toMatchObject({ failure: { step: 'check' }, isTouched: false, steps: [] });
    sign({ render: [], check: ['test', '!', '-e', at('job.yaml')] });
    expect(await change({})).toMatchObject({ failure: null, steps: stopped });
    expect(existsSync(at('systemd/system/job.service'))).toBe(false);
  });

  it('is stopped by the undo of the change that created it, a template with all its instances', async () => {
    expect((await (await running({ confirm: true })).undo(null)).steps).toEqual(stopped);
    expect((await (await running({ unit: 'job@.service', confirm: true })).undo(null)).steps[0]).toContain(
      'stop job@*.service',
    );
  });

  it('runs on when a package has a unit of that name', async () => {
    const { at, sign, change } = await running();
    mkdirSync(at('packaged'));
    writeFileSync(at('packaged/job.service'), '');
    sign({ render: [] });
    expect(await change({})).toMatchObject({ failure: null, steps: ['daemon-reload'] });
  });

  it('is stopped when a refused change takes the unconfirmed one before it back', async () => {
    const { sign, change } = await running({ confirm: true });
    sign({ check: ['false'], on_change: ['true'] });
    expect((await change({}, true)).steps).toEqual([stopped[0]]);
  });

  const message = 'systemctl stop job.service exited with 1: Operation refused';

  it('keeps its file and fails the change when it does not stop', async () => {
    const { at, sign, change } = await running();
    writeFileSync(at('stuck'), 'Operation refused');
    sign({ render: [] });
    expect(await change({})).toMatchObject({ failure: { message }, isTouched: true });
    expect(existsSync(at('systemd/system/job.service'))).toBe(true);
  });

  it('does not block an undo when stopping the unit fails', async () => {
    const { at, undo } = await running({ confirm: true });
    writeFileSync(at('stuck'), 'Operation refused');
    expect(await undo(null)).toMatchObject({ failure: null, remarks: [message] });
    expect(existsSync(at('systemd/system/job.service'))).toBe(false);
  });
});

it("prepare is done only when the disks have its work, and a system app's change waits for them too", async () => {
  const { at, prepare, change } = machine((path) => ({
    user: 'root',
    prepare: [path('command')],
    on_change: [path('command')],
  }));
  expect(await prepare()).toMatchObject({ failure: null, steps: ['prepare', 'sync'] });
  expect(await change({})).toMatchObject({ failure: null, steps: ['on_change', 'sync'] });
  writeFileSync(at('refusal'), 'Input/output error');
  const message = expect.stringContaining('may not be on the disk: sync exited with 1');
  expect(await prepare()).toMatchObject({ failure: { step: 'prepare', message } });
  expect(await change({})).toMatchObject({ failure: null, remarks: [message] });
});

it('a command gets every value, or the change fails and says why', async () => {
  const names = Array.from({ length: 16 }, (_, index) => `list${index}`);
  const { change } = machine(() => ({
    params: names.map((name) => ({ name })),
    on_change: ['sh', '-c', 'printf %s "$PARAM_LIST0" | wc -c'],
  }));
  const list = 'x'.repeat(65_536);
  expect(await change({ list0: list })).toMatchObject({ failure: null, output: '65536\n' });
  expect(await change(Object.fromEntries(names.map((name) => [name, list])))).toMatchObject({
    failure: { message: expect.stringContaining("Shorten the app's values") },
  });
});
