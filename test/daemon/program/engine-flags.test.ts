import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { firstRunFlag, optimiserFlag } from '../../../src/daemon/program/first-runs.ts';
import { heapFlags, helperThreadFlag } from '../../../src/support/heap/index.ts';

it('this Node release knows every flag that the daemon starts with', () => {
  const flags = [...heapFlags, optimiserFlag, firstRunFlag, helperThreadFlag];
  expect(execFileSync(process.execPath, [...flags, '--print', '"started"'], { encoding: 'utf8' })).toBe(
    'started\n',
  );
});
