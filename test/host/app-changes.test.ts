/** Changes of apps inside the node. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systemClock } from '../../src/daemon/system-ports.ts';
import {
  appDefinitionSchema,
  createHookRunner,
  KeptFiles,
  openAppChanges,
} from '../../src/deploy/apps/index.ts';
import type { ChangeOutcome } from '../../src/deploy/ports.ts';
import { appChangesContract } from '../contract/app-changes-contract.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';

function open(directory: string) {
  const runner = createHookRunner({ clock: systemClock, environment: {}, node: `changes-${process.pid}` });
  const kept = new KeptFiles(directory, systemClock.now);
  return openAppChanges({ directory, runner, kept, warn: (message) => expect.unreachable(message) });
}

appChangesContract('changes inside the node', () => {
  const directory = temporaryDirectory();
  return {
    changes: open(directory),
    work: temporaryDirectory(),
    define: (definition) => definition,
    reopen: () => open(directory),
  };
});

function change(directory: string, fields: object, key: string): Promise<ChangeOutcome> {
  const definition = appDefinitionSchema.parse({
    app: 'web',
    params: [{ name: 'key', secret: true }],
    ...fields,
  });
  const news = {
    reason: 'changed',
    groveSeq: null,
    changes: [],
    stamp: null,
    isAfterFailure: false,
  } as const;
  return new Promise((done) => {
    open(directory).change(
      { id: 'op-1', definition, values: { key }, operation: 'on_change', ...news },
      { done },
    );
  });
}

it('the journal of an app with a secret is encrypted', async () => {
  const directory = temporaryDirectory();
  await change(
    directory,
    { confirm: true, render: [{ target: join(directory, 'a'), template: '{{key}}' }] },
    'hunter2',
  );
  expect(readFileSync(join(directory, 'journal', 'web.json'), 'utf8')).toMatch(/^s1\.[\w.-]+$/);
});

it('the journal is encrypted when a new definition has dropped the secret of the earlier file', async () => {
  const directory = temporaryDirectory();
  const render = [{ target: join(directory, 'a'), template: '{{key}}' }];
  await change(directory, { render }, 'hunter2');
  await change(directory, { render, confirm: true, params: [{ name: 'key' }] }, 'public');
  expect(readFileSync(join(directory, 'journal', 'web.json'), 'utf8')).toMatch(/^s1\.[\w.-]+$/);
});

it("commands of an app with a user have the umask 022, and others the node's", async () => {
  const before = process.umask(0o077);
  try {
    const on_change = ['/bin/sh', '-c', 'umask'];
    expect(await change(temporaryDirectory(), { on_change, user: 'root' }, 'x')).toMatchObject({
      output: '0022\n',
    });
    expect(await change(temporaryDirectory(), { on_change }, 'x')).toMatchObject({ output: '0077\n' });
  } finally {
    process.umask(before);
  }
});
