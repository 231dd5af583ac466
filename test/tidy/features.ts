/** The features of deploying import one way, and the daemon only puts them together with the node. Types count as well. */
import { posix } from 'node:path';
import { localImports } from './circles.ts';
import { importsOf } from './imports.ts';
import { codeFiles, type Finding, type Tree } from './tree.ts';

/** Each imports only those before it. */
const features = ['files', 'apps', 'run', 'helper', 'rollouts', 'trials', 'releases'];

/** The resources, ports and events that all features share. They lie below the features, and name only types of them. */
const shared =
  /^src\/deploy\/(actors\/(resources|deploy-ports)\.ts|ports\/deploy-\w+\.ts|machine\/deploy-events\.ts)$/;

/** The `methods` and `words` of all features, and the files that put the features together. */
const top = /^src\/deploy\/(\w+\/(methods|words)\/|[\w-]+\.ts$|store\/index\.ts$|actors\/extend-commit\.ts$)/;

export function checkFeatureOrder(tree: Tree): readonly Finding[] {
  return codeFiles(tree)
    .filter(([path]) => path.startsWith('src/deploy/'))
    .flatMap(([path, text]) => {
      const rank = rankOf(path);
      if (rank === null) return [`${path}:1 is in no feature that test/tidy/features.ts knows`];
      return importsOf(path, text).flatMap(({ specifier, isType, line }) => {
        const target = posix.join(posix.dirname(path), specifier);
        if (!specifier.startsWith('.') || (rankOf(target) ?? rank) <= rank) return [];
        if (shared.test(path) && isType && rankOf(target) !== features.length) return [];
        return [`${path}:${line} imports ${target}: the order is ${features.join(', ')}, methods and words`];
      });
    });
}

/** Null outside the features. */
function rankOf(path: string): number | null {
  if (shared.test(path)) return -1;
  // This file gathers the ports of `files` and `apps`.
  if (path === 'src/deploy/ports.ts') return features.indexOf('apps');
  if (top.test(path)) return features.length;
  const rank = features.findIndex((feature) => path.startsWith(`src/deploy/${feature}/`));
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
