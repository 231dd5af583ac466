/**
 * Two consecutive releases of real software, built while the benchmark still has a network, and cached for
 * later runs.
 */
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { newFolder } from './kiosk.mjs';

const root = join(import.meta.dirname, '../..');
const cache = join(root, 'node_modules/.cache/releases');

const run = (cwd, [command, ...args], env = {}) =>
  execFileSync(command, args, { cwd, env: { ...process.env, ...env }, stdio: ['ignore', 2, 2] });

const goService = (addedLine) => `package main

import ("encoding/json"; "log"; "net/http")

func main() {
	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {${addedLine}
		json.NewEncoder(w).Encode(map[string]string{"path": r.URL.Path})
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:8080", nil))
}
`;
const libraries = ['date-fns@3.6.0', 'lodash@4.17.21', 'rxjs@7.8.1'];
const patched = (number) => [`express@4.21.${1 + number}`, `axios@1.7.${7 + number}`];

/** Each fills a folder with release 0 or 1. */
const makers = {
  program: (folder, number) => {
    const work = newFolder();
    writeFileSync(
      join(work, 'main.go'),
      goService(['', '\n\t\tlog.Println("asked for", r.URL.Path)'][number]),
    );
    const go = join(fromConda('go-nocgo=1.26.3'), 'go');
    run(work, [go, 'build', '-trimpath', '-ldflags=-s -w', '-o', join(folder, 'till'), 'main.go'], {
      CGO_ENABLED: '0',
      GOCACHE: join(cache, 'go-build'),
    });
  },
  'large-program': (folder, number) =>
    cpSync(join(fromConda(`caddy=2.11.${1 + number}`), 'caddy'), join(folder, 'caddy')),
  site: (folder, number) =>
    cpSync(join(fromNpm([`swagger-ui-dist@5.17.${13 + number}`]), 'swagger-ui-dist'), folder, {
      recursive: true,
    }),
  modules: (folder, number) =>
    cpSync(fromNpm([...libraries, ...patched(number)]), folder, {
      recursive: true,
    }),
  pnpm: (folder, number) => {
    writeFileSync(join(folder, 'package.json'), '{"name": "service"}');
    const wanted = [...libraries, ...patched(number), `typescript@5.5.${3 + number}`];
    const flags = ['--ignore-scripts', `--store-dir=${join(cache, 'pnpm-store')}`];
    run(folder, [join(fromNpm(['pnpm@9.15.9']), '.bin/pnpm'), 'add', ...flags, ...wanted]);
  },
  python: (folder, number) => {
    const programs = fromConda(`django=5.2.${8 + number}`);
    const [django] = globSync(join(programs, '../lib/python3.*/site-packages/django'));
    cpSync(django, folder, { recursive: true, filter: (path) => basename(path) !== '__pycache__' });
  },
  // `docker save` sorts the layers by their hashes, so a rebuilt layer gets another place.
  image: (folder, number) => {
    const work = newFolder();
    const layers = [
      ['program', 'site', 'modules'],
      ['site', 'program', 'modules'],
    ][number];
    const tar = ['tar', '--sort=name', '--mtime=@0', '-cf'];
    for (const layer of layers)
      run(releasesOf(layer)[layer === 'program' ? number : 0], [...tar, join(work, layer), '.']);
    run(work, [...tar, join(folder, 'image.tar'), ...layers]);
  },
};

/** Returns the two folders. */
export function releasesOf(kind) {
  return [0, 1].map((number) => {
    if (kind === 'upgrade') return ownPackage(number + 1);
    const [folder, unfinished] = [join(cache, `${kind}-${number}`), join(cache, `${kind}-unfinished`)];
    if (existsSync(folder)) return folder;
    rmSync(unfinished, { recursive: true, force: true });
    mkdirSync(unfinished, { recursive: true });
    makers[kind](unfinished, number);
    renameSync(unfinished, folder);
    return folder;
  });
}

/**
 * Builds Grove's package from this checkout, so the result is not cached. All files after Node get new times,
 * so their compressed bytes differ as in a new release.
 */
function ownPackage(revision) {
  const out = newFolder();
  run(root, [
    process.execPath,
    'scripts/package.mjs',
    '--test-build',
    `--arch=${process.arch}`,
    `--revision=${revision}`,
    `--out=${out}`,
  ]);
  for (const name of readdirSync(out)) if (!name.endsWith('.deb')) rmSync(join(out, name));
  return out;
}

/** Returns the folder of the package's programs. */
function fromConda(wanted) {
  const prefix = join(cache, wanted.replace('=', '-'));
  if (!existsSync(prefix))
    run(cache, ['micromamba', 'create', '-qy', '-p', prefix, '-c', 'conda-forge', wanted]);
  return join(prefix, 'bin');
}

function fromNpm(wanted) {
  const work = newFolder();
  writeFileSync(join(work, 'package.json'), '{"name": "service"}');
  run(work, ['npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund', ...wanted]);
  return join(work, 'node_modules');
}
