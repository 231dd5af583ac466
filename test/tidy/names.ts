/**
 * Within the node and the daemon an exported name has one definition, so that a search for it finds one
 * thing.
 */
import {
  codeFiles,
  type Finding,
  isNode,
  lineAt,
  parse,
  pathsLike,
  type SyntaxNode,
  type Tree,
} from './tree.ts';

const folders = ['node', 'daemon', 'library', 'monitoring'];
const nodeAndDaemon = pathsLike('machines/', 'actors/', ...folders.map((folder) => `src/${folder}/`));

/**
 * Overloads, and a value with a type of its name in the same file, are one definition. A re-export is none.
 */
export function checkExportedNames(tree: Tree): readonly Finding[] {
  const homes = new Map<string, string>();
  const findings: Finding[] = [];
  for (const [path, text] of codeFiles(tree).filter(([path]) => nodeAndDaemon.test(path))) {
    for (const { name, start } of nodesIn(parse(path, text).body).flatMap(namesExportedBy)) {
      const home = homes.get(String(name)) ?? path;
      homes.set(String(name), home);
      if (home === path) continue;
      findings.push(
        `${path}:${lineAt(text, start)} exports ${name}, as ${home} does: keep one, or rename one`,
      );
    }
  }
  return findings;
}

function namesExportedBy({ type, declaration }: SyntaxNode): readonly SyntaxNode[] {
  if (type !== 'ExportNamedDeclaration' || !isNode(declaration)) return [];
  return [declaration, ...nodesIn(declaration.declarations)]
    .map(({ id }) => id)
    .filter(isNode)
    .filter((id) => id.type === 'Identifier');
}

function nodesIn(list: unknown): readonly SyntaxNode[] {
  return Array.isArray(list) ? list.filter(isNode) : [];
}
