/** A transcript as a text file: the commands of the release's guide, and then each step with its facts. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Release } from '../program.ts';
import type { Transcript } from './play.ts';

export interface Recorded {
  /** Without the words `grove` and `grove param` before them. */
  readonly guide: readonly string[];
  readonly steps: Transcript;
}

const urlOf = (release: Release) => new URL(`${release}.txt`, import.meta.url);

export function writeRecorded(release: Release, { guide, steps }: Recorded): void {
  const blocks = steps.map(({ step, facts }) => {
    // Fields have no blanks, so one line holds them all.
    const fields = facts.flatMap((fact) => /^field (.+)/.exec(fact)?.[1] ?? []);
    const others = facts.filter((fact) => !fact.startsWith('field '));
    return [`$ ${step}`, ...others, ...(fields.length === 0 ? [] : [`fields ${fields.join(' ')}`])].join(
      '\n',
    );
  });
  writeFileSync(urlOf(release), `${[`guide ${guide.join(', ')}`, ...blocks].join('\n\n')}\n`);
}

export function readRecorded(release: Release): Recorded {
  const [guide = '', ...blocks] = readFileSync(urlOf(release), 'utf8').trimEnd().split('\n\n');
  const steps = blocks.map((block) => {
    const [step = '', ...lines] = block.split('\n');
    const facts = lines.flatMap((line) =>
      line.startsWith('fields ')
        ? line
            .split(' ')
            .slice(1)
            .map((field) => `field ${field}`)
        : [line],
    );
    return { step: step.slice('$ '.length), facts };
  });
  return { guide: guide.slice('guide '.length).split(', '), steps };
}
