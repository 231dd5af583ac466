/** `apps new`, and the schema that it writes for editors. */
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import * as z from 'zod';
import {
  definitionJsonSchema,
  parseDefinitionFile,
  readSignableApp,
} from '../../../src/deploy/apps/index.ts';
import { ctl, temporaryDirectory } from '../../cli/ctl.ts';

let place = '';
const at = (path: string) => join(place, path);
const read = (path: string) => readFileSync(at(path), 'utf8');
const create = (...words: string[]) => ctl(['apps', 'new', ...words, '--in', place]);
const schema = z.fromJSONSchema(definitionJsonSchema());

beforeEach(() => {
  const { path, remove } = temporaryDirectory();
  place = path;
  return remove;
});

describe('apps new', () => {
  it('writes an app on which check has no remark, and the schema that its first line names', async () => {
    await create('shop');
    expect(await ctl(['check', at('shop.yaml')])).toMatchObject({ exitCode: 0, stderr: '' });
    const [, path = ''] = /^# yaml-language-server: \$schema=(.+)\n/.exec(read('shop.yaml')) ?? [];
    expect(JSON.parse(read(path))).toEqual(definitionJsonSchema());
    expect(schema.safeParse(parse(read('shop.yaml'))).error).toBeUndefined();
    expect(readdirSync(place)).toEqual(['.grove', 'shop', 'shop.yaml']);
  });

  it('advises a group, and signing then says how to make the missing default key', async () => {
    expect((await create('shop')).stdout).toMatch(/shop.yaml --on GROUP\n.*--try-on MEMBER/);
    expect(await ctl(['apps', 'sign', at('shop.yaml')], { env: { HOME: place } })).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('`ssh-keygen -t ed25519 -f ~/.ssh/grove-apps`'),
    });
  });

  it('shows owner, keep and migrate, which pass check together', async () => {
    await create('shop');
    writeFileSync(at('shop.yaml'), read('shop.yaml').replace(/# (?=owner:|keep:|migrate:)/g, ''));
    expect(await ctl(['check', at('shop.yaml')])).toMatchObject({ exitCode: 0, stderr: '' });
    expect(readSignableApp(at('shop.yaml')).definition).toMatchObject({
      render: [{ owner: 'grove-shop', keep: ['/data/'] }, { group: 'grove-shop', mode: '0640' }, {}],
      migrate: {
        user: 'grove-shop',
        command: ['sh', '-aec', expect.stringContaining('. /etc/default/shop;')],
      },
    });
  });

  it('copies each recipe under the new name, and each passes the schema', async () => {
    const recipes = readdirSync(new URL('../../../docs/recipes', import.meta.url));
    for (const recipe of recipes.filter((name) => name.endsWith('.yaml'))) {
      const file = `my-${recipe}`;
      await create(file, '--from', recipe);
      expect(`${readSignableApp(at(file)).definition.name}.yaml`).toBe(file);
      expect(schema.safeParse(parse(read(file))).error, recipe).toBeUndefined();
    }
  });

  it.each(['web-service', 'web-site'])(
    "writes %s with the app's name, and check has no remark",
    async (recipe) => {
      const { written } = JSON.parse((await create('shop', '--from', recipe, '--json')).stdout);
      for (const path of written) expect(path + readFileSync(path, 'utf8')).not.toContain(recipe);
      expect(await ctl(['check', at('shop.yaml')])).toMatchObject({ exitCode: 0, stderr: '' });
    },
  );

  it("gives each group's copy of follow-socket its own socket and files", async () => {
    for (const group of ['till', 'www-data']) {
      await create(`follow-${group}`, '--from', 'follow-socket');
      const text = read(`follow-${group}.yaml`);
      expect(text).not.toContain('shop');
      expect(parse(text).render.map(({ target }: { target: string }) => target)).toEqual([
        `/etc/systemd/system/seedling-follow@${group}.socket.d/secrets.conf`,
        `/etc/systemd/system/seedlingd.service.d/follow-${group}.conf`,
      ]);
    }
  });

  it('gives apps with long names different accounts that systemd can make', async () => {
    const accounts = new Set();
    for (const app of ['a', 'b'].map((end) => end.padStart(54, 'x'))) {
      await create(app, '--from', 'web-service');
      accounts.add(/^User=(.{1,31})$/m.exec(read(`${app}@.service`))?.[1]);
    }
    expect(accounts.size).toBe(2);
  });

  it("writes nothing if a recipe's template exists, and leaves the program alone", async () => {
    writeFileSync(at('till.nginx.conf'), '');
    expect(await create('till', '--from', 'web-site')).toMatchObject({ exitCode: 1 });
    expect(readdirSync(place)).toEqual(['till.nginx.conf']);
    mkdirSync(at('shop'));
    expect(await create('shop', '--from', 'web-service')).toMatchObject({ exitCode: 0 });
    expect(readdirSync(at('shop'))).toEqual([]);
  });

  it('overwrites nothing, and adds nothing to a directory that exists', async () => {
    symlinkSync('nowhere', at('till.yaml'));
    expect(await create('till')).toMatchObject({ exitCode: 1 });
    expect(readdirSync(place)).toEqual(['till.yaml']);
    mkdirSync(at('shop'));
    expect(await create('shop')).toMatchObject({ exitCode: 0 });
    expect(readdirSync(at('shop'))).toEqual([]);
  });

  it.each([
    [['../shop'], '--in'],
    [['x'], '3 to 63'],
    [['x'.repeat(60)], 'too long'],
    [['x'.repeat(55), '--from', 'web-service'], 'shorter'],
    [['shop', '--from', 'ngnix'], 'did you mean nginx'],
  ])('refuses %j', async (words, text) => {
    expect(await create(...words)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(text) });
    expect(readdirSync(place)).toEqual([]);
  });
});

