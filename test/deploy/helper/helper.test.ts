/**
 * The helper: the contract of the port through its client, and what a caller who writes its own lines can
 * get.
 */
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  lchownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { appDefinitionSchema, definitionToJson } from '../../../src/deploy/apps/index.ts';
import { callBytesMax } from '../../../src/deploy/helper/call-stream.ts';
import { createHelperClient, portOf } from '../../../src/deploy/helper/index.ts';
import { appChangesContract } from '../../contract/app-changes-contract.ts';
import { helperPlace, isRoot, ownUser } from './helper-fixture.ts';

appChangesContract('changes through the helper', () => {
  const place = helperPlace();
  const open = () => portOf(createHelperClient(place.start()).perform);
  return {
    changes: open(),
    work: place.work,
    define: (definition) => {
      place.install(definitionToJson({ ...definition, user: ownUser }));
      return { ...definition, user: ownUser };
    },
    uninstall: (app) => rmSync(join(place.apps, `${app}.json`)),
    reopen: open,
  };
});

describe('a caller of the helper', () => {
  let place: ReturnType<typeof helperPlace>;
  let socket: string;
  const path = (name: string) => join(place.work, name);
  const shell = (script: string) => ({ command: ['/bin/sh', '-c', script], working_directory: place.work });
  const install = (fields: object = {}) =>
    place.install({
      app: 'web',
      user: ownUser,
      params: [{ name: 'size', required: true, pattern: '[0-9]+' }, { name: 'note' }],
      render: [{ target: path('web.conf'), template: '{{size}}' }],
      on_change: shell('echo "$OLD_VALUE>$NEW_VALUE" >> ran'),
      ...fields,
    });
  const task = { id: 'op-1', app: 'web' };
  const news = { reason: 'changed', groveSeq: 1, changes: [], operation: 'on_change', isAfterFailure: false };
  const change = { method: 'change', ...task, ...news, values: { size: '1' } };
  const refused = (words: string) => ({ type: 'refused', message: expect.stringContaining(words) });
  const succeeded = { type: 'ended', outcome: { failure: null } };

  /** The last answer to each call. */
  async function askAll(...calls: readonly object[]): Promise<unknown[]> {
    const stream = connect(socket);
    stream.write(calls.map((call, task) => `${JSON.stringify({ type: 'call', task, call })}\n`).join(''));
    const answers = new Map<number, unknown>();
    for await (const line of createInterface({ input: stream })) {
      const { task, answer } = JSON.parse(line);
      if (answer.type !== 'begins') answers.set(task, answer);
      if (answers.size === calls.length) break;
    }
    stream.end();
    return calls.map((_call, task) => answers.get(task));
  }
  const ask = async (call: object) => (await askAll(call))[0];

  beforeEach(() => {
    place = helperPlace();
    socket = place.start();
    install();
  });

  it.each([
    ['another app', { app: 'other' }, 'has no system app other'],
    ['an app without user', { app: 'plain' }, 'has no system app plain'],
    ['a path as the app', { app: '../apps/web' }, 'no request'],
    ['a path as the id', { id: '../x' }, 'no request'],
    ['a definition', { definition: { app: 'web', on_change: ['true'] } }, 'no request'],
    ['a variable', { environment: { PATH: '.' } }, 'no request'],
    ['a text as the reason', { reason: 'x y' }, 'no request'],
    ['another method', { method: 'run' }, 'no request'],
    ['another param', { values: { size: '1', path: 'x' } }, 'has no param path'],
    ['a value against the pattern', { values: { size: '1;' } }, 'does not match the pattern'],
    ['two lines of text', { values: { size: '1', note: 'a\nb' } }, 'the value of note'],
    ['a long value', { values: { size: '1'.repeat(65_537) } }, 'the value of size'],
    ['no required value', { values: { size: null } }, 'size is required'],
  ])('gets nothing run or written with %s', async (_what, fields, words) => {
    place.install({ app: 'plain', on_change: shell('touch ran') });
    expect(await ask({ ...change, ...fields })).toEqual(refused(words));
    expect(readdirSync(place.work)).toEqual([]);
  });

  it('cannot pass an unfit value in an undo, a probe or as an old value', async () => {
    const values = { size: 'x' };
    const undo = { method: 'undo', ...task, reason: 'undo', groveSeq: null, changes: [], values };
    const unfit = refused('does not match');
    expect(await askAll(undo, { method: 'confirm', ...task, step: 'probe', values })).toEqual([unfit, unfit]);
    expect(await ask({ ...change, changes: [{ name: 'size', old_value: 'x' }] })).toMatchObject(succeeded);
    expect(readFileSync(path('ran'), 'utf8')).toBe('>1\n');
  });

  it('gets a change undone without its last good values when they do not fit the new definition', async () => {
    await ask(change);
    install({ params: [{ name: 'size', pattern: '[a-z]+' }], confirm: true });
    await ask({ ...change, values: { size: 'x' } });
    const undo = {
      method: 'undo',
      ...task,
      reason: 'undo',
      groveSeq: null,
      changes: [],
      values: { size: '1' },
    };
    expect(await ask(undo)).toMatchObject(succeeded);
    expect(readFileSync(path('web.conf'), 'utf8')).toBe('1');
    expect(readFileSync(path('ran'), 'utf8')).toMatch(/^x>$/m);
  });

  it.each([
    ['is no JSON', () => 'hello\n'],
    ['is no order', () => '{"type":"exec"}\n'],
    ['has a key twice', () => '{"type":"stop","task":1,"task":2}\n'],
    ['has the key __proto__', () => '{"type":"call","task":1,"call":{"__proto__":{}}}\n'],
    ['has too many values', () => `{"type":"call","task":1,"call":[${'0,'.repeat(20_000)}0]}\n`],
    ['does not end', () => Buffer.alloc(callBytesMax + 1, 'x')],
  ])('loses its connection after a line that %s, and the helper goes on', async (_how, line) => {
    const stream = connect(socket).resume();
    stream.write(line());
    await once(stream, 'close');
    expect(await ask(change)).toMatchObject(succeeded);
  });

  it('may give a value to a param named prototype', async () => {
    install({
      params: [{ name: 'prototype' }],
      render: [{ target: path('web.conf'), template: '{{prototype}}' }],
    });
    expect(await ask({ ...change, values: { prototype: 'yes' } })).toMatchObject(succeeded);
    expect(readFileSync(path('web.conf'), 'utf8')).toBe('yes');
  });

  it('learns that a file differs, and not what is in it', async () => {
    writeFileSync(path('web.conf'), 'private words');
    const answer = await ask({ method: 'compare', ...task, values: { size: '1' }, remembers: false });
    expect(answer).toMatchObject({ comparison: { files: [{ outcome: { result: { state: 'differs' } } }] } });
    expect(JSON.stringify(answer)).not.toContain('private words');
  });

  it('gets install run once, until the definition was taken away', async () => {
    const fields = { install: shell('echo installed >> ran') };
    install(fields);
    const again = { ...change, operation: 'install' };
    expect(await askAll(again, again)).toMatchObject([succeeded, refused('being installed')]);
    await ask({ method: 'forget', ...task });
    socket = place.start();
    expect(await ask(again)).toMatchObject(succeeded);
    expect(readFileSync(path('ran'), 'utf8')).toBe('installed\n');
    rmSync(join(place.apps, 'web.json'));
    await ask({ method: 'forget', ...task });
    install(fields);
    await ask(again);
    expect(readFileSync(path('ran'), 'utf8')).toBe('installed\ninstalled\n');
  });

  it('gets no second install while the command of a cancelled one still runs', async () => {
    const awaitsGo = 'for i in $(seq 200); do test -e go && break; sleep 0.05; done';
    install({ install: shell(`trap '' TERM; echo began >> ran; ${awaitsGo}`) });
    const again = { ...change, operation: 'install' };
    const stream = connect(socket).resume();
    stream.write(`${JSON.stringify({ type: 'call', task: 1, call: again })}\n`);
    await expect.poll(() => readdirSync(place.work)).toContain('ran');
    stream.end(`${JSON.stringify({ type: 'cancel', task: 1 })}\n`);
    await once(stream, 'close');
    expect(await ask(again)).toEqual(refused('being installed'));
    writeFileSync(path('go'), '');
    await expect.poll(() => ask(again)).toMatchObject(succeeded);
    expect(readFileSync(path('ran'), 'utf8')).toBe('began\n');
  });

  // g[verify actuation.exited]
  it('causes no second install by disconnecting during the flush', async () => {
    install({ install: shell('echo installed >> ran') });
    writeFileSync(path('sync'), `#!/bin/sh\ntest -e ${path('fast')} || exec sleep 60\n`, { mode: 0o755 });
    socket = place.start({ PATH: `${place.work}:/usr/bin:/bin` });
    const stream = connect(socket);
    stream.write(`${JSON.stringify({ type: 'call', task: 1, call: { ...change, operation: 'install' } })}\n`);
    for await (const line of createInterface({ input: stream })) if (line.includes('"flush"')) break;
    await once(stream.resume().end(), 'close');
    writeFileSync(path('fast'), '');
    await expect.poll(() => ask(change)).toMatchObject(succeeded);
    expect(readFileSync(path('ran'), 'utf8')).toBe('installed\n>\n');
  });

  // g[verify actuation.exited]
  it('is sent no success of `on_change` when only the preceding install succeeded', async () => {
    install({ install: shell('true'), on_change: shell('false') });
    const stream = connect(socket);
    stream.write(`${JSON.stringify({ type: 'call', task: 1, call: change })}\n`);
    const steps: string[] = [];
    for await (const line of createInterface({ input: stream })) {
      if (!line.includes('"begins"')) break;
      steps.push(JSON.parse(line).answer.step);
    }
    expect(steps).toEqual(['command', 'command']);
  });

  it('cannot drop the last good files while the definition is installed or has a mistake', async () => {
    await ask(change);
    install({ confirm: true });
    await ask({ ...change, values: { size: '2' } });
    expect(await ask({ method: 'forget', ...task })).toEqual(refused('is still installed'));
    install({ confirn: true });
    expect(await ask({ method: 'forget', ...task })).toEqual(refused('web.json'));
    install({ confirm: true });
    await ask({ method: 'undo', ...task, reason: 'undo', groveSeq: null, changes: [], values: null });
    expect(readFileSync(path('web.conf'), 'utf8')).toBe('1');
  });

  it('gets no other command run before install has succeeded', async () => {
    install({ install: shell('test -e may && echo installed >> ran') });
    const undo = {
      method: 'undo',
      ...task,
      reason: 'undo',
      groveSeq: null,
      changes: [],
      values: { size: '1' },
    };
    expect(await ask(undo)).toEqual(refused('not installed'));
    expect(await ask(change)).toMatchObject({ outcome: { failure: { step: 'install' } } });
    writeFileSync(path('may'), '');
    expect(await ask(change)).toMatchObject(succeeded);
    expect(readFileSync(path('ran'), 'utf8')).toBe('installed\n>\n');
  });

  it.each(['web.json', '.'])('is refused while others can write %s of the definitions', async (name) => {
    chmodSync(join(place.apps, name), 0o777);
    expect(await ask(change)).toEqual(refused('other users can write'));
    expect(readdirSync(place.work)).toEqual([]);
  });

  it.each([
    ['a target', () => ({ render: [{ target: path('open/web.conf'), template: 'x' }] })],
    ['a target behind a link', () => ({ render: [{ target: path('link/web.conf'), template: 'x' }] })],
    ['a template', () => ({ render: [{ target: path('web.conf'), template_file: path('open/file') }] })],
    ['a program', () => ({ on_change: [path('open/file')] })],
    ['a script', () => ({ check: ['sh', '-e', path('open/file')] })],
    [
      'a working directory',
      () => ({ confirm: { command: { command: ['true'], working_directory: path('open') } } }),
    ],
    ['a script behind env', () => ({ check: ['env', 'A=1', 'sh', path('open/file')] })],
    ['a pid file', () => ({ signal: { pid_file: path('open/file') } })],
  ])('is refused %s in a directory that others can write', async (_what, fields) => {
    mkdirSync(path('open'));
    chmodSync(path('open'), 0o777);
    symlinkSync('open', path('link'));
    writeFileSync(path('open/file'), '#!/bin/sh\n', { mode: 0o755 });
    install(fields());
    expect(await ask(change)).toEqual(refused(`chmod go-w ${path('open')}`));
    expect(readdirSync(place.work, { recursive: true })).not.toContainEqual(
      expect.stringMatching(/conf|ran/),
    );
  });

  it.skipIf(!isRoot)("follows root's link in a directory like /tmp, and not another user's", async () => {
    chmodSync(place.work, 0o1777);
    mkdirSync(path('real'), { mode: 0o755 });
    symlinkSync('real', path('link'));
    install({ render: [{ target: path('link/web.conf'), template: '{{size}}' }] });
    expect(await ask(change)).toMatchObject(succeeded);
    lchownSync(path('link'), 65_534, 65_534);
    expect(await ask({ ...change, values: { size: '2' } })).toEqual(refused(`${path('link')} belongs to`));
    lchownSync(path('link'), 0, 0);
    chownSync(path('real'), 65_534, 65_534);
    expect(await ask({ ...change, values: { size: '2' } })).toEqual(refused(`${path('real')} belongs to`));
    expect(readFileSync(path('real/web.conf'), 'utf8')).toBe('1');
  });

  it('does not write through a link that stands in the place of the target', async () => {
    writeFileSync(path('other'), 'kept');
    symlinkSync('other', path('web.conf'));
    expect(await ask(change)).toMatchObject({ outcome: { failure: { step: 'render' } } });
    expect(readFileSync(path('other'), 'utf8')).toBe('kept');
  });

  it('is told that nothing was touched when systemd drops its connection, because the helper cannot start', async () => {
    const systemd = createServer({ pauseOnConnect: true }, (socket) => socket.destroy()).listen(
      path('dead.sock'),
    );
    onTestFinished(() => void systemd.close());
    await once(systemd, 'listening');
    const changes = portOf(createHelperClient(path('dead.sock')).perform);
    const definition = appDefinitionSchema.parse({ app: 'web', user: ownUser });
    expect(await new Promise((done) => changes.recover({ id: 'op-1', definition }, { done }))).toMatchObject({
      failure: { message: expect.stringContaining('did not start') },
      isTouched: false,
    });
  });

  it('is told what to run when there is no helper, and that nothing was touched', async () => {
    const changes = portOf(createHelperClient(path('none.sock')).perform);
    const definition = appDefinitionSchema.parse({ app: 'web', user: ownUser });
    expect(await new Promise((done) => changes.recover({ id: 'op-1', definition }, { done }))).toMatchObject({
      failure: { message: expect.stringContaining('systemctl restart seedling-helper.socket') },
      isTouched: false,
    });
  });
});
