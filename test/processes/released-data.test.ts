/**
 * `test/released/format-24` has the data directory of a leader of 0.4.0, and that program's last answers. Its app `shop` has undone a
 * value, `sign` is held, and `vault` fails unless it gets the grove's secret.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { createPlace, deadlineMs } from './support.ts';

const released = fileURLToPath(new URL('../released/format-24', import.meta.url));

// g[verify store.migrations]
it('a leader of 0.4.0 keeps its history, keys, secrets and apps, and runs no command for the upgrade', async () => {
  const place = createPlace();
  onTestFinished(() => place.clear());
  mkdirSync(place.directory('office'));
  execFileSync('tar', [
    '-xzf',
    `${released}/data.tar.gz`,
    '--no-same-owner',
    '-C',
    place.directory('office'),
  ]);
  const leader = await place.start('office');
  const answerTo = (command: string) =>
    expect.poll(() => leader.ask(...command.split(' ')), { timeout: deadlineMs });

  const answers: Record<string, object> = JSON.parse(readFileSync(`${released}/answers.json`, 'utf8'));
  for (const [command, answer] of Object.entries(answers))
    expect(await leader.ask(...command.split(' ')), command).toMatchObject(answer);

  await leader.ask('apps', 'run', 'vault');
  await answerTo('apps show vault').toMatchObject({
    operations: [{ state: 'succeeded' }, { state: 'succeeded' }],
  });
  await leader.ask('set', 'release', '2.0', '--accept', 'holding');
  await answerTo('apps show shop').toMatchObject({
    state: 'idle',
    params: [{ value: '2.0' }],
    operations: { length: 4 },
  });
  expect(await leader.ask('apps', 'show', 'sign')).toMatchObject({
    state: 'held',
    operations: { length: 1 },
  });
});
