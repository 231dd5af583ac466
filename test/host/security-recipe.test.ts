/**
 * Rounds of docs/recipes/security-updates.yaml. The real apt reads archives in a temporary folder, and
 * nothing is installed.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';

const recipe = parse(
  readFileSync(new URL('../../docs/recipes/security-updates.yaml', import.meta.url), 'utf8'),
);

/**
 * Has version 7 of sshd. The security archive has 9, and a point release 10. `unattended-upgrade` succeeds,
 * and leaves `upgradesTo`.
 */
function machine(upgradesTo: number) {
  const root = mkdtempSync(join(tmpdir(), 'security-recipe-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text, { mode: 0o755 });
  };
  const entry = (version: number, rest = 'Status: install ok installed') =>
    `Package: sshd\nVersion: ${version}\nArchitecture: all\n${rest}\n`;
  for (const [label, version] of Object.entries({ Debian: 10, 'Debian-Security': 9 })) {
    const list = entry(version, 'Filename: none.deb\nSize: 1');
    const hash = createHash('sha256').update(list).digest('hex');
    write(`${label}/Packages`, list);
    write(
      `${label}/Release`,
      `Label: ${label}\nDate: Wed, 01 Jan 2020 00:00:00 UTC\nSHA256:\n ${hash} ${list.length} Packages\n`,
    );
    write(`etc/apt/sources.list.d/${label}.list`, `deb [trusted=yes] file:${root}/${label} ./\n`);
  }
  for (const directory of ['var/lib/apt/lists', 'var/cache/apt/archives'])
    mkdirSync(join(root, directory, 'partial'), { recursive: true });
  // A cache would miss a change of the status file within one second.
  write('apt.conf', `Dir "${root}"; Dir::State::status "${root}/status"; Dir::Cache::pkgcache "";\n`);
  write('status', entry(7));
  write('upgraded', entry(upgradesTo));
  write('run/reboot-required', '');
  write('bin/dpkg', '#!/bin/sh\n');
  write('bin/unattended-upgrade', '#!/bin/sh\ncp upgraded status; echo did upgrade\n');
  write('bin/systemd-run', '#!/bin/sh\necho did reboot\n');
  const script = recipe.on_change.command[2].replaceAll(/\/(var\/lib|run|proc)\//g, './$1/');
  const round = (value: string, variables = {}) => {
    const { status, stdout } = spawnSync('sh', ['-ec', script], {
      cwd: root,
      env: {
        PATH: `${root}/bin:${process.env.PATH}`,
        APT_CONFIG: `${root}/apt.conf`,
        PARAM_ROUND: value,
        ...variables,
      },
      encoding: 'utf8',
    });
    return { status, did: stdout.match(/(?<=^did ).*/gm) ?? [], stdout };
  };
  return { round, write };
}

describe.runIf(process.platform === 'linux')('a round of security updates', () => {
  const done = { status: 0, did: ['upgrade', 'reboot'] };

  it.each([9, 10])('passes on a new machine once the fix is installed, as version %i', (version) => {
    expect(machine(version).round('1')).toMatchObject(done);
  });

  it.each([
    ['a point release has superseded', ''],
    ['a pin forbids', 'Package: sshd\nPin: version 7\nPin-Priority: 1001\n'],
  ])('fails without a fix that %s, and still reboots for the other fixes', (_why, pin) => {
    const { round, write } = machine(7);
    write('etc/apt/preferences', pin);
    const failed = { ...done, status: 1, stdout: expect.stringMatching(/left out: sshd\n$/) };
    expect([round('1'), round('1')]).toMatchObject([failed, failed]);
  });

  it('installs the available updates when an apt source is missing, and names that source', () => {
    const { round, write } = machine(9);
    write('etc/apt/sources.list.d/vendor.list', 'deb file:/no-such-vendor stable main\n');
    const stdout = expect.stringMatching(/failed: file:\/no-such-vendor\n$/);
    expect(round('1')).toMatchObject({ ...done, status: 1, stdout });
  });

  it('neither installs nor reboots until the window is open', () => {
    const { round } = machine(10);
    expect(round('1', { WINDOW: 'closed' })).toMatchObject({ status: 75, did: [] });
    expect(round('1', { WINDOW: 'open' })).toMatchObject(done);
  });

  it('leaves the reboot to the next window when the round has outlasted its own', () => {
    const { round } = machine(10);
    expect(round('1', { WINDOW: 'open', WINDOW_END: '1' })).toMatchObject({ status: 75, did: ['upgrade'] });
    expect(round('1', { WINDOW: 'open', WINDOW_END: '99999999999' })).toMatchObject(done);
  });

  it('does not run again in a rollback, which comes outside the window', () => {
    const { round } = machine(10);
    expect([round('1'), round('2')]).toMatchObject([done, done]);
    expect(round('1', { WINDOW: 'closed' })).toMatchObject({ status: 0, did: [] });
  });
});
