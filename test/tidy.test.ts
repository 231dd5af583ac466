/**
 * The project's own rules, held against its files. Each check is also shown a defect, because one that cannot
 * fail proves nothing.
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { checkCircles } from './tidy/circles.ts';
import {
  checkDependencies,
  checkErrorCodes,
  checkOperatorEvents,
  checkProblemCodes,
  checkTableCells,
} from './tidy/documents.ts';
import { checkDaemonImports, checkFeatureOrder } from './tidy/features.ts';
import { checkGlobals } from './tidy/globals.ts';
import { checkGuarantees } from './tidy/guarantees.ts';
import { checkImports } from './tidy/layers.ts';
import { checkLinks, checkNamedPaths } from './tidy/links.ts';
import { checkExportedNames } from './tidy/names.ts';
import { checkBrowserDisposal, checkPage } from './tidy/page.ts';
import {
  checkLockedHashes,
  checkLockedPlatforms,
  checkMachinePaths,
  checkMigrations,
  checkPrograms,
  checkProvide,
  checkPurposes,
  checkRegistryHosts,
} from './tidy/repository.ts';
import { checkPathPatterns, forgetParsed, readTree, treeOf } from './tidy/tree.ts';
import { checkWatchers } from './tidy/watchers.ts';
import { checkCommentWidths, checkCommentWords, checkWords } from './tidy/words.ts';
import { checkRawTimers, checkXState } from './tidy/xstate.ts';

const project = readTree(join(import.meta.dirname, '..'));

afterAll(forgetParsed);

describe('the project', () => {
  it('is read whole', () => {
    expect(project.has('package.json')).toBe(true);
    expect([...project.keys()].filter((path) => path.startsWith('machines/')).length).toBeGreaterThan(5);
    expect([...project.keys()].filter((path) => /^(node_modules|dist|\.git)(\/|$)/.test(path))).toEqual([]);
  });

  it.each([
    ['imports one way between its layers, and packages only where they belong', checkImports],
    ['imports one way between the features of deploying', checkFeatureOrder],
    ['imports deploying in few files of the daemon', checkDaemonImports],
    ['has a file for each pattern of these checks', checkPathPatterns],
    ['has no files that import each other', checkCircles],
    ['defines each exported name of the node and the daemon once', checkExportedNames],
    ['gives programs their values without deploying', checkWatchers],
    ['takes time, randomness and the environment from ports', checkGlobals],
    ['starts each source with a comment on its purpose', checkPurposes],
    ['provides each machine in one known file', checkProvide],
    ['uses no private field of XState, and makes the actors of every node in one function', checkXState],
    ['has no raw timer in its actors', checkRawTimers],
    ['never edits a migration', checkMigrations],
    ['has the programs it names', checkPrograms],
    ['lists in docs/reference/events.md exactly the events operators see', checkOperatorEvents],
    ['lists in docs/reference/errors.md exactly the codes of its code', checkErrorCodes],
    ['lists in docs/operating/problems.md exactly the problems a node reports', checkProblemCodes],
    ['gives a reason for every dependency', checkDependencies],
    ['uses one word for one thing in what operators read', checkWords],
    ['has no private words in its comments', checkCommentWords],
    ['wraps its comments at the width of the code', checkCommentWidths],
    ['keeps the cells of its tables short', checkTableCells],
    ['has no dead link between its pages', checkLinks],
    ['has each file and folder that its pages name', checkNamedPaths],
    ['backs each guarantee with a rule, and with a check or a test', checkGuarantees],
    ['has a page without scripts and styles in its text', checkPage],
    ['has no `using` in code for browsers', checkBrowserDisposal],
    ['names no path of one machine', checkMachinePaths],
    ['names no package registry', checkRegistryHosts],
    ['can be installed on every platform its packages know', checkLockedPlatforms],
    ['has a hash for every package it installs', checkLockedHashes],
  ])('%s', (_title, check) => {
    expect(check(project)).toEqual([]);
  });
});

describe('the check of words', () => {
  it.each([
    ['src/cli/a.ts', "say('the payload is stored');"],
    // biome-ignore lint/suspicious/noTemplateCurlyInString: the text is source code
    ['machines/a.ts', 'say(`published as seq ${seq}`);'],
    ['src/deploy/apps/a.ts', "say('the node may not');"],
    ['src/daemon/a.ts', "say('raise that setting');"],
    ['src/cli/a.ts', "say('see `grove members` there');"],
    ['docs/operating/a.md', 'Send the invitation.'],
    ['README.md', 'Publish the settings.'],
    ['docs/reference/a.md', 'The strip says "3 follow".'],
    ['docs/spec/a.md', 'With Grove 0.1.0 it took longer.'],
  ])('finds a banned word in %s', (path, text) => {
    expect(checkWords(treeOf({ [path]: text }))).toHaveLength(1);
  });

  it.each([
    ['// It lies on the shelf.', 1],
    ['/**\n * Reads the settings\n * of the told generation.\n */', 1],
    ['// The leader is told, of course, by `gravity`. Setting it fails: `settings.apply`', 0],
    ["const shelf = 'gravity';", 0],
  ])('counts the private words in the comments of %j', (text, count) => {
    expect(checkCommentWords(treeOf({ 'actors/a.ts': text }))).toHaveLength(count);
  });

  it('lets names, commands, comments, assertions and the specification pass', () => {
    const tree = treeOf({
      'src/cli/a.ts':
        "// The payload.\nsay('see grove.payload-applied, or grove payload --seq 3'); assert(a, 'a payload is there');",
      'docs/operating/a.md': 'The field `payload` has it.',
      'docs/spec/a.md': 'A payload is signed.',
    });
    expect(checkWords(tree)).toEqual([]);
  });
});