describe('the JSON Schema', () => {
  it.each([
    ['params: [{name: port, default_value: 8080}]', true],
    ['on_change: [sleep, 1]\nrest: 0\nprepare:', true],
    ['confirm: [id]\ndiagnose: {command: [df], timeout_ms: 500}', true],
    ['confirm: {command: {command: [id]}, every: 1m}', true],
    ['signal: {pid_file: /run/a.pid}', true],
    ['on_change: systemctl restart shop', false],
    ['confirm: {htp: "http://127.0.0.1/"}', false],
    ['confirm: {for: 5}', false],
    ['render: [{source: {x64: a}, target: /a}]', false],
    ['render: [{template: a}]', false],
    ['restart: {unit: a, action: start}', false],
    ['pakages: [nginx]', false],
  ])('agrees with the parser on %j', (fields, isValid) => {
    const text = `app: shop\n${fields}`;
    expect(parseDefinitionFile(text, 'unsigned').ok).toBe(isValid);
    expect(schema.safeParse(parse(text)).success).toBe(isValid);
  });

  it('has a hover text for every field', () => {
    const lacking: string[] = [];
    JSON.stringify(definitionJsonSchema(), (key, value) => {
      for (const name of key === 'properties' ? Object.keys(value) : [])
        if (!value[name].description && !value[name].doNotSuggest) lacking.push(name);
      return value;
    });
    expect(lacking).toEqual([]);
  });
});

it.each(['web.yaml', 'params.yaml'])('check %s notes a template that is the name of a file', async (file) => {
  const render = '[{template: site.conf.j2, target: /etc/site.conf}]';
  writeFileSync(at('web.yaml'), `{app: web, user: root, confirm: false, render: ${render}}`);
  writeFileSync(at('params.yaml'), 'set: {app-web: {kind: app, file: web.yaml}}');
  expect((await ctl(['check', at(file)])).stderr).not.toContain('template_file');
  writeFileSync(at('site.conf.j2'), 'listen 80;');
  expect(await ctl(['check', at(file)])).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('write template_file: site.conf.j2'),
  });
});
