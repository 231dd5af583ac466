/** The systemd unit of the packages, judged by systemd itself. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { exitCodes, runCtl } from '../../src/cli/index.ts';
import { readConfiguration } from '../../src/daemon/program/configuration.ts';

const unit = readFileSync(join(import.meta.dirname, '../../packaging/seedlingd.service'), 'utf8');
const hasSystemd = spawnSync('systemd-analyze', ['--version']).status === 0;

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'grove-unit-'));
});
afterEach(() => rmSync(directory, { recursive: true }));

/** What `systemd-analyze verify` says of a unit whose program is one that exists here. */
function verify(text: string) {
  const file = join(directory, 'seedlingd.service');
  writeFileSync(file, text.replaceAll(/\/usr\/bin\/seedling(?:d|-ctl)/g, process.execPath));
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', '--man=no', file], { encoding: 'utf8' });
  return { status, complaints: stderr.split('\n').filter((line) => line.includes('seedlingd.service')) };
}

describe('the systemd unit', () => {
  it.skipIf(!hasSystemd)('passes systemd-analyze verify, which finds a misspelt setting', () => {
    expect(verify(unit)).toEqual({ status: 0, complaints: [] });
    expect(verify(unit.replace('ProtectHome', 'ProtectHouse')).complaints).toHaveLength(1);
  });

  it('starts seedlingd with options that it knows', () => {
    const [program, ...argv] = /^ExecStart=(.*)$/m.exec(unit)?.[1]?.split(' ') ?? [];
    const settings = join(directory, 'seedling.yaml');
    writeFileSync(settings, 'listen: ["0.0.0.0:7891"]\n');
    const given = argv.map((word) => (word === '/etc/seedling/seedling.yaml' ? settings : word));
    expect(program).toBe('/usr/bin/seedlingd');
    expect(readConfiguration(given, {}, 0)).toMatchObject({
      dataDir: '/var/lib/seedling',
      listen: ['0.0.0.0:7891'],
    });
  });

  it('reloads the node whose data directory it starts', async () => {
    const [program, ...argv] = /^ExecReload=(.*)$/m.exec(unit)?.[1]?.split(' ') ?? [];
    const dataDir = join(directory, 'node');
    const given = argv.map((word) => (word === '/var/lib/seedling' ? dataDir : word));
    const stderr = new PassThrough();
    const exitCode = await runCtl(given, {
      stdout: new PassThrough(),
      stderr,
      stdin: new PassThrough(),
      env: {},
    });
    expect(program).toBe('/usr/bin/seedling-ctl');
    expect({ exitCode, said: String(stderr.read()) }).toEqual({
      exitCode: exitCodes.unreachable,
      said: expect.stringContaining(dataDir),
    });
  });
});