describe('the check of widths', () => {
  it.each([
    [110, 0],
    [111, 2],
  ])('judges comments of %i columns', (columns, count) => {
    const text = `${'// a'.padEnd(columns, 'a')}\n/**\n${' * a'.padEnd(columns, 'a')}\n */`;
    expect(checkCommentWidths(treeOf({ 'test/a.ts': text }))).toHaveLength(count);
  });
});

describe('the check of table cells', () => {
  it.each([
    [60, 0],
    [61, 1],
  ])('judges a cell of %i words', (words, count) => {
    const tree = treeOf({ 'docs/a.md': `| a name | ${'word '.repeat(words)}|` });
    expect(checkTableCells(tree)).toHaveLength(count);
  });
});

describe('the check of XState', () => {
  it.each([
    'self._parent;',
    "system['_relay'](a, b, c);",
    'const { _scheduledEvents } = system.getSnapshot();',
    'interface Hidden { _clock: Clock }',
    'system.scheduler = ours;',
    'createActor(supervisorMachine);',
  ])('finds %s', (text) => {
    expect(checkXState(treeOf({ 'src/daemon/a.ts': text }))).toHaveLength(1);
  });
});

describe('the check of raw timers', () => {
  it.each([
    'ports.clock.setTimeout(look, 1);',
    'const { setTimeout: later } = clock;',
    "import { fromCallback } from 'xstate';",
    'queueMicrotask(look);',
  ])('finds %s', (text) => {
    expect(checkRawTimers(treeOf({ 'src/deploy/apps/actors/a.ts': text }))).toHaveLength(1);
  });
});

