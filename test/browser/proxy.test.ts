/** The page behind a real nginx with TLS, configured as docs/reference/inspector.md says. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { unusedPort } from '../unused-port.ts';
import { pageAddress } from './browser.ts';
import { pageTest as it } from './page-test.ts';

/** Chromium itself takes every name below `localhost` for this machine. */
const host = 'grove.localhost';

it('signs in, follows the live feed and publishes through nginx with TLS', async ({ place, chromium }) => {
  const node = await place.start('office', { argv: ['--inspect', '127.0.0.1:0', '--inspect-host', host] });
  await node.ask('grove', 'init', '--label', 'office');
  const direct = new URL(pageAddress(node));
  const origin = `${host}:${await startNginx(place.directory('nginx'), direct.port)}`;
  const context = await chromium.newContext({ ignoreHTTPSErrors: true });
  onTestFinished(() => context.close());
  const page = await context.newPage();
  const feed = page.waitForEvent('websocket');
  await page.goto(`https://${origin}/${direct.search}`);
  expect((await feed).url()).toBe(`wss://${origin}/api/feed`);
  await page.locator('.feed.live').waitFor();
  expect(await context.cookies()).toMatchObject([{ secure: true, httpOnly: true }]);

  await page.getByRole('link', { name: 'Params', exact: true }).click();
  await node.ask('set', 'greeting', 'kia ora');
  await page.getByRole('button', { name: 'Change greeting' }).click();
  await page.getByLabel('Value', { exact: true }).fill('mōrena');
  await page.getByRole('button', { name: 'Publish' }).click();
  await page.locator('[data-param="greeting"]').getByText('mōrena').waitFor();
  expect(await node.ask('grove', 'param', 'get', 'greeting')).toMatchObject({ value: 'mōrena' });

  await page.getByRole('link', { name: 'Statecharts', exact: true }).click();
  await page.getByLabel('Event type contains').fill('payload.verified');
  const rows = page.locator('.event', { hasText: 'payload.verified' });
  await rows.first().waitFor();
  const before = await rows.count();
  await node.ask('set', 'greeting', 'ata mārie');
  await expect.poll(() => rows.count()).toBeGreaterThan(before);
});

/** Only the ports, the name and the paths differ from the manual. Returns the port of nginx. */
async function startNginx(folder: string, nodePort: string): Promise<number> {
  mkdirSync(folder, { recursive: true });
  const files = `-keyout ${host}.key -out ${host}.crt`;
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=${host} ${files}`;
  execFileSync('openssl', request.split(' '), { cwd: folder, stdio: 'pipe' });
  const manual = readFileSync(new URL('../../docs/reference/inspector.md', import.meta.url), 'utf8');
  const port = await unusedPort();
  const server = (/```nginx\n([^`]+)```/.exec(manual)?.[1] ?? '')
    .replace('listen 443', `listen 127.0.0.1:${port}`)
    .replace('127.0.0.1:7892', `127.0.0.1:${nodePort}`)
    .replaceAll('/etc/ssl', folder)
    .replaceAll('grove.example.org', host);
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${join(folder, name)};`,
  );
  const configuration = join(folder, 'nginx.conf');
  writeFileSync(
    configuration,
    `daemon off; user root; pid ${join(folder, 'nginx.pid')}; error_log stderr notice; events {}
     http { access_log off; ${temporary.join(' ')} ${server} }`,
  );
  const nginx = spawn('/usr/sbin/nginx', ['-p', folder, '-c', configuration], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const closed = once(nginx, 'close');
  onTestFinished(async () => {
    nginx.kill('SIGTERM');
    await closed;
  });
  let said = '';
  nginx.stderr.on('data', (bytes: Buffer) => {
    said += bytes.toString();
  });
  await expect.poll(() => said).toContain('start worker process ');
  return port;
}
