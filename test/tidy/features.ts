/**
 * The features of deploying import one way, and the daemon only puts them together with the node. Types count
 * as well.
 */
import { posix } from 'node:path';
import { localImports } from './circles.ts';
import { importsOf } from './imports.ts';
import { codeFiles, type Finding, pathsLike, type Tree } from './tree.ts';

/** Each imports only those before it. */
const features = ['files', 'apps', 'run', 'helper', 'rollouts', 'trials', 'releases'];

/**
 * The resources, ports and events that all features share. They lie below the features, and name only types
 * of them.
 */
const shared = pathsLike(
  'src/deploy/actors/resources.ts',
  'src/deploy/actors/deploy-ports.ts',
  'src/deploy/ports/deploy-',
  'src/deploy/machine/deploy-events.ts',
);

/** The files that put the features together. */
const together = pathsLike(
  /^src\/deploy\/[\w-]+\.ts$/,
  'src/deploy/store/index.ts',
  'src/deploy/actors/extend-commit.ts',
);

/**
 * What operators ask of deploying lies above all features. These folders too import only those before them.
 */
const operate = [
  'contract',
  'words',
  'local',
  'fleet',
  'review',
  'publish',
  'changes',
  'going-back',
  'wait',
  'methods',
].map((folder) => `operate/${folder}`);

const order = [...features, 'the files of src/deploy itself', ...operate];
const folders = order.map((folder, rank) =>
  rank === features.length ? together : pathsLike(`src/deploy/${folder}/`),
);

export function checkFeatureOrder(tree: Tree): readonly Finding[] {
  return codeFiles(tree)
    .filter(([path]) => path.startsWith('src/deploy/'))
    .flatMap(([path, text]) => {
      const rank = rankOf(path);
      if (rank === null) return [`${path}:1 is in no feature that test/tidy/features.ts knows`];
      return importsOf(path, text).flatMap(({ specifier, isType, line }) => {
        const target = posix.join(posix.dirname(path), specifier);
        if (!specifier.startsWith('.') || (rankOf(target) ?? rank) <= rank) return [];
        if (shared.test(path) && isType && (rankOf(target) ?? rank) < features.length) return [];
        return [`${path}:${line} imports ${target}: the order is ${order.join(', ')}`];
      });
    });
}

/** Null outside the features. */
function rankOf(path: string): number | null {
  if (shared.test(path)) return -1;
  // This file gathers the ports of `files` and `apps`.
  if (path === 'src/deploy/ports.ts') return features.indexOf('apps');
  const rank = folders.findIndex((folder) => folder.test(path));
  return rank < 0 ? null : rank;
}

const daemonFilesMax = 15;

export function checkDaemonImports(tree: Tree): readonly Finding[] {
  const importing = codeFiles(tree)
    .filter(([path]) => path.startsWith('src/daemon/'))
    .filter(([path, text]) => localImports(path, text).some((target) => target.startsWith('src/deploy/')));
  if (importing.length <= daemonFilesMax) return [];
  return importing.map(
    ([path]) =>
      `${path}:1 imports deploying, as only ${daemonFilesMax} files of the daemon may: what concerns apps belongs to its feature`,
  );
}
