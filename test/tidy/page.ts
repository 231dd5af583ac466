/**
 * The inspector's page keeps to its own content security: no style and no script but from files, no text
 * taken for markup.
 */
import { posix } from 'node:path';
import { codeFiles, type Finding, isNode, lineAt, parse, pathsLike, type Tree, walk } from './tree.ts';

const pageFile = pathsLike('src/inspector/web/');
const forbidden = new Set(['style', 'dangerouslySetInnerHTML']);
const inHtml = /<style\b|\sstyle\s*=|\son[a-z]+\s*=\s*"|<script(?![^>]*\ssrc=)/gi;

export function checkPage(tree: Tree): readonly Finding[] {
  return [...tree]
    .filter(([path]) => pageFile.test(path))
    .flatMap(([path, text]) => {
      if (path.endsWith('.html')) {
        return [...text.matchAll(inHtml)].map(
          ({ index, 0: found }) => `${path}:${lineAt(text, index)} has ${found.trim()}: put it into a file`,
        );
      }
      return path.endsWith('.tsx') ? attributesIn(path, text) : [];
    });
}

function attributesIn(path: string, text: string): readonly Finding[] {
  const findings: Finding[] = [];
  walk(parse(path, text), (node) => {
    const { name } = node;
    const attribute = node.type === 'JSXAttribute' && isNode(name) ? String(name.name) : '';
    if (forbidden.has(attribute)) {
      findings.push(`${path}:${lineAt(text, node.start)} has ${attribute}=: use a class`);
    }
  });
  return findings;
}

/**
 * `scripts/check-browser-types.mjs` finds all else that browsers lack. It cannot find these, because Node's
 * types declare them.
 */
export function checkBrowserDisposal(tree: Tree): readonly Finding[] {
  const { include }: { include: string[] } = JSON.parse(tree.get('tsconfig.browser.json') ?? '');
  return codeFiles(tree)
    .filter(([path]) => include.some((pattern) => posix.matchesGlob(path, pattern)))
    .flatMap(([path, text]) => {
      const findings: Finding[] = [];
      walk(parse(path, text), ({ type, kind, name, start }) => {
        const word = type === 'VariableDeclaration' ? kind : type === 'Identifier' && name;
        if (/^((await )?using|(Async)?DisposableStack)$/.test(String(word)))
          findings.push(`${path}:${lineAt(text, start)} has ${word}, which browsers lack: use finally`);
      });
      return findings;
    });
}
