/** In a directory of another user, each use of `copiesAt(...).inspect` needs a process of that user. */
import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { openCopies } from '../../../src/deploy/apps/host/copies-directory.ts';
import { KeptFiles, ownCopies, ownFiles } from '../../../src/deploy/apps/index.ts';
import type { FoundCopy } from '../../../src/deploy/ports.ts';
import { temporaryDirectory } from './fixture.ts';

// g[verify copies.compared]
it('compares an unchanged link without the owner of its directory, and finds a replaced one', async () => {
  const directory = temporaryDirectory();
  const target = join(directory, 'current');
  const asOwner = vi.fn(ownCopies.inspect);
  const copies = openCopies({
    app: 'kiosk',
    searched: undefined,
    directory,
    candidates: directory,
    kept: new KeptFiles(directory, Date.now),
    filesAt: () => ownFiles,
    copiesAt: () => ({ ...ownCopies, inspect: asOwner }),
  });
  const inspect = (last: FoundCopy | null) =>
    new Promise<FoundCopy | null>((resolve, reject) => {
      const seen = last && { size: 0, blocks: [], seal: last.seal };
      copies.inspect({ target, seen }, (found) => (found.ok ? resolve(found.result) : reject(found.failure)));
    });
  symlinkSync('release-9', target);
  const first = await inspect(null);
  expect(await inspect(first)).toEqual(first);
  expect(asOwner).toHaveBeenCalledOnce();
  rmSync(target);
  symlinkSync('release-10', target);
  expect((await inspect(first))?.content.link).toBe('release-10');
});
