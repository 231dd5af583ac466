import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { firstRunFlag, optimiserFlags } from '../../../src/daemon/program/first-runs.ts';
import { heapFlags, helperThreadFlag } from '../../../src/heap/index.ts';

it('this Node release knows every flag that the daemon starts with', () => {
  const flags = [
    ...heapFlags(process.versions.node),
    ...optimiserFlags(process.versions.node),
    firstRunFlag,
    helperThreadFlag,
  ];
  expect(execFileSync(process.execPath, [...flags, '--print', '"started"'], { encoding: 'utf8' })).toBe(
    'started\n',
  );
});