describe('the check of imports', () => {
  it.each([
    ['a machine that reads files', 'machines/a.ts', "import { readFile } from 'node:fs';"],
    ['a machine that imports an actor', 'machines/a.ts', "import { b } from '../actors/index.ts';"],
    [
      'a machine that imports an actor late',
      'machines/a.ts',
      "const b = await import('../actors/index.ts');",
    ],
    ['a machine that re-exports an actor', 'machines/a.ts', "export * from '../actors/index.ts';"],
    ['a machine that names an actor in a type', 'machines/a.ts', "type B = import('../actors/index.ts').B;"],
    [
      'a machine that imports a port',
      'machines/a.ts',
      "import type { Clock } from '../src/node/ports/index.ts';",
    ],
    [
      'a rule of the protocol that imports the fleet',
      'src/node/protocol/a.ts',
      "import { x } from '../fleet/index.ts';",
    ],
    ['a rule that imports xstate', 'src/node/protocol/a.ts', "import { assign } from 'xstate';"],
    [
      'a rule in a folder that imports Node',
      'src/node/protocol/deep/a.ts',
      "import { hash } from 'node:crypto';",
    ],
    [
      'a port that imports its adapter',
      'src/node/ports/a.ts',
      "import type { B } from '../transport/index.ts';",
    ],
    [
      'quiche outside the transport',
      'src/daemon/a.ts',
      "import quiche from '@matrixai/quic/native/quiche.js';",
    ],
    ['SQLite outside the store', 'actors/a.ts', "import Database from 'better-sqlite3';"],
    ['the store in the transport', 'src/node/transport/a.ts', "import { open } from '../store/index.ts';"],
    ['a built-in module without its prefix', 'src/node/store/a.ts', "import { join } from 'path';"],
    ['Node in the page', 'src/inspector/web/a.tsx', "import { join } from 'node:path';"],
    ['the server in the page', 'src/inspector/web/a.tsx', "import { serve } from '../server.ts';"],
    ['a value that avoids the door', 'src/daemon/a.ts', "import { open } from '../store/open.ts';"],
    [
      'a value among types that avoids the door',
      'src/daemon/a.ts',
      "import { type A, b } from '../store/open.ts';",
    ],
    ['a value of a contract file', 'actors/a.ts', "import { b } from '../src/node/transport/types.ts';"],
    ['a file in no layer', 'src/elsewhere/a.ts', 'export const a = 1;'],
  ])('finds %s', (_title, path, text) => {
    expect(checkImports(treeOf({ [path]: `${text}\n` }))).toEqual([
      expect.stringMatching(new RegExp(`^${path}:1 `)),
    ]);
  });

  it('lets types of contracts, doors and files of the same layer pass', () => {
    const text = [
      "import type { Endpoint } from '../src/node/transport/types.ts';",
      "import type { Json } from '../src/node/protocol/types.ts';",
      "import { limits } from '../src/node/protocol/index.ts';",
      "import { b } from './b.ts';",
      "import { setup } from 'xstate';",
    ].join('\n');
    expect(checkImports(treeOf({ 'actors/a.ts': text }))).toEqual([]);
  });
});

describe('the check of features', () => {
  const findingsOf = (path: string, text: string) =>
    checkFeatureOrder(treeOf({ [`src/deploy/${path}`]: text }));

  it.each([
    ['a later feature', 'apps/actors/a.ts', "import { b } from '../../trials/actors/b.ts';"],
    ['a type of a later feature', 'files/rules/a.ts', "import type { B } from '../../apps/rules/b.ts';"],
    ['the methods', 'trials/actors/a.ts', "import { b } from '../../operate/methods/b.ts';"],
    ['a later folder of operating', 'operate/review/a.ts', "import { b } from '../publish/b.ts';"],
    ['the rules of all features', 'releases/rules/a.ts', "import { b } from '../../rules.ts';"],
    ['a later feature among the gathered ports', 'ports.ts', "export type * from './trials/ports/b.ts';"],
    ['a value in a shared file', 'actors/resources.ts', "import { b } from '../apps/actors/b.ts';"],
    ['a feature without a place in the order', 'other/rules/a.ts', ''],
  ])('finds %s', (_title, path, text) => {
    expect(findingsOf(path, text)).toHaveLength(1);
  });

  it('finds a sixteenth file of the daemon that imports deploying', () => {
    const text = "import type { B } from '../deploy/method.ts';";
    const daemonOf = (length: number) =>
      treeOf(Object.fromEntries(Array.from({ length }, (_, index) => [`src/daemon/a${index}.ts`, text])));
    expect(checkDaemonImports(daemonOf(15))).toEqual([]);
    expect(checkDaemonImports(daemonOf(16))).toHaveLength(16);
  });

  it('lets an earlier feature pass, and any feature in operating', () => {
    expect(findingsOf('trials/actors/a.ts', "import { b } from '../../apps/actors/b.ts';")).toEqual([]);
    expect(findingsOf('operate/words/a.ts', "import { b } from '../../releases/rules/b.ts';")).toEqual([]);
  });
});

