/** What is read to compare the files of many apps at a node's start, with a real store and real files. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { unsupervisedInbox } from '../../../actors/inbox.ts';
import { systemClock } from '../../../src/daemon/system-ports.ts';
import { FileWatch } from '../../../src/deploy/apps/actors/file-watch.ts';
import { storeApp, writeFor } from '../../../src/deploy/apps/actors/phase-writer.ts';
import { createAppChanges } from '../../../src/deploy/apps/changes/app-changes.ts';
import { createAppActions, createHookRunner, KeptFiles } from '../../../src/deploy/apps/index.ts';
import { openDeployStore } from '../../../src/deploy/store/index.ts';
import { openSecretBox } from '../../../src/node/keys/secret-box/index.ts';
import { appOf, paramOf } from '../../deploy/apps/actors/app-fixture.ts';

const names = ['aaa', 'bbb', 'ccc', 'ddd', 'eee'];
const appsCount = 200;

// g[verify apps.files-kept]
it('the files of two hundred apps are read once, and only looked at when they are compared again', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'grove-compared-'));
  const store = openDeployStore({ directory });
  const runner = createHookRunner({ clock: systemClock, environment: {}, node: 'compared' });
  const actions = createAppActions({ runner, kept: new KeptFiles(directory, systemClock.now) });
  onTestFinished(() => {
    store.close();
    rmSync(directory, { recursive: true, force: true });
  });
  const params = names.map((name) => paramOf(name, { default_value: name }));
  const follow = Object.fromEntries(names.map((name) => [name, `grove-${name}`]));
  const template = names.map((name) => `{{${name}}}\n`).join('');
  const text = names.map((name) => `${name}\n`).join('');
  for (let number = 0; number < appsCount; number += 1) {
    const target = join(directory, `${number}.conf`);
    const render = [{ target, template, template_file: null, mode: null }];
    const definition = appOf(`app-${number}`, { params, follow, render });
    const applied = { generation: 1, appliedGeneration: 1, attempts: 0, lastError: null };
    store.apps.createApp({ definition, installed: true, ...applied, createdAt: '2026-05-07T12:00:00Z' });
    writeFileSync(target, text);
  }
  expect(store.apps.mappingsCount()).toBe(appsCount * names.length);

  let reads = 0;
  const counted: typeof actions = {
    ...actions,
    compareFile: (request, done) =>
      actions.compareFile(request, (outcome) => {
        // For a file with unchanged size and times the survey returns the earlier result without reading the
        // content.
        if (!outcome.ok || outcome.result.state !== 'same' || outcome.result.file !== request.known)
          reads += 1;
        done(outcome);
      }),
  };
  const log = { warn: (message: string) => expect.unreachable(message) };
  const journal = { read: () => expect.unreachable(), write: () => expect.unreachable() };
  const changes = createAppChanges({ runner, actions: counted, journal, seals: store.apps, ...log });
  const ports = { store, actions, changes, clock: systemClock, secrets: openSecretBox(directory) };
  /** How many files were read until every app's were compared. */
  async function look(): Promise<number> {
    store.apps.forgetFilesSeen();
    reads = 0;
    const watch = new FileWatch({ ports, log });
    watch.start({
      inbox: unsupervisedInbox(),
      tell: (row, finding) => {
        const write = writeFor(row, finding);
        if (write !== null) storeApp(store.apps, write);
        expect(write?.bringsWork).toBeFalsy();
      },
      stateChanged: () => {},
    });
    await expect.poll(() => store.apps.apps().every(({ filesState }) => filesState === 'same')).toBe(true);
    watch.end();
    return reads;
  }
  expect(await look()).toBe(appsCount);
  expect(await look()).toBe(0);
  writeFileSync(join(directory, '7.conf'), text);
  expect(await look()).toBe(1);
});
