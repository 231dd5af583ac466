/**
 * What can be shown of Grove's upgrade without systemd. The part `upgrade` of `npm run test:packages` runs it
 * whole.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

const root = join(import.meta.dirname, '../..');
const script = join(root, 'packaging/upgrade.sh');

function makePlace() {
  const cwd = mkdtempSync(join(tmpdir(), 'upgrade-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  };
  const run = (line: string) => execFileSync('sh', ['-ec', line], { cwd, encoding: 'utf8' }).trim();
  return { cwd, write, run };
}

it('the script for upgrades passes ShellCheck', () => {
  expect(spawnSync('shellcheck', [script], { encoding: 'utf8' })).toMatchObject({ status: 0, stdout: '' });
});

it("the script for upgrades takes only Grove's package for this architecture", () => {
  const { cwd, write, run } = makePlace();
  const check = (name: string, architecture: string) => {
    write(
      'tree/DEBIAN/control',
      `Package: ${name}\nVersion: 1\nArchitecture: ${architecture}\nMaintainer: nobody\nDescription: empty\n`,
    );
    run('chmod -R 755 tree; dpkg-deb -Znone --build tree new.deb');
    const { status, stderr } = spawnSync('sh', [script, 'check', 'new.deb'], { cwd, encoding: 'utf8' });
    return [status, stderr];
  };
  const own = run('dpkg --print-architecture');
  expect(check('grove-node', own)).toEqual([0, '']);
  expect(check('grove-node', 'm68k')).toEqual([1, expect.stringContaining('is grove-node for m68k')]);
  expect(check('till', own)).toEqual([1, expect.stringContaining('is till for')]);
});

it('the script for upgrades puts the data back, and neither copies nor erases a block store', () => {
  const { cwd, write, run } = makePlace();
  const text = readFileSync(script, 'utf8').replaceAll('\\\n', '');
  const runLine = (line: RegExp) => run(line.exec(text)?.[0].replaceAll('/var/lib', cwd) ?? 'false');
  const blocks = ['seedling-helper/users/root/copies/till/a', 'seedling/copies/till/a', 'seedling/files/a'];
  const data = ['seedling-helper/users/root/journal/copies', 'seedling/grove.db', 'seedling/journal/files'];
  for (const path of [...blocks, ...data]) write(path, 'earlier');
  runLine(/tar -cf data.part.*/);
  runLine(/mv data.part.*/);
  for (const path of [...blocks, ...data, 'seedling/grove.db-wal']) write(path, 'later');
  runLine(/find \/var\/lib\/seedling.*/);
  runLine(/tar -xf data.tar.*/);
  const having = (word: string) => run(`grep -rl ${word} seedling*`).split('\n').sort();
  expect([having('earlier'), having('later')]).toEqual([data, blocks]);
});
