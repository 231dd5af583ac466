/**
 * Scripts that were written for a release work with today's programs. `RECORD=0.3.0 npx vitest run test/processes/transcripts` records
 * the transcript of that release with its own programs, and reads its guide from git.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { PassThrough } from 'node:stream';
import type { Command } from 'commander';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { commitOfRelease } from '../../scripts/releases.mjs';
import { pathOf } from '../../src/cli/command-line.ts';
import { describeCtl, runCtl } from '../../src/cli/index.ts';
import { type Release, unpackReleased } from '../released/program.ts';
import { corrections } from '../released/transcripts/corrections.ts';
import { holds } from '../released/transcripts/facts.ts';
import { type Programs, play, type Transcript } from '../released/transcripts/play.ts';
import { chapters, notReplayed } from '../released/transcripts/session.ts';
import { readRecorded, writeRecorded } from '../released/transcripts/transcript-file.ts';
import { createPlace } from './support.ts';

const releases = chapters.map(([release]) => release);
const recorded = releases.filter((release) => process.env.RECORD?.split(',').includes(release));
const stepsUpTo = (release: Release) =>
  chapters.slice(0, releases.indexOf(release) + 1).flatMap(([, steps]) => steps);
const withoutGrove = (words: string) => words.replace(/^(?:grove )?(?:param )?/, '');

function temporaryPlace() {
  const place = createPlace();
  onTestFinished(() => place.clear());
  return place;
}

/** The commands that the guide of the release shows, or names in backticks. */
async function commandsOfGuide(release: Release): Promise<readonly string[]> {
  const git = (...words: string[]) => execFileSync('git', words, { encoding: 'utf8' });
  const commit = commitOfRelease[release];
  const pages = git('ls-tree', '-r', '--name-only', commit, 'README.md', 'docs')
    .split('\n')
    .filter(
      (path) =>
        /\.(md|sh)$/.test(path) &&
        !/\/(spec|decisions|reference)|architecture|machines|simulation/.test(path),
    );
  const text = git('show', ...pages.map((path) => `${commit}:${path}`));
  const silent = new PassThrough();
  const below = (command: Command): Command[] =>
    command.commands.flatMap((inner) => [inner, ...below(inner)]);
  const all = below(await describeCtl({ stdout: silent, stderr: silent, stdin: silent, env: {} }));
  const isShown = (name: string) =>
    new RegExp(
      `(?:seedling-ctl (?:--\\S+ (?:\\S+ )?)*|\`(?=[a-z-]+ ))(?:grove (?:param )?)?${name}(?![\\w-])`,
    ).test(text);
  const names = all
    .filter(({ commands }) => commands.length === 0)
    .map((command) => withoutGrove(pathOf(command)));
  return [...new Set(names)].filter(isShown).sort();
}

it.each(recorded)('records the transcript of %s', { timeout: 900_000 }, async (release) => {
  const directory = temporaryPlace().directory('released');
  const daemon = unpackReleased(directory, release);
  const programs: Programs = {
    ...createRequire(import.meta.url)(`${directory}/dist/src/cli/index.js`),
    daemon,
  };
  writeRecorded(release, {
    guide: await commandsOfGuide(release),
    steps: await play(programs, stepsUpTo(release)),
  });
});

// i[verify ctl.released]
describe.runIf(recorded.length === 0)("today's programs", () => {
  let today: Transcript;
  beforeAll(async () => {
    today = await play(
      { runCtl },
      chapters.flatMap(([, steps]) => steps),
    );
  }, 900_000);

  const differencesFrom = (release: Release) =>
    readRecorded(release).steps.flatMap(({ step, facts }, index) =>
      facts.filter((fact) => !holds(fact, today[index]?.facts ?? [])).map((fact) => `${step} | ${fact}`),
    );

  it.each(releases)('agree with the transcript of %s, but for the listed corrections', (release) => {
    const steps = readRecorded(release).steps.map(({ step }) => step);
    expect(steps).toEqual(stepsUpTo(release).filter((step) => !step.startsWith('wait')));
    const own = corrections.filter((correction) => correction.releases.includes(release));
    const found = differencesFrom(release);
    expect(found.filter((text) => !own.some(({ differences }) => differences.test(text)))).toEqual([]);
    expect(own.filter(({ differences }) => !found.some((text) => differences.test(text)))).toEqual([]);
  });
});

describe.runIf(recorded.length === 0)('the transcripts', () => {
  it.each(releases)('of %s have every command of its guide', (release) => {
    const { guide, steps } = readRecorded(release);
    const lines = steps.map(({ step }) => `${withoutGrove(step.replace(/^\S+ /, ''))} `);
    const lacking = guide.filter(
      (name) => !(name in notReplayed) && !lines.some((line) => line.startsWith(`${name} `)),
    );
    expect(lacking).toEqual([]);
  });

  it('have the same corrections as the changelog', () => {
    const changelog = readFileSync(new URL('../../CHANGELOG.md', import.meta.url), 'utf8');
    const sections = changelog
      .split(/^#+ /m)
      .filter((text) => text.startsWith('Corrections that scripts may notice\n'));
    const entries = sections.flatMap((text) => text.split(/^- /m).slice(1));
    expect(entries.map((entry) => entry.trim().replace(/\s+/g, ' '))).toEqual(
      corrections.map(({ reason }) => reason),
    );
  });
});
