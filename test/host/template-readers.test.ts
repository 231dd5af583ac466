/**
 * Values that the helpers `url`, `xml` and `dotenv` write, read back by the real readers of these formats.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { renderTemplate } from '../../src/deploy/apps/index.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { longRun } from '../long-run.ts';

const pieces = [...`ab1 '"\`\\$#={}%&<>:/@?+*!\n\té€😀`, `\${HOME}`, '$HOME', '\\n', '\r', ']]>', '\nB=2'];
const values = [
  ...['', '$2b$10$abcdefghijk', "it's", 'say "kia ora"', 'C:\\new\\table', ' # ', 'two\nlines\n'],
  ...(await fc.sample(fc.string({ unit: fc.constantFrom(...pieces), maxLength: 7 }), {
    seed: 1,
    numRuns: Number(process.env.TEMPLATE_VALUES ?? 600),
  })),
];

function written(helper: string, value: string): string | null {
  const result = renderTemplate(`{{value | ${helper}}}`, { value });
  return result.ok ? result.value.text : null;
}

function json(program: string, ...words: readonly string[]) {
  return JSON.parse(execFileSync(program, words, { encoding: 'utf8', maxBuffer: 1 << 26 }));
}

describe('a value in a .env file', () => {
  const taken = values.filter((value) => written('dotenv', value) !== null);
  const printEnvironment = 'JSON.stringify(process.env)';
  const compose = process.env.COMPOSE ?? 'docker-compose';

  function readBy(reader: (file: string) => { readonly [name: string]: string }): readonly unknown[] {
    const file = join(temporaryDirectory(), 'app.env');
    writeFileSync(file, taken.map((value, index) => `V${index}=${written('dotenv', value)}\n`).join(''));
    const read = reader(file);
    return taken.map((_, index) => read[`V${index}`]);
  }

  it('is read back by Node', () => {
    expect(taken.slice(0, 7)).toEqual(values.slice(0, 7));
    expect(readBy((file) => json(process.execPath, `--env-file=${file}`, '-p', printEnvironment))).toEqual(
      taken,
    );
  });

  it('is read back by a shell', () => {
    const script = 'set -a; . "$0"; "$1" -p "$2"';
    expect(readBy((file) => json('/bin/sh', '-c', script, file, process.execPath, printEnvironment))).toEqual(
      taken,
    );
  });

  it('is read back by python-dotenv', () => {
    const script = 'import dotenv, json, sys; print(json.dumps(dotenv.dotenv_values(sys.argv[1])))';
    expect(readBy((file) => json('/usr/bin/python3', '-c', script, file))).toEqual(taken);
  });

  // It needs Compose 2, which Debian 12 does not have.
  longRun.it('is read back by Compose', () => {
    const read = readBy((file) => {
      writeFileSync(`${file}.yaml`, 'name: shop\nservices: {shop: {image: shop, env_file: app.env}}\n');
      return json(compose, '-f', `${file}.yaml`, 'config', '--format', 'json').services.shop.environment;
    });
    // Compose prints a file for itself, in which a dollar sign is doubled.
    expect(read).toEqual(taken.map((value) => value.split('$').join('$$')));
  });

  it.each([`\${HOME}`, 'a\\\\b', 'a\\', `it's "so"`, "it's $5", 'a\rb'])(
    'is refused, unshown: %j',
    (value) => {
      const result = renderTemplate('{{value | dotenv}}', { value });
      expect(result).toMatchObject({
        reason: { message: expect.stringContaining('readers of .env files disagree') },
      });
      expect(JSON.stringify(result)).not.toContain(JSON.stringify(value).slice(1, -1));
    },
  );
});

describe('a value', () => {
  it('is the password, or one value of the query, of a URL', () => {
    for (const value of values) {
      const part = written('url', value);
      const url = new URL(`postgres://shop:${part}@db/shop?a=${part}&b=2`);
      expect(part).toMatch(/^[\w.~%-]*$/);
      expect([decodeURIComponent(url.password), ...url.searchParams.values()]).toEqual([value, value, '2']);
    }
  });

  it('is the text of an XML element or attribute', () => {
    const file = join(temporaryDirectory(), 'app.xml');
    const texts = values.map((value) => written('xml', value));
    writeFileSync(
      file,
      `<all>${texts.map((text) => `<v a="${text}" b='${text}'>${text}</v>`).join('')}</all>`,
    );
    const script = `import json, sys, xml.etree.ElementTree as tree
print(json.dumps([[v.get('a'), v.get('b'), v.text or ''] for v in tree.parse(sys.argv[1]).getroot()]))`;
    expect(json('/usr/bin/python3', '-c', script, file)).toEqual(
      values.map((value) => [value, value, value]),
    );
  });

  it('is refused when XML has no way to write it', () => {
    expect(written('xml', 'a\u001bb')).toBeNull();
  });
});