it('finds the patterns whose files have gone', () => {
  const moved = new Map([...project].filter(([path]) => path !== 'src/library/watch-value.ts'));
  expect(checkPathPatterns(moved)).toEqual([expect.stringContaining('watch')]);
});

describe('the check of circles', () => {
  it('finds files that import each other over a third one, once, and lets two ways to one file pass', () => {
    const tree = treeOf({
      'src/node/store/a.ts': "import { b } from './b.ts';\nimport { c } from './deep/c.ts';\n",
      'src/node/store/b.ts': "import { c } from './deep/c.ts';\n",
      'src/node/store/deep/c.ts': "import type { D } from '../d.ts';\n",
      'src/node/store/d.ts': "export * from './b.ts';\n",
    });
    expect(checkCircles(tree)).toEqual([
      'src/node/store/b.ts:1 imports itself: src/node/store/b.ts → src/node/store/deep/c.ts → src/node/store/d.ts → src/node/store/b.ts',
    ]);
  });
});

describe('the check of exported names', () => {
  it.each(['const b = 1, a = 2;', 'function a() {}', 'class a {}', 'interface a {}', 'type a = 1;'])(
    'finds a second definition in `export %s`',
    (text) => {
      const tree = treeOf({ 'actors/a.ts': 'export const a = 1;', 'src/node/store/b.ts': `export ${text}` });
      expect(checkExportedNames(tree)).toEqual([expect.stringContaining('b.ts:1 exports a, as actors/a.ts')]);
    },
  );

  it('lets overloads, re-exports, private names and other folders pass', () => {
    const tree = treeOf({
      'actors/a.ts': 'export function a(): void;\nexport function a() {}',
      'actors/index.ts': "export { a } from './a.ts';",
      'machines/a.ts': 'const a = 1;',
      'src/cli/a.ts': 'export const a = 1;',
    });
    expect(checkExportedNames(tree)).toEqual([]);
  });
});

describe('the check of globals', () => {
  it.each([
    'Date.now()',
    'new Date()',
    'Date()',
    'performance.now()',
    'setTimeout(run, 5)',
    'globalThis.setTimeout(run, 5)',
    'setInterval(run, 5)',
    'setImmediate(run)',
    '({ setTimeout })',
    'Math.random()',
    "Math['random']()",
    'process.env',
    'console.log(1)',
    'thrown instanceof Error',
  ])('finds %s', (expression) => {
    expect(checkGlobals(treeOf({ 'actors/a.ts': `export const a = ${expression};\n` }))).toHaveLength(1);
  });

  it('finds timers that come in by an import', () => {
    const text = "import { setTimeout as wait } from 'node:timers/promises';\n";
    expect(checkGlobals(treeOf({ 'src/node/store/a.ts': text }))).toHaveLength(1);
  });

  it('lets a port of the same name pass, a date of a given time, and the layers that own the world', () => {
    const port = 'clock.setTimeout(run, 5); const b = { setTimeout: c }; const d = new Date(5);';
    const types = 'interface Clock { setTimeout(run: () => void): number }';
    expect(checkGlobals(treeOf({ 'actors/a.ts': port, 'src/node/ports/a.ts': types }))).toEqual([]);
    expect(checkGlobals(treeOf({ 'src/daemon/a.ts': 'setTimeout(run, process.env.A);' }))).toEqual([]);
  });
});

