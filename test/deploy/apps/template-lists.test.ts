/** Lists, flags and binary files in templates. */

import { expect, it } from 'vitest';
import { copyWithoutSecrets } from '../../../src/deploy/apps/host/secret-bytes.ts';
import { renderTemplate } from '../../../src/deploy/apps/index.ts';
import type { AppValues } from '../../../src/deploy/apps/rules/index.ts';
import { hideSecrets } from '../../../src/node/protocol/index.ts';

function rendered(template: string, values: AppValues) {
  const result = renderTemplate(template, values);
  if (!result.ok) return result.reason.message;
  return result.value.bytes === undefined ? result.value.text : Buffer.from(result.value.bytes);
}

it.each([
  ['{{#hosts}}\nserver {{.}}\n{{/hosts}}\n', 'server a\nserver b c\n'],
  ['{{#hosts}}{{. | json}}{{#fast?}}={{. | url}}{{/fast?}};{{/hosts}}', '"a"=a;"b c"=b%20c;'],
  ['{{#fast}}<{{#hosts}}{{{.}}},{{/hosts}}>{{/fast}}', '<a,b c,>'],
  ['{{#hosts}}once {{{hosts}}}{{/hosts}}', 'once a\n\nb c\n'],
  ['{{#none}}{{.}}{{/none}}{{^none}}nothing{{/none}}', 'nothing'],
  ['{{^none}}{{.}}{{/none}}', expect.stringContaining('must stand between')],
])('a section repeats only for a line tag of its own: %j', (template, text) => {
  expect(rendered(template, { hosts: 'a\n\nb c\n', fast: 'true', none: '' })).toEqual(text);
});

it('a list counts as named in its file, so that a secret one makes the file private', () => {
  expect(renderTemplate('{{#keys}}{{.}}{{/keys}}', { keys: null })).toMatchObject({
    value: { named: ['keys'] },
  });
});

it('nested lists that write nothing are bounded too', () => {
  const values = { many: 'a\n'.repeat(1_000), blank: ' '.repeat(60_000) };
  expect(rendered('{{#many}}{{.}}{{#blank}}{{.}}{{/blank}}{{/many}}', values)).toContain('repeat too often');
});

it('a section tests a flag, and a plain section still takes "false" for a value', () => {
  const flags = ['true', 'True', 'yes', 'ON', '1', 'false', 'no', '0', '10', '', null];
  const template = '{{#flag?}}+{{/flag?}}{{^flag?}}-{{/flag?}}';
  expect(flags.map((flag) => rendered(template, { flag })).join('')).toBe('+++++------');
  expect(rendered('{{#flag}}+{{/flag}}', { flag: 'false' })).toBe('+');
});

it('from-base64 writes exactly the bytes, and refuses other text', () => {
  const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
  const data = bytes.toString('base64').replace(/.{76}/g, '$&\n');
  expect(rendered('{{data | from-base64}}\n', { data })).toEqual(bytes);
  expect(rendered('é={{data | from-base64}}\n', { data: 'YQ==' })).toEqual(Buffer.from('é=a\n'));
  for (const wrong of ['YQ=', 'Y=Q=', 'a-b!'])
    expect(rendered('{{data | from-base64}}', { data: wrong })).toContain('is not base64');
});

it('a secret is hidden in its decoded form', () => {
  expect(hideSecrets('key hunter2', [btoa('hunter2')])).toBe('key [secret]');
  const key = Buffer.from([0xff, 0, 0xfe, 1, 0x80]);
  const secrets = [key.toString('base64')];
  expect(copyWithoutSecrets(Buffer.from([...key, 33]), { secrets, wanted: null }).toString()).toBe(
    '[secret]!',
  );
});

const users = [
  '{"name": "ana", "uid": 1.10, "admin": true, "ssh_keys": ["a1", "a2"], "home": {"dir": "/a"}}',
  '',
  '{"name": "bo b", "uid": 12345678901234567890, "admin": false, "note": "one\\ntwo", "ssh_keys": []}',
  '',
].join('\n');

it.each([
  ['[{{#users}}{{.name | json}}{{^-last}}, {{/-last}}{{/users}}]', '["ana", "bo b"]'],
  ['{{#hosts}}{{.}}{{^-last}},{{/-last}}{{#-last}};{{/-last}}{{/hosts}}', 'a,b;'],
  ['{{#users}}{{.uid}} {{/users}}', '1.10 12345678901234567890 '],
  [
    '{{#users}}{{#.admin}}+{{.name}}{{^-last}},{{/-last}}{{/.admin}}{{^.admin}}-{{/.admin}}{{/users}}',
    '+ana,-',
  ],
  [
    '{{#users}}<{{#.ssh-keys}}{{.name}}:{{.}}{{^-last}} {{/-last}}{{/.ssh-keys}}>{{/users}}',
    '<ana:a1 ana:a2><>',
  ],
  ['{{#users}}{{#.home}}{{.dir}}{{/.home}}{{#.note}}{{{.note}}}{{/.note}}{{/users}}', '/aone\ntwo'],
  [
    '{{#users}}{{#.note}}{{.note}}{{/.note}}{{/users}}',
    expect.stringContaining('note in line 3 of users has a line break'),
  ],
  ['{{#users}}{{.nmae}}{{/users}}', expect.stringMatching(/line 1 of users has no nmae.*did you mean name/)],
  ['{{#users}}{{.constructor}}{{/users}}', expect.stringContaining('has no constructor')],
  ['{{#hosts}}{{.name}}{{/hosts}}', expect.stringContaining('line 1 of hosts is no JSON object')],
  [
    '{{#broken}}{{#.name}}x{{/.name}}{{/broken}}',
    expect.stringContaining('line 1 of broken is no JSON object'),
  ],
  ['{{ .Name }}', expect.stringMatching(/must stand between.*braces of another program/)],
  ['{{^-last}},{{/-last}}', expect.stringContaining('must stand between')],
])('records and separators: %j', (template, text) => {
  expect(rendered(template, { users, hosts: 'a\nb\n\n', broken: '{name: ana}' })).toEqual(text);
});

it('a secret list makes its file private, and each of its fields is hidden', () => {
  const template = '{{#peers}}psk={{.psk | url}}{{/peers}}';
  const peers = '{"psk":"top/secret"}';
  expect(renderTemplate(template, { peers })).toMatchObject({ value: { named: ['peers'] } });
  expect(hideSecrets(String(rendered(template, { peers })), [peers])).toBe('psk=[secret]');
  expect(renderTemplate(template.replace(' | url', ''), { peers: '[secret]' }, ['peers'])).toMatchObject({
    value: { text: 'psk=[secret]' },
  });
});

it('"no", "false", "off" and 0 are false in a field used only as a condition, but not in a field that is printed', () => {
  const users = ['no', 'False', 'OFF', 0, '0', 'yes', 'wheel', [0]]
    .map((sudo) => JSON.stringify({ name: '+', sudo }))
    .join('\n');
  const each = (inner: string) =>
    rendered(`{{#users}}{{#.sudo}}${inner}{{/.sudo}}{{^.sudo}}-{{/.sudo}}{{/users}}`, { users });
  expect(each('{{.name}}')).toBe('-----+++');
  expect(each('{{.sudo}} ')).toBe('no False OFF 0 0 yes wheel 0 ');
});
