/**
 * Each promise of docs/guarantees.md names a rule and a proof that still exist. `links.ts` only finds a file
 * that is gone, and a rule, a check or a test can go while its file stays.
 */
import { posix } from 'node:path';
import { type Finding, isNode, parse, type Tree, walk } from './tree.ts';

const page = 'docs/guarantees.md';
const checks = 'src/simulation/checks';
/** The text of a link may contain a rule's id, which has brackets of its own. */
const linkPattern = /\[(`[^`]+`|[^[\]]+)\]\(([^)#\s]+)[^)]*\)/g;

/**
 * A promise is an item of a list. The text of its links is the id of a rule, the name of a check, or a quoted
 * part of a test's title.
 */
export function checkGuarantees(tree: Tree): readonly Finding[] {
  const lines = (tree.get(page) ?? '').split('\n');
  if (!lines.some(isPromise)) return [`${page}:1 has no promise`];
  return lines.flatMap((line, index) => {
    const links = [...line.matchAll(linkPattern)].map(([, text = '', target = '']) => ({
      name: text.replace(/^[`"]|[`"]$/g, ''),
      path: posix.join('docs', target),
    }));
    const rules = links.filter(({ name }) => /^[git]\[/.test(name));
    const named = links.filter(({ path }) => path.startsWith(`${checks}/`));
    const tests = links.filter(({ path }) => path.startsWith('test/'));
    return [
      ...(isPromise(line) && rules.length === 0 ? ['promises without a rule'] : []),
      ...(isPromise(line) && named.length + tests.length === 0 ? ['promises without a check or a test'] : []),
      ...rules
        .filter(({ name, path }) => !tree.get(path)?.includes(`**${name}**`))
        .map(({ name, path }) => `names ${name}, which is no rule of ${path}`),
      ...named
        .filter(({ name, path }) => !isStandardCheck(tree, path, name))
        .map(({ name, path }) => `names ${name}, which is no check that the simulation runs from ${path}`),
      ...tests
        .filter(({ name, path }) => !titlesOf(tree, path).some((title) => title.includes(name)))
        .map(({ name, path }) => `quotes "${name}", which is in no title of ${path}`),
    ].map((complaint) => `${page}:${index + 1} ${complaint}`);
  });
}

function isPromise(line: string): boolean {
  return line.startsWith('- ');
}

function isStandardCheck(tree: Tree, path: string, name: string): boolean {
  const call = `${name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())}()`;
  return (
    tree.get(path)?.includes(`'${name}'`) === true && tree.get(`${checks}/index.ts`)?.includes(call) === true
  );
}

/** The titles of `it` and `it.each`. Skipped tests, and those of the long run, do not count. */
function titlesOf(tree: Tree, path: string): readonly string[] {
  const text = tree.get(path) ?? '';
  const titles: string[] = [];
  walk(parse(path, text), ({ type, start, arguments: given }) => {
    const [title]: readonly unknown[] = Array.isArray(given) ? given : [];
    const isTest =
      type === 'CallExpression' && /^it(\.each)?\(/.test(text.slice(start, start + 'it.each('.length));
    if (isTest && isNode(title) && typeof title.value === 'string') titles.push(title.value);
  });
  return titles;
}
