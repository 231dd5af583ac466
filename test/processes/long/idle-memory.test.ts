/**
 * `test/daemon/program/idle-collection.test.ts` has the rules of the collection. This test waits for a real
 * one.
 */
import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { createPlace } from '../support.ts';

const changes = 12;

it('an idle daemon gives memory back, and goes on publishing', { timeout: 300_000 }, async () => {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const daemon = await place.start('a');
  await daemon.ask('init', '--label', 'a');
  // A node that has only started has nothing to give back.
  for (let change = 0; change < changes; change += 1)
    await daemon.ask('set', `page-${change % 4}`, `${'word '.repeat(10_000)}${change}`);
  const status = () => readFileSync(`/proc/${daemon.process.pid}/status`, 'utf8');
  const kibibytes = () => Number(/RssAnon:\s*(\d+)/.exec(status())?.[1]);
  const before = kibibytes();
  await expect.poll(kibibytes, { timeout: 200_000, interval: 1_000 }).toBeLessThan(0.9 * before);
  expect(await daemon.ask('set', 'greeting', 'kia ora')).toMatchObject({ seq: changes + 2 });
});
