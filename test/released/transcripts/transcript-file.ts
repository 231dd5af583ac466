/**
 * A transcript as a text file: the commands of the release's guide, and then the steps with their numbers and their facts.
 *
 * Each release plays the steps of all earlier releases too, and most of them print what they printed before. So a file has only
 * the steps that are new, or whose facts differ from the previous release's. Reading a transcript starts from the previous one.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import type { Release } from '../program.ts';
import type { Transcript } from './play.ts';
import { chapters } from './session.ts';

export interface Recorded {
  /** Without the words `grove` and `grove param` before them. */
  readonly guide: readonly string[];
  readonly steps: Transcript;
}

const releases = chapters.map(([release]) => release);
const urlOf = (release: Release) => new URL(`${release}.txt`, import.meta.url);

export function readRecorded(release: Release): Recorded {
  const [guide = '', ...blocks] = readFileSync(urlOf(release), 'utf8').trimEnd().split('\n\n');
  const steps = [...stepsBefore(release)];
  for (const block of blocks) {
    const [head = '', ...lines] = block.split('\n');
    const step = head.slice(head.indexOf('$ ') + '$ '.length);
    steps[Number.parseInt(head, 10)] = { step, facts: lines.flatMap(factsOf) };
  }
  return { guide: guide.slice('guide '.length).split(', '), steps };
}

/** The next release's file builds on this one, so it is written anew, with the same transcript as before. */
export function writeRecorded(release: Release, recorded: Recorded): void {
  const next = releases[releases.indexOf(release) + 1];
  const kept = next !== undefined && existsSync(urlOf(next)) && ([next, readRecorded(next)] as const);
  writeChanges(release, recorded);
  if (kept) writeChanges(...kept);
}

function writeChanges(release: Release, { guide, steps }: Recorded): void {
  const before = stepsBefore(release);
  const blocks = steps.flatMap(({ step, facts }, index) =>
    isSame(before[index], { step, facts }) ? [] : [`${index} $ ${step}`, ...linesOf(facts)].join('\n'),
  );
  writeFileSync(urlOf(release), `${[`guide ${guide.join(', ')}`, ...blocks].join('\n\n')}\n`);
}

/** The order of the fields in JSON is no fact, and differs between releases. */
function isSame(earlier: Transcript[number] | undefined, { step, facts }: Transcript[number]): boolean {
  const asStored = linesOf(facts).flatMap(factsOf);
  return earlier?.step === step && isDeepStrictEqual([...earlier.facts].sort(), asStored.sort());
}

function stepsBefore(release: Release): Transcript {
  const previous = releases[releases.indexOf(release) - 1];
  return previous === undefined ? [] : readRecorded(previous).steps;
}

/** Fields have no blanks, so one line holds them all. */
function linesOf(facts: readonly string[]): readonly string[] {
  const fields = facts.flatMap((fact) => /^field (.+)/.exec(fact)?.[1] ?? []);
  const others = facts.filter((fact) => !fact.startsWith('field '));
  return fields.length === 0 ? others : [...others, `fields ${fields.join(' ')}`];
}

function factsOf(line: string): readonly string[] {
  const [word, ...fields] = line.split(' ');
  return word === 'fields' ? fields.map((field) => `field ${field}`) : [line];
}
