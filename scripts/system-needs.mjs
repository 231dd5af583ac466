/**
 * The programs that `npm run test:system` needs beyond those of the README, and the Debian packages that have
 * them.
 */
import { spawnSync } from 'node:child_process';

/**
 * The headless shell comes first: it is Chromium without the parts that a window needs, and starts in half
 * the time.
 */
export const chromiumPrograms = [
  '/usr/bin/chromium-headless-shell',
  '/usr/bin/chromium',
  '/usr/bin/chromium-browser',
  '/usr/bin/google-chrome',
];

/**
 * `probe` is a shell command that succeeds if the program is installed. Without a probe, `name` is looked up
 * on the PATH.
 *
 * @typedef {{ name: string, packages: string, probe?: string }} Need
 * @type {readonly Need[]}
 */
const needs = [
  {
    name: 'Chromium',
    packages: 'chromium-headless-shell fonts-liberation',
    probe: chromiumPrograms.map((path) => `test -x ${path}`).join(' || '),
  },
  { name: 'nginx', packages: 'nginx-light', probe: 'test -x /usr/sbin/nginx' },
  { name: 'prometheus', packages: 'prometheus' },
  { name: 'promtool', packages: 'prometheus' },
  { name: 'ssh-keygen', packages: 'openssh-client' },
  { name: 'openssl', packages: 'openssl' },
  { name: 'time zones', packages: 'tzdata', probe: 'test -e /usr/share/zoneinfo/Europe/Dublin' },
  { name: 'shellcheck', packages: 'shellcheck' },
  { name: 'restic', packages: 'restic' },
  { name: 'jq', packages: 'jq' },
  { name: 'go', packages: 'golang-go' },
  { name: 'nc.openbsd', packages: 'netcat-openbsd' },
  { name: 'apt-cache', packages: 'apt' },
  { name: 'cc', packages: 'gcc libc6-dev' },
  { name: 'git', packages: 'git' },
  { name: 'curl', packages: 'curl' },
  { name: 'ip', packages: 'iproute2' },
  { name: 'bindfs', packages: 'bindfs' },
  { name: 'nft', packages: 'nftables' },
  { name: 'unshare', packages: 'util-linux' },
  { name: 'mount', packages: 'mount' },
  { name: 'systemd-analyze', packages: 'systemd' },
  ...['cryptography', 'dotenv'].map((module) => ({
    name: `Python's ${module}`,
    packages: `python3-${module}`,
    probe: `/usr/bin/python3 -c 'from ${module} import __file__ as file; assert file'`,
  })),
];

/** @param {NodeJS.ProcessEnv} env */
export function missingNeeds(env = process.env) {
  return needs.filter(
    ({ name, probe = `test -x "$(command -v ${name})"` }) =>
      spawnSync('/bin/sh', ['-c', probe], { env }).status !== 0,
  );
}

/** @param {readonly Need[]} missing */
export function packagesOf(missing) {
  return [...new Set(missing.map(({ packages }) => packages))].join(' ');
}

/**
 * One line that says why the system tests cannot run, or null when they can.
 *
 * @param {readonly Need[]} missing
 * @param {boolean} isRoot
 */
export function whyUnfit(missing, isRoot) {
  const names = missing.map(({ name }) => name).join(', ');
  const sentences = [
    isRoot ? [] : 'Run it as root: its tests mount disks and change users.',
    names === '' ? [] : `Missing: ${names}. To install them: sudo apt-get install ${packagesOf(missing)}`,
  ].flat();
  return sentences.length === 0 ? null : sentences.join(' ');
}
