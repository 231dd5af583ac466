/**
 * Scripts that were written for the last release work with today's programs.
 * `RECORD=1 npx vitest run test/processes/transcripts` records its transcript with its own programs, and
 * reads its guide from git.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import type { Command } from 'commander';
import { expect, it, onTestFinished } from 'vitest';
import { releasedCommit } from '../../scripts/releases.mjs';
import { pathOf } from '../../src/cli/command-line.ts';
import { describeCtl, runCtl } from '../../src/cli/index.ts';
import { releasedCommandLine, unpackReleased } from '../released/program.ts';
import { holds } from '../released/transcripts/facts.ts';
import { play } from '../released/transcripts/play.ts';
import { notReplayed, steps, stepsOfToday } from '../released/transcripts/session.ts';
import { readRecorded, writeRecorded } from '../released/transcripts/transcript-file.ts';
import { createPlace } from './support.ts';

const isRecording = process.env.RECORD === '1';
const timeout = 900_000;
const withoutGrove = (words: string) => words.replace(/^(?:grove )?(?:param )?/, '');

/** The commands that the guide of the release shows, or names in backticks. */
async function commandsOfGuide(): Promise<readonly string[]> {
  const git = (...words: string[]) => execFileSync('git', words, { encoding: 'utf8' });
  const pages = git('ls-tree', '-r', '--name-only', releasedCommit, 'README.md', 'docs')
    .split('\n')
    .filter(
      (path) =>
        /\.(md|sh)$/.test(path) &&
        !/\/(spec|decisions|reference)|architecture|machines|simulation/.test(path),
    );
  const text = git('show', ...pages.map((path) => `${releasedCommit}:${path}`));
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

if (isRecording)
  it("records the release's transcript", { timeout }, async () => {
    const place = createPlace();
    onTestFinished(() => place.clear());
    const directory = place.directory('released');
    const programs = { daemon: unpackReleased(directory), runCtl: releasedCommandLine(directory) };
    writeRecorded({ guide: await commandsOfGuide(), steps: await play(programs, steps) });
  });
else
  it("today's programs agree with the release's transcript, but for the listed differences", {
    timeout,
  }, async () => {
    const today = await play({ runCtl }, stepsOfToday);
    const found = readRecorded().steps.flatMap(({ step, facts }, index) =>
      facts.filter((fact) => !holds(fact, today[index]?.facts ?? [])).map((fact) => `${step} | ${fact}`),
    );
    const listed = readFileSync(new URL('../released/transcripts/differences.txt', import.meta.url), 'utf8')
      .split('\n')
      .filter((line) => line !== '' && !line.startsWith('#'));
    expect({
      unlisted: found.filter((difference) => !listed.some((part) => difference.includes(part))),
      needless: listed.filter((part) => !found.some((difference) => difference.includes(part))),
    }).toEqual({ unlisted: [], needless: [] });
  });

it("the transcript has the session's steps, and every command of the release's guide", () => {
  const recorded = readRecorded();
  expect(recorded.steps.map(({ step }) => step)).toEqual(steps.filter((step) => !step.startsWith('wait')));
  const lines = steps.map((step) => `${withoutGrove(step.replace(/^\S+ /, ''))} `);
  const lacking = recorded.guide.filter(
    (name) => !(name in notReplayed) && !lines.some((line) => line.startsWith(`${name} `)),
  );
  expect(lacking).toEqual([]);
});
