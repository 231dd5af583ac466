/** Lengths of time as operators type them in options: `90`, `90s`, `10m`, `1h30m`. */
import { InvalidArgumentError } from 'commander';
import type { CommandContext } from './context.ts';
import { count } from './output.ts';

export const secondsIn: { readonly [unit: string]: number } = { '': 1, s: 1, m: 60, h: 3_600, d: 86_400 };

/** A parser for commander that returns seconds. A number without a unit is seconds. */
export function secondsUpTo(daysMax: number): (text: string) => number {
  return (text) => {
    const plain = text.trim().toLowerCase();
    const parts = [...plain.matchAll(/([0-9.]+)([smhd]?)/g)];
    const seconds = parts.reduce(
      (sum, [, number, unit = '']) => sum + Number(number) * (secondsIn[unit] ?? 1),
      0,
    );
    if (/^(?:[0-9]+(?:\.[0-9]+)?[smhd]?|(?:[0-9]+[smhd]){2,4})$/.test(plain) && seconds <= daysMax * 86_400)
      return seconds;
    const most = daysMax === 1 ? 'a day' : `${daysMax} days`;
    throw new InvalidArgumentError(
      `It must be a number of seconds, at most ${most}, or a time such as 90s, 10m or 2h.`,
    );
  };
}

/** Repeats `--bake` in words, since an operator who writes `--bake 10` may mean minutes. */
export function showBakeTime({ options, output }: CommandContext): void {
  const { bake } = options as { readonly bake?: number };
  if (bake === undefined) return;
  const units = [
    ['day', 86_400],
    ['hour', 3_600],
    ['minute', 60],
  ] as const;
  const [unit, seconds] = units.find(([, size]) => bake > 0 && bake % size === 0) ?? ['second', 1];
  const hint = bake > 0 && bake < 60 ? ` (for minutes, write --bake ${bake}m)` : '';
  output.line(`bake time: ${count(bake / seconds, unit)}${hint}`);
}
