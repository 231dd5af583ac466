/**
 * ShellCheck on every script of docs/recipes: in a file of its own, in a template, or in a command.
 * `npm run test:packages` runs them.
 */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';

const directory = new URL('../../docs/recipes/', import.meta.url);
/**
 * These recipes split words, or quote an inner script, on purpose. A directive in the command would run their
 * steps again on every site.
 */
const intended: Record<string, string> = {
  'security-updates.yaml': 'SC2046',
  'ssh-keys.yaml': 'SC2016',
  'users.yaml': 'SC2013,SC2016',
};

/** The scripts anywhere in a definition, each with its first line. */
function scriptsIn(value: unknown): string[] {
  if (typeof value === 'string') return /^#!\/bin\/(ba)?sh\n/.test(value) ? [value] : [];
  if (typeof value !== 'object' || value === null) return [];
  const parts = Object.values(value);
  return parts.flatMap((part, index) =>
    /^(ba)?sh$/.test(`${parts[index - 2]}`) && /^-\w*c$/.test(`${parts[index - 1]}`)
      ? `#!/bin/${parts[index - 2]} ${parts[index - 1].replace(/^-c$|c$/, '')}\n${part}`
      : scriptsIn(part),
  );
}

it('the scripts of the recipes pass ShellCheck', { timeout: 300_000 }, () => {
  const scripts = readdirSync(directory)
    .filter((file) => /\.(yaml|sh)$/.test(file))
    .flatMap((file) => {
      const text = readFileSync(new URL(file, directory), 'utf8');
      return scriptsIn(file.endsWith('.sh') ? text : parse(text)).map((input) => ({ file, input }));
    });
  expect(scripts.map(({ file }) => file)).toEqual(
    expect.arrayContaining(['backup.restic.sh', 'https.yaml', 'postgresql.yaml']),
  );
  for (const { file, input } of scripts) {
    const words = ['--format=gcc', `--exclude=${intended[file] ?? ''}`, '-'];
    const { status, stdout } = spawnSync('shellcheck', words, { input, encoding: 'utf8' });
    expect.soft({ status, stdout }, `${file}: ${input.slice(0, 80)}`).toEqual({ status: 0, stdout: '' });
  }
});
