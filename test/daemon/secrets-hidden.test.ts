/**
 * For any password and any helper, nothing that a node answers, logs or stores has the password. Each
 * password is made of signs that helpers escape and of words that none does, so a word shows a leak in
 * whatever form. `SECRET_SEED` and `SECRET_RUNS` choose other and more passwords.
 */

import { appendFileSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { renderTemplate } from '../../src/deploy/apps/index.ts';
import { listApps } from '../../src/deploy/operate/local/app-views.ts';
import { helperNames } from '../../src/node/protocol/index.ts';
import { ctl } from '../cli/ctl.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { operatedNode } from './secret-nodes.ts';

const signs = fc.string({
  unit: fc.constantFrom(...`$"'\\\`&<>%# {}/é€😀\n\u2028`),
  minLength: 1,
  maxLength: 3,
});
const password = fc.tuple(signs, signs).map(([first, second]) => `Kereru${first}Totara${second}Rimutaka`);
const words = /Kereru|Totara|Rimutaka/;
const tags = ['{{word}}', '{{{word}}}', ...helperNames.map((helper) => `{{word | ${helper}}}`)];
const runs = { seed: Number(process.env.SECRET_SEED ?? 1), numRuns: Number(process.env.SECRET_RUNS ?? 6) };

it('no answer, event, log line or stored byte has a password in any form that a template writes', async () => {
  const heard: string[] = [];
  const write = (...line: unknown[]) => void heard.push(JSON.stringify(line));
  const node = await operatedNode({ log: { debug: write, info: write, warn: write, error: write } });
  node.control.subscribe(null, (delivery) => heard.push(JSON.stringify(delivery)) > 0);
  await node.run('grove', 'init', '--label', 'office');
  const work = temporaryDirectory();
  let count = 0;

  const property = fc.property(password, password, fc.boolean(), async (first, last, isCrlf) => {
    count += 1;
    const [app, second] = [`shop-${count}`, `${last}Rimutaka`];
    const [target, file] = [join(work, `${app}.conf`), join(work, 'app.json')];
    const fitting = tags.filter((tag) => [first, second].every((word) => renderTemplate(tag, { word }).ok));
    const lines = fitting.map((tag, index) => `key${index}=${tag}\n`).join('');
    const define = (template: string, more: object = {}) => {
      const params = [{ name: 'word', kind: 'multiline', secret: true, required: true }];
      const rest = { follow: { word: app }, on_change: ['/bin/cat', target], on_drift: 'report' };
      writeFileSync(file, JSON.stringify({ app, params, render: [{ target, template }], ...rest, ...more }));
      return file;
    };
    const ask = async (...command: readonly string[]) => {
      const said = (await node.run(...command)) + (await node.run('--json', ...command));
      heard.push(said);
      return said;
    };
    const set = async (value: string, runs: number) => {
      await ask('grove', 'param', 'set', app, '--kind', 'password', value);
      const printed = async () => (await node.run('apps', 'logs', app)).split('key0=').length - 1;
      await expect.poll(printed, { interval: 10 }).toBe(runs);
      await expect.poll(() => listApps(node.served).every(({ state }) => state === 'idle')).toBe(true);
    };

    await ask('apps', 'apply', define(`${isCrlf ? '{{%crlf}}' : ''}${lines}`));
    await set(first, 1);
    expect(readFileSync(target, 'utf8')).toMatch(words);
    appendFileSync(target, 'DEBUG=1\n');
    heard.push(JSON.stringify(await node.attempt('apps', 'diff', app)));
    expect(heard.at(-1)).toContain('DEBUG=1');
    await ask('apps', 'apply', define(lines.replaceAll('key', 'name')), '--dry-run');
    await ask('apps', 'apply', define('none\n', { params: [], follow: {} }), '--dry-run');
    await set(second, 2);
    const [copy] = await node.json('apps', 'overwritten', app);
    expect(await ask('apps', 'overwritten', app, copy.name)).toContain('DEBUG=1');
    for (const command of ['logs', 'show']) await ask('apps', command, app);
    for (const command of ['params', 'history', 'status', 'payload']) await ask('grove', command);

    expect(heard.splice(0).filter((text) => words.test(text))).toEqual([]);
    expect(filesWithPassword(node.dataDir)).toEqual([]);
  });
  await fc.assert(property, { ...runs, endOnFailure: true });
});

it('hides a password that was replaced or dropped, when a command prints its own copy of it', async () => {
  const node = await operatedNode();
  const work = temporaryDirectory();
  const [target, file] = [join(work, 'shop.conf'), join(work, 'app.json')];
  const printsAllVersions = ['/bin/sh', '-c', 'cat "$0" >> "$0.all"; cat "$0.all"', target];
  const apply = (template: string, params: readonly object[]) => {
    const app = { app: 'shop', params, render: [{ target, template }], on_change: printsAllVersions };
    writeFileSync(file, JSON.stringify(app));
    return node.run('apps', 'apply', file);
  };
  const printedLines = async (count: number) => {
    const printed = async () => (await node.run('apps', 'logs', 'shop')).split('key=').length - 1;
    await expect.poll(printed, { interval: 10 }).toBe(count);
    await expect.poll(() => listApps(node.served)[0]?.state).toBe('idle');
  };

  await apply('key={{word | json}}\n', [{ name: 'word', kind: 'password', required: true }]);
  let lines = 0;
  for (const [index, word] of ['Kereru"1', 'Totara"2', 'Rimutaka"3'].entries()) {
    await node.run('apps', 'param', 'set', 'shop', 'word', word);
    lines += index + 1;
    await printedLines(lines);
  }
  await apply('key=none\n', []);
  await printedLines(lines + 4);

  expect(readFileSync(`${target}.all`, 'utf8')).toMatch(words);
  expect(await node.run('apps', 'logs', 'shop')).not.toMatch(words);
  expect(await node.run('--json', 'apps', 'show', 'shop')).not.toMatch(words);
  expect(filesWithPassword(node.dataDir)).toEqual([]);
});

it('the copy of a file hides a password that was set after the backup, or that somebody brought back', async () => {
  const first = await operatedNode();
  const work = temporaryDirectory();
  const [target, file, backup] = [join(work, 'shop.conf'), join(work, 'app.json'), join(work, 'backup')];
  const params = [{ name: 'word', kind: 'password', required: true }];
  writeFileSync(
    file,
    JSON.stringify({ app: 'shop', params, render: [{ target, template: 'A=1\nkey={{word}}\n' }] }),
  );
  const written = (word: string) =>
    expect.poll(() => existsSync(target) && readFileSync(target, 'utf8')).toBe(`A=1\nkey=${word}\n`);
  const set = async (word: string) => {
    await first.run('apps', 'param', 'set', 'shop', 'word', word);
    await written(word);
    await expect.poll(() => listApps(first.served)[0]?.state).toBe('idle');
  };
  await first.run('apps', 'apply', file);
  await set('Kereru');
  await set('Totara');
  await first.run('backup', backup);
  await set('Rimutaka');
  await first.close();

  const dataDir = join(work, 'restored');
  expect(await ctl(['--data-dir', dataDir, 'restore', backup])).toMatchObject({ exitCode: 0 });
  const node = await operatedNode({ dataDir });
  await written('Totara');
  await expect.poll(() => listApps(node.served)[0]?.state).toBe('idle');
  writeFileSync(target, 'A=2\nkey=Kereru\n');
  await node.run('apps', 'run', 'shop');
  await written('Totara');

  const copies: { name: string }[] = await node.json('apps', 'overwritten', 'shop');
  const texts = await Promise.all(copies.map(({ name }) => node.run('apps', 'overwritten', 'shop', name)));
  expect(texts).toEqual(['A=2\nkey=[secret]\n', 'A=1\nkey=[secret]\n']);
});

it.each([
  ['is removed', ['remove', 'shop']],
  ['drops the file', ['apply', 'FILE']],
])('an app that takes over a file hides the password of an app that %s', async (_how, command) => {
  const node = await operatedNode();
  const work = temporaryDirectory();
  const [target, file] = [join(work, 'shop.conf'), join(work, 'app.json')];
  const define = (app: object) => {
    writeFileSync(file, JSON.stringify(app));
    return file;
  };
  const params = [{ name: 'word', kind: 'password', required: true }];
  const isIdle = () => listApps(node.served).every(({ state }) => state === 'idle');
  const render = [{ target, template: 'key={{word | env}}\n' }];
  await node.run('apps', 'apply', define({ app: 'shop', params, render }));
  await node.run('apps', 'param', 'set', 'shop', 'word', 'Kereru$"Totara');
  await expect.poll(() => existsSync(target) && isIdle()).toBe(true);
  appendFileSync(target, 'own=typed\n');
  define({ app: 'shop' });
  await node.run('apps', ...command.map((word) => word.replace('FILE', file)));

  define({ app: 'till', render: [{ target, template: 'key=none\n' }] });
  const preview = await node.run('apps', 'apply', file, '--dry-run');
  expect(preview).toContain('-own=typed');
  expect(preview).not.toMatch(words);
  await node.run('apps', 'apply', file);
  await expect.poll(() => readFileSync(target, 'utf8')).toBe('key=none\n');
  const [copy] = await node.json('apps', 'overwritten', 'till');
  expect(await node.run('apps', 'overwritten', 'till', copy.name)).toMatch(
    /^key=.?\[secret\].?\nown=typed\n$/,
  );
  expect(filesWithPassword(node.dataDir)).toEqual([]);
});

function filesWithPassword(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .map((name) => join(directory, name))
    .filter((path) => statSync(path).isFile() && words.test(readFileSync(path, 'latin1')));
}
