/** Tables in the documentation against the lists in the code they describe, both ways. */
import { entriesOf, type Finding, isNode, parse, type SyntaxNode, type Tree, walk } from './tree.ts';

const operatorEvents = 'machines/grove-events.ts';
/** The types that list the events of the node and of deploying, by their files. */
export const eventShapes = {
  [operatorEvents]: 'GroveEventShapes',
  'src/deploy/machine/deploy-events.ts': 'DeployEventShapes',
};

/** docs/reference/events.md lists every event an operator can see. */
export function checkOperatorEvents(tree: Tree): readonly Finding[] {
  return compare(tree, {
    document: 'docs/reference/events.md',
    heading: /event/i,
    code: operatorEvents,
    declared: operatorEventTypes(tree),
  });
}

export function operatorEventTypes(tree: Tree): readonly string[] {
  return Object.entries(eventShapes)
    .flatMap(([path, name]) => declarationOf(tree, path, name, 'TSInterfaceDeclaration'))
    .flatMap(({ body }) => {
      const members: readonly unknown[] = isNode(body) && Array.isArray(body.body) ? body.body : [];
      return members.flatMap((member) =>
        isNode(member) && isNode(member.key) ? [String(member.key.name ?? member.key.value)] : [],
      );
    });
}

/**
 * docs/reference/errors.md lists refusals, abort reasons, close codes and exit codes, each in a section of
 * its own.
 */
export function checkErrorCodes(tree: Tree): readonly Finding[] {
  const types = 'src/node/protocol/types.ts';
  const close = 'src/node/protocol/wire/close-codes.ts';
  const exit = 'src/cli/exit.ts';
  const reasons = ['KnownAbortReason', 'OtherAbortReason'].flatMap((name) => unionMembers(tree, types, name));
  const sections = [
    { heading: /refusal/i, code: types, declared: unionMembers(tree, types, 'ErrorCode') },
    { heading: /abort/i, code: types, declared: reasons },
    { heading: /close/i, code: close, declared: listedValues(tree, close, 'closeCodes').map(snakeCase) },
    { heading: /exit/i, code: exit, declared: listedValues(tree, exit, 'exitCodes') },
  ];
  return sections.flatMap((section) => compare(tree, { document: 'docs/reference/errors.md', ...section }));
}

/** docs/operating/problems.md explains every problem that a node can report. */
export function checkProblemCodes(tree: Tree): readonly Finding[] {
  const code = 'src/node/protocol/problems/problem-table.ts';
  const declared = listedValues(tree, code, 'problemTable');
  return compare(tree, {
    document: 'docs/operating/problems.md',
    heading: /^#+ (Problems|Advice)$/,
    code,
    declared,
  });
}

/** docs/decisions/dependencies.md gives a reason for every dependency, and for nothing that is none. */
export function checkDependencies(tree: Tree): readonly Finding[] {
  const manifest: unknown = JSON.parse(tree.get('package.json') ?? '{}');
  const declared = ['dependencies', 'optionalDependencies', 'devDependencies'].flatMap((field) =>
    entriesOf(manifest, field).map(([name]) => name),
  );
  return compare(tree, {
    document: 'docs/decisions/dependencies.md',
    heading: /./,
    code: 'package.json',
    declared,
  });
}

const cellWordsMax = 60;
const generatedPages = ['docs/machines.md', 'docs/reference/methods.md'];

/** A long cell is hard to read and cannot be linked to, so its text belongs in a section. */
export function checkTableCells(tree: Tree): readonly Finding[] {
  const isLong = (cell: string) => cell.trim().split(/\s+/).length > cellWordsMax;
  return [...tree]
    .filter(([path]) => /^(?:README|CONTRIBUTING|docs\/.*)\.md$/.test(path) && !generatedPages.includes(path))
    .flatMap(([path, text]) =>
      text
        .split('\n')
        .flatMap((line, index) =>
          /^ *\|/.test(line) && line.split(/(?<!\\)\|/).some(isLong)
            ? [`${path}:${index + 1} has a cell of more than ${cellWordsMax} words: make it a section`]
            : [],
        ),
    );
}

interface Comparison {
  readonly document: string;
  /** Rows count only in sections whose heading matches. */
  readonly heading: RegExp;
  readonly code: string;
  readonly declared: readonly string[];
}

function compare(tree: Tree, { document, heading, code, declared }: Comparison): readonly Finding[] {
  const text = tree.get(document);
  if (text === undefined) {
    return [`${document}:1 is missing`];
  }
  if (declared.length === 0) {
    return [`${code}:1 declares nothing that ${document} could list`];
  }
  const rows = documentedNames(text, heading);
  const names = new Set(rows.map((row) => row.name));
  const known = new Set(declared);
  return [
    ...[...known]
      .filter((name) => !names.has(name))
      .map((name) => `${document}:1 lacks a row for \`${name}\` of ${code}`),
    ...rows
      .filter((row) => !known.has(row.name))
      .map((row) => `${document}:${row.line} lists \`${row.name}\`, unknown to ${code}`),
  ];
}

/** First backticked cell of each table row (a number may stand before it). */
function documentedNames(
  text: string,
  heading: RegExp,
): readonly { readonly name: string; readonly line: number }[] {
  let isWanted = false;
  return text.split('\n').flatMap((line, index) => {
    isWanted = line.startsWith('#') ? heading.test(line) : isWanted;
    const name = /^\|(?:\s*\d+\s*\|)?\s*`([^`]+)`\s*\|/.exec(line)?.[1];
    return isWanted && name !== undefined ? [{ name, line: index + 1 }] : [];
  });
}

/** String members of `type NAME = 'a' | 'b' | …`. */
function unionMembers(tree: Tree, path: string, name: string): readonly string[] {
  return declarationOf(tree, path, name, 'TSTypeAliasDeclaration').flatMap(literalsBelow);
}

/** Elements of `const NAME = ['a', …]`, or the keys of `const NAME = { a: … }`. */
function listedValues(tree: Tree, path: string, name: string): readonly string[] {
  return declarationOf(tree, path, name, 'VariableDeclarator').flatMap((declarator) => {
    let { init } = declarator;
    while (isNode(init) && /^TS(As|Satisfies)Expression$/.test(init.type)) {
      init = init.expression;
    }
    if (!isNode(init) || init.type !== 'ObjectExpression') {
      return isNode(init) ? literalsBelow(init) : [];
    }
    const { properties } = init;
    const entries: readonly unknown[] = Array.isArray(properties) ? properties : [];
    return entries.flatMap((entry) => {
      const key = isNode(entry) ? entry.key : null;
      const text = isNode(key) ? (key.name ?? key.value) : null;
      return typeof text === 'string' ? [text] : [];
    });
  });
}

function declarationOf(tree: Tree, path: string, name: string, type: string): readonly SyntaxNode[] {
  const found: SyntaxNode[] = [];
  walk(programOf(tree, path), (node) => {
    const { id } = node;
    if (node.type === type && isNode(id) && id.name === name) {
      found.push(node);
    }
  });
  return found;
}

function literalsBelow(node: SyntaxNode): readonly string[] {
  const found: string[] = [];
  walk(node, (inner) => {
    if (inner.type === 'Literal' && typeof inner.value === 'string') {
      found.push(inner.value);
    }
  });
  return found;
}

function programOf(tree: Tree, path: string): SyntaxNode {
  return parse(path, tree.get(path) ?? '');
}

function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
