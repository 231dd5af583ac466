/** The builds of Grove that are measured: this checkout's, and releases, which a run builds from git. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** The commit of the last release, 0.9.0, which also names that build among the measured systems. */
export const released = '1d053fa2';
export const builds = [released, 'grove'];
/** The first release with room for 2,000 sites. */
export const fleetRelease = '5100b3b7';
/** 0.7.0 and 0.8.0. A target that is missed, or that asks for a gain, keeps the release beside which it was set. */
export const [release07, release08] = ['344fd88c', 'bdad23a0'];

const root = fileURLToPath(new URL('../../', import.meta.url));

/** Every process of a run has the same folder for temporary files. */
const rootOf = (commit) => join(tmpdir(), commit);

/** The URL of a file below dist/ of a build, which may also be the path of a built checkout. */
export function fileOf(build, path) {
  const checkout = [released, fleetRelease, release07, release08].includes(build)
    ? rootOf(build)
    : build === 'grove'
      ? root
      : resolve(build);
  return pathToFileURL(join(checkout, 'dist', path));
}

/** Builds the release once, with today's packages, so that only the programs differ. `built`: a checkout of it that is used as it is. */
export function buildReleased(built, commit = released) {
  const cwd = rootOf(commit);
  if (existsSync(cwd)) return;
  if (built !== undefined) return symlinkSync(resolve(built), cwd);
  mkdirSync(cwd);
  const input = execFileSync('git', ['archive', commit], { cwd: root, maxBuffer: 1e9 });
  execFileSync('tar', ['-x'], { cwd, input });
  // A copy, because the bundler would group the packages behind a link differently. It is flushed now, not during a measurement.
  execFileSync('cp', ['-a', join(root, 'node_modules/.'), 'node_modules'], { cwd });
  execFileSync(process.execPath, ['scripts/build.mjs'], { cwd, stdio: ['ignore', 2, 2] });
  execFileSync('sync', ['--file-system', cwd]);
}
