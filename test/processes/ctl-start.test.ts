/** What `seedling-ctl` loads, which is most of the time that a command takes. `npm run bench -- start` measures that time. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { ctlProgram } from './support.ts';

/** V8's coverage names every file that a process has loaded. */
async function filesLoadedBy(argv: readonly string[]): Promise<readonly string[]> {
  const directory = mkdtempSync(join(tmpdir(), 'grove-start-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  await promisify(execFile)(process.execPath, [ctlProgram, ...argv], {
    env: { ...process.env, NODE_V8_COVERAGE: directory },
  });
  return readdirSync(directory)
    .flatMap((name): { url: string }[] => JSON.parse(readFileSync(join(directory, name), 'utf8')).result)
    .map(({ url }) => url)
    .filter((url) => url.startsWith('file:'));
}

it.each(['get', 'status'])('%s loads one bundle, without the libraries of other commands', async (name) => {
  const files = await filesLoadedBy([name, '--help']);
  const common = files.find((url) => url.endsWith('/common.js'));
  // Beside the bundle: the program's file, the bundler's helpers, and the file that names the command's exports.
  expect(files).toHaveLength(4);
  const { sources } = JSON.parse(readFileSync(new URL(`${common}.map`), 'utf8')) as { sources: string[] };
  expect(
    sources.filter((path) => /node_modules\/(yaml|mustache|xstate|@noble\/curves)\//.test(path)),
  ).toEqual([]);
});

it('the bundled build of the YAML library accepts any text behind !!binary, like the build for Node', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'grove-start-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'settings.yaml');
  writeFileSync(file, 'logo: !!binary a-b_\n');
  const checked = promisify(execFile)(process.execPath, [ctlProgram, 'check', file]);
  await expect(checked).resolves.toMatchObject({ stderr: expect.not.stringContaining('error') });
});
