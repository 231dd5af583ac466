/**
 * One word for one thing in the sentences that operators read: help, messages, problems, log lines and the
 * manual. JSON fields, codes, events and commands keep their released names, and the specification its
 * technical terms. Comments have a list of their own.
 */
import {
  codeFiles,
  type Finding,
  lineAt,
  parse,
  pathsLike,
  type SyntaxNode,
  type Tree,
  walk,
} from './tree.ts';

/** A word that is part of a name, as in `grove.payload-applied` or `--seq`, does not count. */
const word = (pattern: string) => new RegExp(`(?<![-_./\\w])(?:${pattern})(?![-_/=\\w]|\\.\\w)`, 'gi');

const banned: readonly (readonly [pattern: RegExp, instead: string])[] = [
  [word('(?<!grove |--json )payloads?'), 'version'],
  [word('seq(?= [0-9X])'), 'version'],
  [word('invitations?'), 'invite'],
  [word('(?:bound|unbound) (?:app )?params?|params? (?:is|are) bound'), 'follows, or mapped'],
  [word('(?:grove|app) parameters?'), 'param'],
  [word('seedling(?= [0-9X])'), 'Grove'],
  [word('told of|its own way'), 'what happens: runs, applies, fails, stops following'],
  [word('(?:node|user) may not'), 'permission denied'],
];

/** Each of these once had several meanings. */
const retired: typeof banned = [
  [word('mend(?:s|ed)?'), 'fix, or repair'],
  [word('settings?'), 'param, option or params file'],
  [word('(?:the|a|no) grove params?'), 'param'],
  [word('params? of (?:an app|apps)'), 'app param'],
  [word('follows? (?:its|another) (?:grove|leader)|followed everywhere'), 'up to date, or name the leader'],
];

const bannedInManual: typeof banned = [
  ...banned,
  ...retired,
  [word('[0-9]+ follow|members (?:that )?follow(?= *[.,;]|$)'), 'up to date'],
];

/** Remarks on older releases stand in one page. */
const releaseNumber = /(?<![.\d])0\.[1-9]\d*\.\d+(?![.\d])/g;
const pagesOnReleases = pathsLike('docs/upgrading.md', 'docs/reference/upgrading.md');

/** Retired in what the programs print. These also count inside backticks, where commands stand. */
const bannedInCode: typeof banned = [
  ...retired,
  [word('(?:this|same|another) version (?:of the program|here|than the node)'), 'release'],
  [/(?:`|(?:see|run|next:) seedling-ctl )grove (?!--)[a-z]+/g, 'the command without grove'],
];

/**
 * Private terms, which a comment cannot use without a glossary. Released names keep some of them, and may be
 * quoted in backticks.
 */
const bannedInComments: typeof banned = [
  [word('untold|told (?:values?|generations?)|counts? as told'), 'sent, announced or delivered'],
  [word('gravity'), 'severity'],
  [word('shelf|shelved'), 'cache'],
];

/** The page has its own tests, and the simulation speaks to developers. */
const codeForOperators = /^(?:machines|actors|src(?!\/inspector\/(?:web|charts)\/|\/simulation\/))\//;
/** The reference of the methods is for programmers, and has the comments of the code. */
const manual = pathsLike(
  'README.md',
  /^docs\/reference\/(?!methods).*\.md$/,
  ...[
    'README',
    'apps',
    'deploying',
    'example-repository',
    'files',
    'following',
    'inspector',
    'install',
    'monitoring',
    'operating',
    'recipes',
    'tutorial',
    'upgrading',
    'web-apps',
  ].map((name) => new RegExp(`^docs/${name}\\b.*\\.md$`)),
);

export function checkWords(tree: Tree): readonly Finding[] {
  const inCode = codeFiles(tree)
    .filter(([path]) => codeForOperators.test(path))
    .flatMap(([path, text]) =>
      sentencesOf(parse(path, text)).flatMap(({ start, sentence }) => {
        const place = () => `${path}:${lineAt(text, start)}`;
        return [...findingsIn(banned, sentence, place), ...matchesOf(bannedInCode, sentence, place)];
      }),
    );
  const inManual = linesOf(tree, (path) => manual.test(path)).flatMap(({ line, place }) =>
    findingsIn(bannedInManual, line, place),
  );
  const onReleases = linesOf(
    tree,
    (path) => /^docs\/.*\.md$/.test(path) && !pagesOnReleases.test(path),
  ).flatMap(({ line, place }) => matchesOf([[releaseNumber, 'it in docs/upgrading.md']], line, place));
  return [...inCode, ...inManual, ...onReleases];
}

const columnsMax = 110;

/**
 * The formatter wraps code, but no comment. A `biome-ignore` works only on one line. The shell line of
 * `seedlingd.ts` has no blank after its slashes, and so is left out too.
 */
export function checkCommentWidths(tree: Tree): readonly Finding[] {
  return codeFiles(tree).flatMap(([path, text]) =>
    [...text.matchAll(/^ *(?:\/\/|\/\*\*?|\*) (?!biome-ignore).*/gm)]
      .filter(([line]) => [...line].length > columnsMax)
      .map(
        ({ index }) =>
          `${path}:${lineAt(text, index)} is wider than ${columnsMax} columns: wrap this comment`,
      ),
  );
}

/** Reads the comments that have a line of their own, which are nearly all. */
export function checkCommentWords(tree: Tree): readonly Finding[] {
  return codeFiles(tree)
    .filter(([path]) => /^(?:machines|actors|src)\//.test(path))
    .flatMap(([path, text]) =>
      [...text.matchAll(/^ *(?:\/\/|\/?\*).*/gm)].flatMap(({ 0: comment, index }) =>
        findingsIn(bannedInComments, comment, () => `${path}:${lineAt(text, index)}`),
      ),
    );
}

function linesOf(tree: Tree, isWanted: (path: string) => boolean) {
  return [...tree]
    .filter(([path]) => isWanted(path))
    .flatMap(([path, text]) =>
      text.split('\n').map((line, index) => ({ line, place: () => `${path}:${index + 1}` })),
    );
}

function findingsIn(rules: typeof banned, text: string, place: () => string): readonly Finding[] {
  return matchesOf(rules, text.replace(/`[^`]*`/g, '…'), place);
}

function matchesOf(rules: typeof banned, prose: string, place: () => string): readonly Finding[] {
  return rules.flatMap(([pattern, instead]) =>
    [...prose.matchAll(pattern)].map(([found]) => `${place()} says "${found}": say ${instead}`),
  );
}

/**
 * The texts with several words, with `X` for what is filled in. Assertions and plain errors speak to
 * developers, and SQL to the database.
 */
function sentencesOf(program: SyntaxNode): readonly { readonly start: number; readonly sentence: string }[] {
  const sentences: { start: number; sentence: string }[] = [];
  let assertionEnd = 0;
  walk(program, (node) => {
    const { type, start, end, callee, value, quasis } = node;
    if (/^(?:assert|Error$)/.test(String((callee as SyntaxNode | undefined)?.name)))
      assertionEnd = Math.max(assertionEnd, end);
    const parts = type === 'TemplateLiteral' ? (quasis as readonly { value: { cooked: string } }[]) : [];
    const sentence =
      type === 'Literal' && typeof value === 'string'
        ? value
        : parts.map((part) => part.value.cooked).join('X');
    if (
      start >= assertionEnd &&
      /[a-z] \w/.test(sentence) &&
      !/^\s*(?:SELECT|INSERT|UPDATE|DELETE|WITH)\b/.test(sentence)
    )
      sentences.push({ start, sentence });
  });
  return sentences;
}
