/** Definitions that are applied at the start, on a full disk. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { silentNodeLog } from '../../src/daemon/log.ts';
import { DefinitionsDirectory } from '../../src/deploy/operate/local/definitions-directory.ts';
import { StoreError } from '../../src/node/store/index.ts';
import { TestGrove } from '../actors/test-grove.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';

it.each(['audit', 'app'])(
  'a definition is a problem while its %s cannot be stored, and is applied when there is room',
  async (part) => {
    const grove = new TestGrove();
    onTestFinished(() => grove.close());
    const { system, store, clock, fingerprint } = grove.node(1);
    const directory = temporaryDirectory();
    writeFileSync(join(directory, 'web.yaml'), 'app: web');
    const write = part === 'audit' ? vi.spyOn(store, 'appendAudit') : vi.spyOn(store.apps, 'createApp');
    write.mockImplementation(() => {
      throw new StoreError('disk_full', 'no room left');
    });
    const node = { system, store, clock, ownFingerprint: fingerprint };
    const definitions = new DefinitionsDirectory(fingerprint, silentNodeLog);
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    expect(await definitions.apply(directory, node)).toMatchObject({
      refused: [expect.stringContaining('no room left')],
    });
    write.mockRestore();
    await vi.advanceTimersByTimeAsync(30_000);
    await expect.poll(() => [definitions.problems(), store.apps.appsCount()]).toEqual([[], 1]);
  },
);

// g[verify signed.local-wins]
it('a file that a signed app replaces while the directory is applied is no problem', async () => {
  const grove = new TestGrove();
  onTestFinished(() => grove.close());
  const { system, store, clock, fingerprint } = grove.node(1);
  const directory = temporaryDirectory();
  for (const app of ['shop', 'web']) writeFileSync(join(directory, `${app}.yaml`), `app: ${app}`);
  vi.spyOn(store, 'appendAudit').mockImplementationOnce(() =>
    renameSync(join(directory, 'web.yaml'), join(directory, 'web.yaml.replaced')),
  );
  const node = { system, store, clock, ownFingerprint: fingerprint };
  expect(await new DefinitionsDirectory(fingerprint, silentNodeLog).apply(directory, node)).toEqual({
    applied: ['shop'],
    refused: [],
  });
});

it('a helper that does not answer at the start is asked again', async () => {
  const grove = new TestGrove();
  onTestFinished(() => grove.close());
  const { system, store, clock, fingerprint } = grove.node(1);
  const node = { system, store, clock, ownFingerprint: fingerprint };
  const answers = ['the helper ended before it answered'];
  const installed = async () => answers.shift() ?? { apps: [], problems: [] };
  const definitions = new DefinitionsDirectory(fingerprint, silentNodeLog, installed);
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  expect((await definitions.apply(null, node)).refused).toHaveLength(1);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(definitions.problems()).toEqual([]);
});

// g[verify order.directory] g[verify order.steps]
it('a new app waits for the apps of its `after`, although their files come later', async () => {
  const grove = new TestGrove();
  onTestFinished(() => grove.close());
  const { system, store, clock, fingerprint, hooks } = grove.node(1);
  hooks.manner = () => ({ ms: 10_000 });
  const directory = temporaryDirectory();
  const afters = { api: ['store', 'elsewhere'], store: ['volume'], volume: [] };
  for (const [app, after] of Object.entries(afters)) {
    const render = [{ target: `/etc/${app}`, template: 'on' }];
    const steps = { prepare: ['/bin/run', `prepare ${app}`], on_change: ['/bin/run', `start ${app}`] };
    hooks.files.write(`/etc/${app}`, Buffer.from('off'));
    writeFileSync(join(directory, `${app}.json`), JSON.stringify({ app, after, render, ...steps }));
  }
  const node = { system, store, clock, ownFingerprint: fingerprint };
  const { refused } = await new DefinitionsDirectory(fingerprint, silentNodeLog).apply(directory, node);
  const started = () => hooks.runs.map(({ command }) => command[1]);
  grove.advance(18_000);
  expect([refused, started()]).toEqual([[], ['prepare volume', 'start volume']]);
  grove.advance(90_000);
  expect(started().slice(2)).toEqual(['prepare store', 'start store', 'prepare api', 'start api']);
});
