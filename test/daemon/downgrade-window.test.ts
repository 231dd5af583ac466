/** The file `may-go-back`, when the file system answers with an error. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { ControlSources } from '../../src/monitoring/problems/control-sources.ts';
import { downgradeWindowProblem } from '../../src/node/operator/downgrade-window.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';

it('a node refuses changes when lstat of may-go-back fails with another error than ENOENT', () => {
  const dataDir = join(temporaryDirectory(), 'loop');
  const problem = () => downgradeWindowProblem({ dataDir, startedMs: 0 } as ControlSources);
  expect(problem()).toBeNull();
  symlinkSync(dataDir, dataDir);
  expect(problem()).toMatchObject({ code: 'may-go-back' });
});
