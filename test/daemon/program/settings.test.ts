/**
 * What follows from the table of settings besides their values: the reference, the bug report, hidden
 * passwords, and `--check`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startProblem } from '../../../src/daemon/program/check-settings.ts';
import { readConfiguration } from '../../../src/daemon/program/configuration.ts';
import { describeSettings, settingRows } from '../../../src/daemon/settings-table.ts';
import { temporaryDirectory } from '../../deploy/apps/fixture.ts';

function read(file: string, ...argv: readonly string[]) {
  const dataDir = temporaryDirectory();
  writeFileSync(join(dataDir, 'seedling.yaml'), file);
  return readConfiguration(['--data-dir', dataDir, ...argv], {}, undefined);
}

it('the reference has a row with the flag, the variable and the name of each setting', () => {
  const page = readFileSync(new URL('../../../docs/reference/config.md', import.meta.url), 'utf8');
  for (const { flag, variable, name } of settingRows)
    expect(page).toMatch(new RegExp(`${flag.split(' ')[0]}.*${variable}.*\`${name}\``));
});

it('the limits on files take bytes, or a size with a unit', () => {
  expect(read('files_max: 1.5 GiB', '--files-rate', '400kbit/s')).toMatchObject({
    filesMax: 1.5 * 2 ** 30,
    filesRate: 50_000,
  });
  expect(read('files_rate: 2000', '--files-max', '5MB')).toMatchObject({ filesMax: 5e6, filesRate: 2_000 });
  for (const rate of ['0', 'fast']) expect(() => read(`files_rate: ${rate}`)).toThrow('must be a rate');
});

const proxy = 'http://ana:hunter2@proxy:3128';

it('a bug report has the settings, without the token and the credentials of the proxy', () => {
  const configuration = { ...read('inbound_links_max: 7'), proxy, join: 'a-token' };
  expect(describeSettings(configuration)).toMatchObject({
    inboundLinksMax: 7,
    proxy: 'http://proxy:3128',
    join: '[secret]',
  });
});

it.each([
  [`proxy: ${proxy}/path`],
  ['proxy: ana:hunter2@proxy:3128'],
  [`quic: true\nproxy:${proxy}`],
  [`${proxy}: true`],
  [`proxy: "${proxy}`],
  [`proxy: "http://"ana:hunter2@proxy:3128`],
  [`listen: ${proxy}`],
  ['', `--proxi=${proxy}`],
  ['', '--listen', proxy],
  ['', '--proxy', `${proxy}/path`],
])('a mistake is refused without the credentials of the proxy: %j %j', (file, ...argv) => {
  expect(() => read(file, ...argv)).toThrow(/^(?!.*(?:ana:|hunter)).*(?:yaml:\d|--)/s);
});

const hook = 'https://chat.example.org/hooks/hunter2?key=hunter3';

it('a bug report has only the host of the URL of notify', () => {
  const notify = hook.replace('//', '//ana:hunter1@');
  expect(describeSettings(read(`notify: ${notify}`))).toMatchObject({
    notify: 'chat.example.org [secret]',
    notifyAfter: 300,
  });
});

it.each([
  [`notify: ${hook.replace('https', 'ftp')}`],
  ['notify: chat.example.org/hooks/hunter2'],
  [`notify: [${hook}, ${hook}]`],
  [`notify: "${hook}`],
  [`notify:\n  - ${hook}`],
  [`notify:\n  ${hook}: 1`],
  [`quic: true\nnotify:${hook}`],
  [`quic: true\n${hook}`],
  [`notify: ${hook}\nnotify: ${hook}`],
  [`notfy: ${hook}`],
  [`notify_after: ${hook}`],
  ['', `--notfy=${hook}`],
  ['', '--notify', 'chat.example.org/hooks/hunter2'],
  ['', '--notify-after', hook],
  ['', '--notify-after', '0'],
])('a mistake is refused without the URL of notify: %j %j', (file, ...argv) => {
  expect(() => read(file, ...argv)).toThrow(/^(?!.*hunter).*(?:yaml:\d|--)/s);
});

it.each([
  ['listen: 198.51.100.77:7891', /listen names .* no such address/],
  ['listen: [127.0.0.1:7891, 0.0.0.0:7891]', /need the same port/],
  ['metrics: 127.0.0.1:7891', /and metrics .* need the same port/],
  ['inspect: 0.0.0.0:7892', /only with TLS/],
  ['{inspect: true, inspect_tls_cert: /no/cert, inspect_tls_key: /no/key}', /no such file/],
])('the check refuses settings that are well-formed and would end a start: %s', async (file, words) => {
  expect(await startProblem(read(file))).toMatch(words);
});