describe('the checks of documents', () => {
  it('let a matching table pass and rows of other sections, and find a missing document', () => {
    const code = { 'machines/grove-events.ts': "interface GroveEventShapes { 'grove.a': {} }\n" };
    const table = '# Events\n| `grove.a` | |\n\n# Files\n| `events.ts` | this |\n';
    expect(checkOperatorEvents(treeOf({ ...code, 'docs/reference/events.md': table }))).toEqual([]);
    expect(checkOperatorEvents(treeOf(code))).toEqual(['docs/reference/events.md:1 is missing']);
  });

  it('find an operator event without a row, and a row without an event', () => {
    const list = "interface GroveEventShapes { 'grove.a': {}; 'grove.b': {} }\n";
    const table = '# Events\n| `grove.b` | |\n| `grove.c` | |\n';
    const tree = treeOf({ 'machines/grove-events.ts': list, 'docs/reference/events.md': table });
    expect(checkOperatorEvents(tree)).toEqual([
      expect.stringContaining('lacks a row for `grove.a`'),
      expect.stringContaining('docs/reference/events.md:3 lists `grove.c`'),
    ]);
  });

  it('find refusals, abort reasons and close codes that differ', () => {
    const types =
      "type ErrorCode = 'not_found' | 'internal'; type KnownAbortReason = 'late'; type OtherAbortReason = 'odd';";
    const table =
      '# Refusals\n| `not_found` | |\n# Abort reasons\n| `late` | |\n| `gone` | |\n# Close codes\n| 0 | `ok` | |\n# Exit codes\n| 0 | `done` | |\n';
    const tree = treeOf({
      'src/node/protocol/types.ts': types,
      'src/node/protocol/wire/close-codes.ts':
        'export const closeCodes = { ok: 0, shuttingDown: 7 } as const;',
      'src/cli/exit.ts': 'export const exitCodes = { done: 0, refused: 1 } as const;',
      'docs/reference/errors.md': table,
    });
    expect(checkErrorCodes(tree)).toEqual([
      expect.stringContaining('lacks a row for `internal`'),
      expect.stringContaining('lacks a row for `odd`'),
      expect.stringContaining('errors.md:5 lists `gone`'),
      expect.stringContaining('lacks a row for `shutting_down`'),
      expect.stringContaining('lacks a row for `refused`'),
    ]);
  });

  it('find a problem that is not explained, and one that is explained and never reported', () => {
    const tree = treeOf({
      'src/node/protocol/problems/problem-table.ts': 'export const problemTable = { fork: {}, holding: {} };',
      'docs/operating/problems.md':
        '### Problems\n| `fork` | two |\n| `flood` | water |\n### Keys\n| `other` | no |\n',
    });
    expect(checkProblemCodes(tree)).toEqual([
      expect.stringContaining('lacks a row for `holding`'),
      expect.stringContaining('operating/problems.md:3 lists `flood`'),
    ]);
  });

  it('find a link to a page or a heading that is not there', () => {
    const page = '# One page\n[a](b.md) [c](#one-page) [d](#two) [e](d/e.md#x) [f](https://example.org)\n';
    expect(checkLinks(treeOf({ 'docs/a.md': page, 'docs/d/e.md': '## X\n' }))).toEqual([
      'docs/a.md:2 links to docs/b.md, which does not exist',
      'docs/a.md:2 links to #two, which is no heading of docs/a.md',
    ]);
  });

  it('find a path that a page names and the project lacks', () => {
    const page =
      '`src/a/b.ts` `src/a` `a/b.ts` `b.ts` `src/FEATURE/b.ts` `/etc/b.ts`\n`src/b.ts` `c.ts`\n```\n└─ c  src/c/d.ts: it\n```';
    expect(checkNamedPaths(treeOf({ 'docs/a.md': page, 'src/a/b.ts': '' }))).toEqual([
      'docs/a.md:2 names src/b.ts, which does not exist',
      'docs/a.md:2 names c.ts, which does not exist',
      'docs/a.md:4 names src/c/d.ts, which does not exist',
    ]);
  });

  it.each([
    ['docs/spec/a.md', '**g[a.other]** See `g[a.rule]`.', 'names g[a.rule], which is no rule'],
    ['src/simulation/checks/a-check.ts', "const name = 'other';", 'names a-check, which is no check'],
    ['src/simulation/checks/index.ts', 'other();', 'names a-check, which is no check'],
    ['test/a.test.ts', "// It holds.\nit('other', () => say('holds'));", 'quotes "holds"'],
    ['test/a.test.ts', "it.skip('always holds', () => {});", 'quotes "holds"'],
    ['docs/guarantees.md', '- It holds. [`g[a.rule]`](spec/a.md)', 'without a check or a test'],
    ['docs/guarantees.md', '- It holds. ["holds"](../test/a.test.ts)', 'without a rule'],
    ['docs/guarantees.md', '', 'has no promise'],
  ])('find a guarantee that has lost its backing when %s is %j', (path, text, complaint) => {
    const backed = {
      'docs/guarantees.md':
        '- It holds. [`g[a.rule]`](spec/a.md#a), [`a-check`](../src/simulation/checks/a-check.ts), ["holds"](../test/a.test.ts)',
      'docs/spec/a.md': '**g[a.rule]** It holds.',
      'src/simulation/checks/a-check.ts': "const name = 'a-check';",
      'src/simulation/checks/index.ts': 'aCheck();',
      'test/a.test.ts': "it.each([1])('always holds', () => {});",
    };
    expect(checkGuarantees(treeOf(backed))).toEqual([]);
    expect(checkGuarantees(treeOf({ ...backed, [path]: text }))).toEqual([
      expect.stringContaining(complaint),
    ]);
  });

  it('find a dependency without a reason, and a reason without a dependency', () => {
    const manifest = JSON.stringify({ dependencies: { one: '1' }, devDependencies: { two: '2' } });
    const table = '# Dependencies\n| `one` | because |\n| `three` | it was used once |\n';
    const tree = treeOf({ 'package.json': manifest, 'docs/decisions/dependencies.md': table });
    expect(checkDependencies(tree)).toEqual([
      expect.stringContaining('lacks a row for `two`'),
      expect.stringContaining('lists `three`'),
    ]);
  });
});

