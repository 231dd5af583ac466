/** `npm run test:system` on a machine that is not prepared for it. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { whyUnfit } from '../../scripts/system-needs.mjs';

it('names all missing programs and their packages in one line, and runs no test', () => {
  const runner = join(import.meta.dirname, '../../scripts/test.mjs');
  const run = spawnSync(process.execPath, [runner, 'system'], {
    env: { PATH: '/nowhere' },
    encoding: 'utf8',
  });
  expect([run.status, run.stdout]).toEqual([1, '']);
  expect(run.stderr).toMatch(/^.*prometheus.*ssh-keygen.*apt-get install .*prometheus .*openssh-client.*\n$/);
});

it('asks only for root on a machine that has all programs', () => {
  expect(whyUnfit([], false)).toBe('Run it as root: its tests mount disks and change users.');
  expect(whyUnfit([], true)).toBeNull();
});
