/** `stale-checkout` reads old commits and their files, and hosted CI leaves both out of a clone. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../cli/ctl.ts';

const script = join(import.meta.dirname, '../../docs/example-repository/ci.sh');

it.each(['--depth=1', '--filter=blob:none', '--depth=1 --filter=blob:none'])(
  "the example's job completes a clone that was made with %s",
  (flags) => {
    const { path, remove } = temporaryDirectory();
    onTestFinished(remove);
    // Only the job's work with git is under test.
    writeFileSync(join(path, 'seedling-ctl'), '#!/bin/sh\n', { mode: 0o755 });
    const lines = `git init -q origin && cd origin && git config uploadpack.allowFilter true
      for release in hotfix next; do
        echo $release > shop.yaml.signed && git add . && git -c user.name=Ana -c user.email=ana@example.org commit -qm $release
      done
      git clone -q ${flags} "file://$PWD" ../clone && cd ../clone
      SEEDLING_HOST=x SEEDLING_FINGERPRINT=x GROVE_KEY=eA== sh '${script}'
      rm -rf ../origin && git show HEAD~:shop.yaml.signed`;
    // After a refetch, git would repack in the background while the test removes the clone.
    writeFileSync(join(path, '.gitconfig'), '[maintenance]\nauto = false\n');
    const env = { PATH: `${path}:${process.env.PATH}`, HOME: path };
    expect(execFileSync('sh', ['-ec', lines], { cwd: path, env, encoding: 'utf8' })).toBe('hotfix\n');
  },
);