describe('the checks of the repository', () => {
  const first = 'CREATE TABLE a (b);\n';
  const checksums = JSON.stringify({ '0001-a.sql': createHash('sha256').update(first).digest('hex') });

  it('find an edited migration, a new one without a checksum, a gap and a lost file', () => {
    const good = { 'migrations/0001-a.sql': first, 'migrations/checksums.json': checksums };
    expect(checkMigrations(treeOf(good))).toEqual([]);
    expect(checkMigrations(treeOf({ ...good, 'migrations/0001-a.sql': `${first}-- tweaked\n` }))).toEqual([
      expect.stringContaining('was edited'),
    ]);
    expect(checkMigrations(treeOf({ ...good, 'migrations/0003-b.sql': first }))).toEqual([
      expect.stringContaining('must be number 2'),
      expect.stringContaining('lacks 0003-b.sql'),
    ]);
    expect(checkMigrations(treeOf({ 'migrations/checksums.json': checksums }))).toEqual([
      expect.stringContaining('0001-a.sql, which is gone'),
    ]);
  });

  it('find a second file that provides', () => {
    const text = 'export const a = machine.provide({ actors });\n';
    expect(checkProvide(treeOf({ 'src/daemon/a.ts': text, 'actors/provide.ts': text }))).toEqual([
      'src/daemon/a.ts:1 calls provide: only actors/provide.ts and files named provide-*.ts may',
    ]);
  });

  it('find a source that does not start with a comment', () => {
    const text = "import { b } from './b.ts';\n";
    expect(checkPurposes(treeOf({ 'src/a.ts': text, 'src/c.ts': `/** A job. */\n${text}` }))).toEqual([
      'src/a.ts:1 must start with a comment on its purpose',
    ]);
  });

  it('find a program that is missing or cannot be run', () => {
    const manifest = JSON.stringify({
      bin: Object.fromEntries(['a', 'b', 'c', 'd', 'e'].map((name) => [name, `dist/src/${name}.js`])),
    });
    const tree = treeOf({
      'package.json': manifest,
      'src/a.ts': '#!/usr/bin/env node\n',
      'src/b.ts': 'run();\n',
      'src/d.ts': '#!/bin/sh\n//usr/bin/env true; exec node "$0" "$@"\nrun();\n',
      'src/e.ts': '#!/bin/sh\nrun();\n',
    });
    expect(checkPrograms(tree)).toEqual([
      expect.stringContaining('src/b.ts:1'),
      expect.stringContaining('src/c.ts:1'),
      expect.stringContaining('src/e.ts:1'),
    ]);
  });

  it('find a path of one machine, and let paths of a running node pass', () => {
    const text = `see ${['', 'home', 'ana', 'grove'].join('/')}\n/var/lib/seedling and src/work/a\n`;
    expect(checkMachinePaths(treeOf({ 'docs/a.md': text }))).toEqual([
      expect.stringContaining('docs/a.md:1 '),
    ]);
  });

  it('find a lock file without the packages of another platform', () => {
    const locked = (names: readonly string[]): string =>
      JSON.stringify({
        packages: {
          'node_modules/a': { optionalDependencies: { 'a-linux': '1', 'a-darwin': '1' } },
          ...Object.fromEntries(names.map((name) => [name, { version: '1' }])),
        },
      });
    const whole = ['node_modules/a-linux', 'node_modules/a/node_modules/a-darwin'];
    expect(checkLockedPlatforms(treeOf({ 'package-lock.json': locked(whole) }))).toEqual([]);
    expect(checkLockedPlatforms(treeOf({ 'package-lock.json': locked(whole.slice(0, 1)) }))).toEqual([
      expect.stringContaining('lacks a-darwin'),
    ]);
    expect(checkLockedPlatforms(treeOf({}))).toHaveLength(1);
  });

  it('find a package in the lock file without a hash', () => {
    const packages = {
      '': { version: '1' },
      'node_modules/a': { version: '1', integrity: 'sha512-AAAA' },
      'node_modules/b': { version: '1' },
    };
    expect(checkLockedHashes(treeOf({ 'package-lock.json': JSON.stringify({ packages }) }))).toEqual([
      expect.stringContaining('no hash for node_modules/b'),
    ]);
  });

  it('find a style and a script in the text of the page', () => {
    const tree = treeOf({
      'src/inspector/web/a.tsx': 'export const a = (\n  <p style={{ color: "red" }}>a</p>\n);\n',
      'src/inspector/web/index.html':
        '<script type="module" src="./a.ts"></script>\n<script>alert(1)</script>\n',
    });
    expect(checkPage(tree)).toEqual([
      'src/inspector/web/a.tsx:2 has style=: use a class',
      'src/inspector/web/index.html:2 has <script: put it into a file',
    ]);
  });

  it('find `using` in code for browsers', () => {
    const text = 'using opened = open();\n';
    const project = JSON.stringify({ include: ['machines/**/*'] });
    const tree = treeOf({ 'tsconfig.browser.json': project, 'machines/a.ts': text, 'actors/a.ts': text });
    expect(checkBrowserDisposal(tree)).toEqual([
      'machines/a.ts:1 has using, which browsers lack: use finally',
    ]);
  });

  it('find the host of a package registry', () => {
    const host = ['https:', '', 'registry.example.org', 'a.tgz'].join('/');
    const lock = `{ "version": "1",\n${'"resolved"'}: "${host}" }`;
    const settings = ['registry', host].join('=');
    expect(checkRegistryHosts(treeOf({ 'package-lock.json': lock, '.npmrc': settings }))).toEqual([
      expect.stringContaining('package-lock.json:2 '),
      expect.stringContaining('.npmrc:1 '),
    ]);
  });
});

describe('the check of watchers', () => {
  it('finds a type of deploying that another file brings in', () => {
    const tree = treeOf({
      'src/library/config.ts': "import { a } from '../daemon/a.ts';",
      'src/daemon/a.ts': "import type { B } from '../deploy/b.ts';",
    });
    expect(checkWatchers(tree)).toEqual([expect.stringContaining('src/daemon/a.ts → src/deploy/b.ts')]);
  });
});
