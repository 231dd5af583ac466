/**
 * `node.watch` and `node.config` are the bare node's: no chain of imports leads from them into deploying.
 * Types count as well.
 */
import { localImports } from './circles.ts';
import { codeFiles, type Finding, pathsLike, type Tree } from './tree.ts';

const watcherFile = pathsLike(
  'src/library/watch-value.ts',
  'src/library/config',
  'src/library/kept-config.ts',
);

export function checkWatchers(tree: Tree): readonly Finding[] {
  const texts = new Map(codeFiles(tree));
  /** By file: the chain of imports that leads to it. The loop also visits the files that it adds. */
  const ways = new Map(
    [...texts.keys()].filter((path) => watcherFile.test(path)).map((path) => [path, path]),
  );
  const findings: Finding[] = [];
  for (const [path, way] of ways) {
    for (const target of localImports(path, texts.get(path) ?? '')) {
      if (target.startsWith('src/deploy/')) findings.push(`${path}:1 leads to deploying: ${way} → ${target}`);
      else if (!ways.has(target)) ways.set(target, `${way} → ${target}`);
    }
  }
  return findings;
}
