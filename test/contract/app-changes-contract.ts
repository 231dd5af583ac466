/** What every implementation of the port for changes of apps must do, shown with real files and commands. */

import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import type { AppDefinition, AppValues } from '../../src/deploy/apps/rules/index.ts';
import type { AppChanges, ChangeHandler, ChangeOutcome, Comparison } from '../../src/deploy/ports.ts';
import { longRun } from '../long-run.ts';

export interface ChangesHarness {
  readonly changes: AppChanges;
  /** For the files of the app. */
  readonly work: string;
  /** Makes a definition known to the implementation, and returns it as the node would hold it. */
  define(definition: AppDefinition): AppDefinition;
  /** Takes it away again, where the implementation holds definitions of its own. */
  uninstall?(app: string): void;
  /** Another process with the same directory, as after a crash. The earlier process gets no notice. */
  reopen(): AppChanges;
}

export function appChangesContract(name: string, open: () => ChangesHarness | Promise<ChangesHarness>): void {
  let harness: ChangesHarness;
  let definition: AppDefinition;
  let tasks = 0;
  const path = (file: string) => join(harness.work, file);
  const read = (file: string) => (existsSync(path(file)) ? readFileSync(path(file), 'utf8') : null);
  const files = () => [read('a.conf'), read('b.conf')];
  const shell = (script: string) => ({ command: ['/bin/sh', '-c', script], working_directory: harness.work });
  const file = (target: string, more = {}) => ({ target: path(target), template: '{{size}}', ...more });

  function define(fields: object = {}): void {
    const on_change = shell('echo "$REASON $OLD_VALUE>$PARAM_SIZE" >> ran');
    const render = [file('a.conf'), file('b.conf')];
    const whole = { app: 'web', params: [{ name: 'size' }], render, on_change, ...fields };
    definition = harness.define(appDefinitionSchema.parse(whole));
  }

  const task = () => {
    tasks += 1;
    return { id: `op-${tasks}`, definition };
  };
  const ended = (begin: (handler: ChangeHandler) => unknown) =>
    new Promise<ChangeOutcome>((done) => void begin({ done }));
  const request = (size: string) => {
    const news = { reason: 'changed', groveSeq: 7, stamp: null, isAfterFailure: false } as const;
    const changes = [{ name: 'size', old_value: null, new_value: size }];
    return { ...task(), ...news, operation: 'on_change', values: { size }, changes } as const;
  };
  const change = (size: string) => ended((handler) => harness.changes.change(request(size), handler));
  const confirm = (step: 'probe' | 'accept', size: string) =>
    ended((handler) => harness.changes.confirm({ ...task(), values: { size }, step }, handler));
  const undo = (values: AppValues | null, changes = harness.changes) =>
    ended((handler) =>
      changes.undo({ ...task(), values, reason: 'undo', groveSeq: null, changes: [], stamp: null }, handler),
    );
  const compare = (size: string) =>
    new Promise<Comparison>((done) => {
      harness.changes.compare({ ...task(), values: { size }, stamp: null, remembers: true }, done);
    });

  describe(name, () => {
    beforeEach(async () => {
      harness = await open();
    });

    it('writes all files and then runs the command', async () => {
      define();
      expect(await change('1')).toMatchObject({ failure: null, isTouched: true, exitCode: 0 });
      expect([...files(), read('ran')]).toEqual(['1', '1', 'changed >1\n']);
    });

    it.each([
      ['cannot be rendered', () => ({ target: path('b.conf'), template_file: path('missing') })],
      ['cannot be written', () => file('missing/b.conf')],
    ])('replaces no file when the last one %s', async (_how, last) => {
      writeFileSync(path('a.conf'), 'before', { mode: 0o640 });
      define({ render: [file('a.conf'), last()] });
      expect(await change('1')).toMatchObject({ failure: { step: 'render' }, isTouched: false });
      expect([...files(), read('ran')]).toEqual(['before', null, null]);
      expect(statSync(path('a.conf')).mode & 0o777).toBe(0o640);
    });

    it('shows the candidate to the check of a file before any file is replaced', async () => {
      const check = shell(
        'echo "$(cat a.conf) $(basename {{file}}) $(cat {{file}})" >> seen; grep -qx "[0-9]" {{file}}',
      );
      define({ render: [file('a.conf'), file('b.conf', { check })] });
      await change('1');
      const failure = { step: 'check', message: `the check of ${path('b.conf')} exited with 1` };
      expect(await change('x')).toMatchObject({ failure, isTouched: false });
      expect([...files(), read('seen'), read('ran')]).toEqual([
        '1',
        '1',
        ' b.conf 1\n1 b.conf x\n1 b.conf 1\n',
        'changed >1\n',
      ]);
    });

    it('puts the files back and runs nothing when the check of the app fails', async () => {
      define({ check: shell('echo looked; cat a.conf b.conf | grep -qx "[0-9]*"') });
      expect(await change('x')).toMatchObject({
        failure: { step: 'check' },
        isTouched: false,
        output: 'looked\n',
      });
      expect(files()).toEqual([null, null]);
      await change('1');
      await change('x');
      expect([...files(), read('ran')]).toEqual(['1', '1', 'changed >1\n']);
    });

    it.each([
      [
        'names a value and the target',
        () => [file('a.conf', { check: shell(`grep -x "[0-9]" ${path('a.conf')} | grep "$PARAM_SIZE"`) })],
      ],
      [
        'names a value and not the target',
        () => [file('a.conf', { check: shell('test "$PARAM_SIZE" && grep -qx "[0-9]" a.conf') })],
      ],
      ['lacks {{file}}', () => [file('a.conf', { check: shell('grep -qx "[0-9]" a.conf') })]],
      [
        'belongs to a file that includes it',
        () => [
          file('a.conf'),
          file('b.conf', { template: 'a.conf', check: shell('grep -qx "[0-9]" $(cat {{file}})') }),
        ],
      ],
    ])('replaces a broken file, and refuses a new one, with a check that %s', async (_how, render) => {
      define({ render: render() });
      writeFileSync(path('b.conf'), 'a.conf');
      writeFileSync(path('a.conf'), '1');
      await change('1');
      for (const fix of [() => change('1'), () => undo({ size: '1' })]) {
        writeFileSync(path('a.conf'), 'broken');
        expect([(await fix()).failure, read('a.conf')]).toEqual([null, '1']);
      }
      expect(await change('x')).toMatchObject({ failure: { step: 'check' }, isTouched: false });
      expect(read('a.conf')).toBe('1');
    });

    it('returns to the last good files although the check of one reads a broken other one', async () => {
      const check = shell('test -s {{file}} && ! grep -qs x a.conf');
      define({ confirm: true, render: [file('a.conf'), file('b.conf', { check })] });
      await change('1');
      await confirm('accept', '1');
      await change('x');
      expect(files()).toEqual(['x', 'x']);
      expect([(await change('1')).failure, ...files()]).toEqual([null, '1', '1']);
    });

    it.each([{}, { confirm: true }])(
      'repairs a broken file that became the last good one, with %j',
      async (more) => {
        const check = shell('test -s {{file}} && ! grep -qs x a.conf');
        define({ ...more, render: [file('a.conf'), file('b.conf', { check })] });
        for (const size of ['1', 'x', '1', 'x', '2']) {
          expect(await change(size)).toMatchObject({ failure: null, checks: [{ passed: true }] });
          if ('confirm' in more) await confirm('accept', size);
          expect(files()).toEqual([size, size]);
        }
      },
    );

    it('adds a file whose check reads a broken other one, and never places a refused new file', async () => {
      const check = shell('cat b.conf >> seen; grep -qx "[0-9]" {{file}} && ! grep -q x a.conf');
      define({ render: [file('a.conf')] });
      await change('x');
      define({ render: [file('a.conf'), file('b.conf', { check })] });
      expect([(await change('y')).failure?.step, ...files(), read('seen')]).toEqual(['check', 'x', null, '']);
      expect([(await change('1')).failure, ...files()]).toEqual([null, '1', '1']);
    });

    it('replaces a broken file on which the check hangs', async () => {
      const check = { ...shell('! grep -qs x a.conf || exec tail -f /dev/null'), timeout_ms: 2_000 };
      define({ render: [file('a.conf')] });
      await change('x');
      define({ render: [file('a.conf', { check })] });
      expect([(await change('1')).failure, read('a.conf')]).toEqual([null, '1']);
    });

    it('replaces a broken script that keeps the check from starting', async () => {
      const script = file('a.conf', { template: '#!/bin/{{size}}\n', mode: '0755' });
      define({ render: [script, file('b.conf')] });
      await change('missing');
      define({ render: [script, file('b.conf', { check: [path('a.conf'), '{{file}}'] })] });
      expect([(await change('sh')).failure, read('b.conf')]).toEqual([null, 'sh']);
    });

    it('replaces a broken file that the earlier values cannot give again', async () => {
      define({ render: [file('a.conf', { check: shell('test -e {{file}} && ! grep -qs x a.conf') })] });
      await change('1');
      writeFileSync(path('a.conf'), 'x');
      const changes = [{ name: 'size', old_value: 'two\nlines', new_value: '2' }];
      const outcome = await ended((handler) => harness.changes.change({ ...request('2'), changes }, handler));
      expect([outcome.failure, read('a.conf')]).toEqual([null, '2']);
    });

    it('runs a check of a value before its file is written, also in a script of its own', async () => {
      writeFileSync(path('guard'), 'cat a.conf >> seen; test "$PARAM_SIZE" = 1');
      define({ render: [file('a.conf', { check: shell('. ./guard') })] });
      expect(await change('x')).toMatchObject({ failure: { step: 'check' } });
      expect(await change('1')).toMatchObject({ failure: null });
      const changes = [{ name: 'size', old_value: '1', new_value: 'x' }];
      const refused = await ended((handler) => harness.changes.change({ ...request('x'), changes }, handler));
      expect(refused).toMatchObject({ failure: { step: 'check' }, exitCode: 1 });
      expect(read('seen')).not.toContain('x');
    });

    it("shows a check nobody's edit, and leaves no refused file after an undo", async () => {
      const check = shell('cat {{file}} >> seen; grep -qx "[0-9]" {{file}}');
      define({ render: [file('a.conf', { check })] });
      await change('1');
      writeFileSync(path('a.conf'), 'edit');
      for (const _try of [1, 2])
        expect([(await undo({ size: 'x' })).failure?.step, read('a.conf')]).toEqual(['check', 'edit']);
      expect(read('seen')).not.toContain('edit');
    });

    // g[verify capacity.bounds]
    longRun.it('changes and undoes a file whose values fill the highest capacity', async () => {
      const names = Array.from({ length: 128 }, (_, index) => `part-${index}`);
      const valuesOf = (letter: string) =>
        Object.fromEntries(names.map((name) => [name, letter.repeat(65_000)]));
      const render = [file('a.conf', { template: names.map((name) => `{{${name}}}`).join('') })];
      define({ params: names.map((name) => ({ name })), render, on_change: null, confirm: true });
      const [good, bad] = [valuesOf('a'), valuesOf('b')];
      await ended((handler) =>
        harness.changes.change({ ...request(''), values: good, changes: [] }, handler),
      );
      await ended((handler) => harness.changes.confirm({ ...task(), values: good, step: 'accept' }, handler));
      const changes = names.map((name) => ({
        name,
        old_value: good[name] ?? '',
        new_value: bad[name] ?? '',
      }));
      const changed = await ended((handler) =>
        harness.changes.change({ ...request(''), values: bad, changes }, handler),
      );
      expect([changed.failure, read('a.conf')?.lastIndexOf('b')]).toEqual([null, 8_319_999]);
      expect([(await undo(good)).failure, read('a.conf')?.lastIndexOf('a')]).toEqual([null, 8_319_999]);
    });

    it('leaves the new files when the command fails', async () => {
      define({ on_change: shell('exit 3') });
      const failure = { step: 'on_change', message: 'on_change exited with 3' };
      expect(await change('1')).toMatchObject({ failure, isTouched: true, exitCode: 3 });
      expect(files()).toEqual(['1', '1']);
    });

    it('undoes two unconfirmed changes to the confirmed one, also in another process', async () => {
      define({ confirm: true });
      await change('1');
      await confirm('accept', '1');
      await change('2');
      await change('3');
      expect(await undo({ size: '1' }, harness.reopen())).toMatchObject({ failure: null });
      expect([...files(), read('ran')]).toEqual([
        '1',
        '1',
        'changed >1\nchanged >2\nchanged 2>3\nundo 3>1\n',
      ]);
    });

    it('undoes a first change to the earlier files, and takes new ones away', async () => {
      writeFileSync(path('a.conf'), 'before');
      define({ confirm: true });
      await change('1');
      expect(await undo(null)).toMatchObject({ failure: null });
      expect([...files(), read('ran')]).toEqual(['before', null, 'changed >1\nundo 1>\n']);
    });

    it('undoes a wrong template although the values are the last good ones', async () => {
      define({ confirm: true });
      await change('1');
      await confirm('accept', '1');
      define({ confirm: true, render: [file('a.conf', { template: 'wrong' }), file('b.conf')] });
      await change('1');
      await undo({ size: '1' });
      expect(files()).toEqual(['1', '1']);
    });

    it('runs the health check of the last good definition when the request names that one', async () => {
      define({ confirm: { command: ['/bin/true'] } });
      const good = { definition, isEarlierDefinition: true, values: { size: '1' } };
      await change('1');
      await confirm('accept', '1');
      define({ confirm: { command: ['/bin/false'] } });
      const changes = harness.reopen();
      const outcome = await ended((handler) =>
        changes.confirm({ ...task(), ...good, step: 'probe' }, handler),
      );
      expect(outcome.failure).toBeNull();
    });

    // g[verify change.last-good]
    it('undoes a definition with the last good one, whose template is gone and whose file was edited', async () => {
      writeFileSync(path('a.tpl'), 'good {{size}}\n', { mode: 0o644 });
      define({ confirm: true, render: [{ target: path('a.conf'), template_file: path('a.tpl') }] });
      const good = { definition, isEarlierDefinition: true, values: { size: '1' }, stamp: null };
      await change('1');
      await confirm('accept', '1');
      rmSync(path('a.tpl'));
      writeFileSync(path('a.conf'), 'by hand');
      define({ confirm: true, on_change: shell('exit 3') });
      await change('2');
      const changes = harness.reopen();
      await ended((handler) =>
        changes.undo({ ...task(), ...good, reason: 'undo', groveSeq: null, changes: [] }, handler),
      );
      expect([...files(), read('ran')]).toEqual(['good 1\n', null, 'changed >1\nundo 2>1\n']);
      const compared = () =>
        new Promise<Comparison>((done) => changes.compare({ ...task(), ...good, remembers: true }, done));
      expect((await compared()).files).toMatchObject([{ outcome: { result: { state: 'same' } } }]);
      writeFileSync(path('a.conf'), 'by hand');
      expect((await compared()).files).toMatchObject([{ outcome: { result: { byOthers: true } } }]);
    });

    // g[verify change.last-good]
    it.each(['before', 'after'])(
      'undoes a template when a value that changed no file came %s the last confirmation',
      async (when) => {
        writeFileSync(path('a.tpl'), 'good', { mode: 0o644 });
        const render = [{ target: path('a.conf'), template_file: path('a.tpl') }];
        define({ confirm: true, on_change: null, render });
        await change('1');
        if (when === 'after') await confirm('accept', '1');
        await change('2');
        if (when === 'before') await confirm('accept', '2');
        writeFileSync(path('a.tpl'), 'broken');
        await change('2');
        expect(read('a.conf')).toBe('broken');
        await undo({ size: '2' });
        expect(read('a.conf')).toBe('good');
      },
    );

    // g[verify change.repair]
    it('says when the last good values give other files', async () => {
      define({ confirm: true });
      await change('1');
      await confirm('accept', '1');
      expect(await change('1')).not.toHaveProperty('hasNewFiles');
      define({ confirm: true, render: [file('a.conf', { template: 'other' }), file('b.conf')] });
      expect(await change('1')).toMatchObject({ hasNewFiles: true });
    });

    it('runs diagnose with the values and without the known secrets in its output', async () => {
      define({ diagnose: shell('echo "$OPERATION $PARAM_SIZE takahe"; exit 3') });
      const request = { ...task(), values: { size: '1' }, knownSecrets: ['takahe'] };
      expect(await ended((handler) => harness.changes.diagnose?.(request, handler))).toMatchObject({
        output: 'diagnose 1 [secret]\n',
        exitCode: 3,
        isTouched: false,
      });
    });

    it('runs on_first_undo in place of the command, unless there are last good values', async () => {
      define({ confirm: true, on_first_undo: shell('test -e a.conf || echo "$OPERATION" >> ran') });
      await change('1');
      expect(await undo(null)).toMatchObject({ failure: null });
      await change('2');
      await undo({ size: '1' });
      expect(read('ran')).toBe('changed >1\non_first_undo\nchanged >2\nundo 2>1\n');
    });

    it('runs prepare without values, and writes no file', async () => {
      define({
        params: [{ name: 'size', default_value: '1' }],
        prepare: shell('echo "$OPERATION$PARAM_SIZE"'),
      });
      const outcome = await ended((handler) => harness.changes.prepare?.(task(), handler));
      expect([outcome.output, ...files()]).toEqual(['prepare\n', null, null]);
    });

    it('renders the last good values when the journal has no files', async () => {
      define();
      await change('2');
      await undo({ size: '1' });
      expect(files()).toEqual(['1', '1']);
    });

    it('forgets the earlier files of a removed app', async () => {
      define({ confirm: true });
      await change('1');
      harness.uninstall?.(task().definition.name);
      await ended((handler) => harness.changes.forget(task(), handler));
      define({ confirm: true });
      await undo(null);
      expect(files()).toEqual(['1', '1']);
    });

    it('runs the command of confirm with the values', async () => {
      define({ confirm: { command: shell('test "$PARAM_SIZE" = 1') } });
      expect(await confirm('probe', '1')).toMatchObject({ failure: null });
      expect(await confirm('probe', '2')).toMatchObject({ failure: { step: 'confirm' } });
    });

    it('hides the secrets that the node knows in the output of a command', async () => {
      define({ on_change: shell('echo was Kereru') });
      const asked = { ...request('1'), knownSecrets: ['Kereru'] };
      expect((await ended((handler) => harness.changes.change(asked, handler))).output).toBe(
        'was [secret]\n',
      );
    });

    it('tells a file that somebody wrote from one that is right', async () => {
      define();
      await change('1');
      rmSync(path('b.conf'));
      expect((await compare('1')).files).toMatchObject([
        { isKnown: true, outcome: { result: { state: 'same' } } },
        { isKnown: true, outcome: { result: { state: 'differs', how: 'is missing', byOthers: true } } },
      ]);
    });

    describe('during the check of the app', () => {
      async function beginSlowCheck(handler: ChangeHandler) {
        define({ check: shell('grep -qx 1 a.conf || { echo > checking; exec sleep 60; }') });
        await change('1');
        const slow = request('2');
        const running = harness.changes.change(slow, handler);
        await expect.poll(() => read('checking')).not.toBeNull();
        expect(files()).toEqual(['2', '2']);
        return { running, slow };
      }

      it.each(['stop', 'cancel'] as const)('%s puts the files back', async (end) => {
        const heard: ChangeOutcome[] = [];
        const { running } = await beginSlowCheck({ done: (outcome) => void heard.push(outcome) });
        running[end]();
        await confirm('probe', '1');
        expect([...files(), read('ran')]).toEqual(['1', '1', 'changed >1\n']);
        expect(heard).toMatchObject(end === 'stop' ? [{ failure: { step: 'check' } }] : []);
      });

      it('the next process puts the files back', async () => {
        const { running, slow } = await beginSlowCheck({ done: () => {} });
        // The id of another task, so that the first process is not woken by the end of its check.
        const outcome = await ended((handler) => harness.reopen().recover({ ...slow, id: 'op-0' }, handler));
        expect([outcome.failure, ...files()]).toEqual([null, '1', '1']);
        running.cancel();
        await confirm('probe', '1');
      });
    });
  });
}
