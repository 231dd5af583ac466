/**
 * The notifier's request, and the secrecy of its URL, on a real node.
 * `test/actors/operators/notifier.test.ts` has what it tells.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it, vi } from 'vitest';
import { postMessage } from '../../src/monitoring/notifier/post-message.ts';
import { codesOf, operatedNode } from '../daemon/secret-nodes.ts';
import { startReceiver } from '../support/receiver.ts';

it('posts only the text, with the user and the password of the URL, and follows no redirect', async () => {
  const receiver = await startReceiver();
  const post = (url: string) => postMessage(url, 'kia ōra', new AbortController().signal);
  expect(await post(`${receiver.url.replace('//', '//ana:a%40b@')}?m={{.text}}`)).toBeNull();
  expect(receiver.requests).toMatchObject([
    {
      method: 'POST',
      url: '/hooks/hunter2?m={{.text}}',
      headers: {
        'content-type': 'application/json',
        'content-length': '19',
        authorization: `Basic ${btoa('ana:a@b')}`,
      },
      body: '{"text":"kia ōra"}',
    },
  ]);
  receiver.status = 307;
  expect(await post(receiver.url)).toBe('status 307, and a redirect is not followed');
  expect(receiver.requests).toHaveLength(2);
  expect(await post(receiver.url.replace('http', 'https'))).toBe('EPROTO');
});

it('keeps a `%` in the password that is not a percent escape', async () => {
  const receiver = await startReceiver();
  const url = receiver.url.replace('//', '//ana:100%s@f%65%@');
  expect(await postMessage(url, 'kia ora', new AbortController().signal)).toBeNull();
  expect(receiver.requests[0]?.headers.authorization).toBe(`Basic ${btoa('ana:100%s@fe%')}`);
});

it('shows a delivery that keeps failing as a problem, and the URL in no log, answer, actor or bug report', async () => {
  const receiver = await startReceiver();
  receiver.status = 404;
  const seen: unknown[] = [];
  const note = (...line: unknown[]) => void seen.push(line);
  const node = await operatedNode({
    notify: receiver.url,
    notifyAfter: 1,
    log: { debug: note, info: note, warn: note, error: note },
    inspect: (event) => {
      if (event.type === '@xstate.snapshot') note(event.event, Reflect.get(event.snapshot, 'context')?.cause);
    },
  });
  await node.run('init', '--label', 'office');
  await vi.waitFor(() => expect(codesOf(node)).toContain('notify-failing'), 30_000);
  const bundle = join(node.dataDir, 'bundle.tar.gz');
  await node.run('debug', 'bundle', bundle, '--seconds', '0');
  const shown = [
    JSON.stringify(seen),
    gunzipSync(readFileSync(bundle)).toString(),
    await node.run('status'),
    await node.run('diagnose', '--on', 'office'),
  ];
  for (const text of shown) expect(text).toMatch(/^(?!.*hunter2).*status 404/s);

  receiver.status = 200;
  await vi.waitFor(() => expect(codesOf(node)).not.toContain('notify-failing'), 30_000);
  expect(receiver.texts).toEqual([
    'Grove node office:\nThis node will tell you here when something breaks.\nMore: seedling-ctl status',
  ]);
});
