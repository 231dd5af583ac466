/** `repositories` and `debconf` in a definition's file. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { definitionNotes } from '../../../src/deploy/apps/definitions/definition-notes.ts';
import {
  anchorTemplates,
  appDefinitionSchema,
  definitionToJson,
  parseDefinitionFile,
  readSignableApp,
} from '../../../src/deploy/apps/index.ts';
import { prepareMark } from '../../../src/deploy/apps/rules/index.ts';
import { temporaryDirectory } from './fixture.ts';

/** Two OpenPGP packets: a public key in the old format, and a long signature in the new format. */
const key = Buffer.from([0x99, 0, 1, 4, 0xc2, 192, 1, ...Buffer.alloc(193)]);
const armoured = `\ufeff-----BEGIN PGP PUBLIC KEY BLOCK-----\r\nVersion: 1\r\n\r\n${key.toString('base64')}\r\n=abcd\r\n-----END PGP PUBLIC KEY BLOCK-----\r\n`;
const vendor = 'repositories: [{url: "https://apt.vendor.example", key: vendor.asc}]';

function written(fields: string, content: string | Buffer = key) {
  const directory = temporaryDirectory();
  const text = `app: agent\nuser: root\nconfirm: true\n${fields}\n`;
  writeFileSync(join(directory, 'agent.yaml'), text);
  writeFileSync(join(directory, 'vendor.asc'), content);
  return {
    parse: () => parseDefinitionFile(anchorTemplates(text, directory)),
    sign: () => readSignableApp(join(directory, 'agent.yaml')),
  };
}

it.each([
  ['binary', key],
  ['armoured', armoured],
])('the signed text has the %s key', (_form, content) => {
  const { text, definition } = written(vendor, content).sign();
  expect(parseDefinitionFile(text, 'signed')).toMatchObject({
    definition: { repositories: [{ components: ['main'], key: key.toString('base64') }] },
  });
  expect(appDefinitionSchema.parse(definitionToJson(definition))).toEqual(definition);
});

it.each([
  ['a page in place of the key', vendor, '<html>', 'public key'],
  ['half a key', vendor, key.subarray(0, 20), 'public key'],
  ['a secret key after a public one', vendor, Buffer.from([...key, 0x94, 1, 4]), 'public key'],
  ['a missing key', vendor.replace('.asc', '.gpg'), key, 'beside the definition'],
  ['a param', vendor.replace('apt.', '{{host}}.'), key, 'no params'],
  ['a login', vendor.replace('//', '//a:b@'), key, 'login'],
  ['a second line', vendor.replace('example', 'example\\nTrusted: yes'), key, 'one address'],
  ['a password', 'debconf: [db db/root password hunter2]', key, 'every member'],
  ['two answers in one', 'debconf: ["db db/a string a\\ndb db/b password b"]', key, 'one line'],
])('%s is refused with its line', (_what, fields, content, words) => {
  expect(written(fields, content).parse()).toMatchObject({
    problems: [{ line: 4, problem: expect.stringContaining(words) }],
  });
});

it('another key or answer runs prepare again', () => {
  const apps = [
    written(vendor),
    written(vendor, key.subarray(0, 4)),
    written(`${vendor}\ndebconf: [db db/a string]`),
  ];
  expect(new Set(apps.map(({ sign }) => prepareMark(sign().definition))).size).toBe(3);
});

it('check points to repositories when an app with packages renders a source list', () => {
  const list = 'render: [{target: /etc/apt/sources.list.d/vendor.list, template: deb}]';
  const notes = (fields: string) => definitionNotes(written(fields).sign().definition);
  expect([notes(list), notes(`${list}\npackages: [agent]`)]).toEqual([
    [],
    [expect.stringContaining('`repositories`')],
  ]);
});
