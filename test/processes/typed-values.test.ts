/**
 * Any typed text reaches an app unchanged, except for CRLF: from arguments, files, standard input, settings,
 * definitions and the page.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { ctl } from '../cli/ctl.ts';
import { createPlace, type Daemon, type Place } from './support.ts';

/** What readers of formats and command lines stumble over, and as much again by chance. */
const traps = [
  '-h',
  ' - a\n# b ',
  '!x: &y *z',
  '\'"\\n$HOME `id`',
  'a\r\n\tb\r\n',
  '{{name}}\n\n',
  '0x10',
  '\n',
  'Bu\u0308ro, Büro 👩‍⚕️',
];
const byChance = await fc.sample(
  fc
    .array(fc.oneof(fc.string({ unit: 'grapheme', maxLength: 8 }), fc.constantFrom('\n', '\r\n', '\t', ' ')))
    .map((parts) => parts.join(''))
    // A lone dash is standard input; two dashes begin an option.
    .filter((text) => text !== '-' && !text.startsWith('--') && !/\r(?!\n)/.test(text)),
  { numRuns: 6, seed: 18 },
);
const texts = [...traps, ...byChance];
const nameOf = (index: number): string => `text-${index}`;
const meant = texts.map((text) => text.replaceAll('\r\n', '\n'));

describe('a value of several lines', () => {
  let place: Place;
  let daemon: Daemon;
  beforeAll(async () => {
    place = createPlace();
    daemon = await place.start('a', { argv: ['--inspect', '127.0.0.1:0'] });
    await daemon.ask('grove', 'init', '--label', 'a');
  });
  afterAll(() => place.clear());

  const values = async (app: string): Promise<readonly (string | null)[]> => {
    const { params } = (await daemon.ask('apps', 'show', app)) as {
      params: { name: string; value: string | null }[];
    };
    return texts.map((_text, index) => params.find(({ name }) => name === nameOf(index))?.value ?? null);
  };
  const write = (name: string, content: string): string => {
    const path = join(place.path, name);
    writeFileSync(path, content);
    return path;
  };
  const asSettings = (): object => ({
    set: Object.fromEntries(texts.map((value, index) => [nameOf(index), { kind: 'multiline', value }])),
  });
  const request = async (method: string, params: object): Promise<void> => {
    const { url } = (await daemon.ask('inspect')) as { url: string };
    const { origin, searchParams } = new URL(url);
    const headers = {
      authorization: `Bearer ${searchParams.get('token')}`,
      'content-type': 'application/json',
    };
    const body = JSON.stringify({ method, params });
    const answer = await fetch(`${origin}/api/request`, { method: 'POST', headers, body });
    expect(await answer.json()).toHaveProperty('result');
  };
  const one = async (index: number, ...argv: readonly string[]): Promise<void> => {
    const stdin = texts[index] ?? '';
    const set = ['grove', 'param', 'set', nameOf(index), '--kind', 'multiline', ...argv];
    expect(await ctl(['--data-dir', daemon.dataDir, ...set], { stdin })).toMatchObject({ exitCode: 0 });
  };

  // g[verify param.plain-value]
  it.each<readonly [string, () => Promise<unknown>]>([
    [
      'words of a command, files and standard input',
      async () => {
        for (const [index, text] of texts.entries()) {
          if (index % 3 === 0) await one(index, text);
          else if (index % 3 === 1) await one(index, '--file', write('value', text));
          else await one(index, '-');
        }
      },
    ],
    ['settings in YAML', () => daemon.ask('grove', 'apply', write('a.yaml', stringify(asSettings())))],
    ['settings in JSON', () => daemon.ask('grove', 'apply', write('a.json', JSON.stringify(asSettings())))],
    [
      'the page',
      () => {
        const set = texts.map((value, index) => ({ name: nameOf(index), kind: 'multiline', value }));
        return request('/grove/params/apply', { set });
      },
    ],
  ])('arrives as it was typed by %s', async (way, publish) => {
    const other = texts.map((_text, index) => ({ name: nameOf(index), kind: 'multiline', value: way }));
    await request('/grove/params/apply', { set: other });
    if ((await daemon.ctl('apps', 'show', 'follower')).exitCode !== 0) {
      const params = texts.flatMap((_text, index) => ['--param', `${nameOf(index)}:multiline`]);
      await daemon.ask('apps', 'create', 'follower', ...params);
      for (const index of texts.keys())
        await daemon.ask('grove', 'map', 'follower', nameOf(index), nameOf(index));
    }
    await publish();
    await expect.poll(() => values('follower')).toEqual(meant);
  });

  // g[verify param.plain-value]
  it('arrives as it was typed by the definition of an app', async () => {
    const params = texts.map((text, index) => ({
      name: nameOf(index),
      kind: 'multiline',
      default_value: text,
    }));
    await daemon.ask('apps', 'create', '--from', write('b.yaml', stringify({ app: 'defaults', params })));
    expect(await values('defaults')).toEqual(meant);
  });
});
