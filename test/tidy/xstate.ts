/** XState is used through its documented interface, and one function makes the actors of a node. */
import {
  codeFiles,
  type Finding,
  isNode,
  lineAt,
  parse,
  pathsLike,
  type SyntaxNode,
  type Tree,
  walk,
} from './tree.ts';

const actorFile = pathsLike('actors/', /^src\/deploy\/\w+\/actors\//);

/** XState exports these names without an underscore, and documents none of them. */
const undocumented = new Set(['scheduler', 'mailbox', 'actionExecutor']);

/** A field of the public type `InspectionEvent`, and the only way to learn which transitions a step took. */
const publicNames = new Set(['_transitions']);

const nodeFactory = 'actors/system.ts';
/** Makes children for an actor that is no statechart, and so cannot spawn them. */
const childFactory = 'src/deploy/apps/actors/undo-unconfirmed.ts';

export function checkXState(tree: Tree): readonly Finding[] {
  return codeFiles(tree)
    .filter(([path]) => /^(src|machines|actors)\//.test(path))
    .flatMap(([path, text]) => {
      const findings: Finding[] = [];
      walk(parse(path, text), (node, parent) => {
        const place = () => `${path}:${lineAt(text, node.start)}`;
        const field = fieldOf(node, parent);
        if (field !== null && isPrivate(field)) findings.push(`${place()} uses the private field ${field}`);
        if (
          node.type === 'CallExpression' &&
          nameOf(node.callee) === 'createActor' &&
          ![nodeFactory, childFactory].includes(path)
        )
          findings.push(`${place()} calls createActor: only ${nodeFactory} may`);
      });
      return findings;
    });
}

/** What would run an actor's code outside its steps, and the only files in `actors/` that may name it. */
const unsupervised = new Map([
  ['setTimeout', ['actors/timers.ts']],
  ['fromCallback', ['actors/inbox.ts', 'actors/per-node.ts']],
  ['queueMicrotask', []],
  ['nextTick', []],
]);

export function checkRawTimers(tree: Tree): readonly Finding[] {
  return codeFiles(tree)
    .filter(([path]) => actorFile.test(path))
    .flatMap(([path, text]) => {
      const findings = new Set<Finding>();
      walk(parse(path, text), (node) => {
        const name = nameOf(node) ?? '';
        if (unsupervised.get(name)?.includes(path) === false)
          findings.add(`${path}:${lineAt(text, node.start)} uses ${name}: take the inbox of a callbackActor`);
      });
      return [...findings];
    });
}

function isPrivate(field: string): boolean {
  return undocumented.has(field) || (/^_[a-z]/.test(field) && !publicNames.has(field));
}

/** The name of a field that is read, destructured or declared. */
function fieldOf(node: SyntaxNode, parent: SyntaxNode | null): string | null {
  if (node.type === 'MemberExpression') return nameOf(node.property);
  const isPattern = node.type === 'Property' && parent?.type === 'ObjectPattern';
  return isPattern || /^TS(Property|Method)Signature$/.test(node.type) ? nameOf(node.key) : null;
}

function nameOf(node: unknown): string | null {
  const name = isNode(node) ? (node.name ?? node.value) : null;
  return typeof name === 'string' ? name : null;
}
