/**
 * The rules of a safe change: which values a param takes, how long a change waits, and how times are written.
 */
import { paramValueProblem } from '../../../node/protocol/index.ts';
import { restAfterRestartMs } from './app-limits.ts';
import type { AppDefinition, AppParam } from './app-types.ts';

type ValueRules = Pick<AppParam, 'kind' | 'pattern'> & Partial<Pick<AppParam, 'default_value'>>;

/** In the check of a file, this stands for the path of the candidate. */
export const candidateMark = '{{file}}';

/**
 * Why a param cannot have this value, to end a sentence; null when it can. The text never shows the value.
 */
export function appValueProblem({ kind, pattern, default_value }: ValueRules, value: string): string | null {
  if (value === '' && default_value === '') return null;
  const problem = paramValueProblem(kind, value);
  if (problem !== null || pattern === undefined) return problem;
  return new RegExp(`^(?:${pattern})$`).test(value) ? null : `does not match the pattern ${pattern}`;
}

/** The pattern of a list says whether the list may be empty, so `required` only asks for some value. */
export function isJudgedByPattern({ kind, pattern }: Pick<AppParam, 'kind' | 'pattern'>): boolean {
  return kind === 'multiline' && pattern !== undefined;
}

export function allowsEmptyList(param: AppParam): boolean {
  return isJudgedByPattern(param) && appValueProblem(param, '') === null;
}

/**
 * What a report lists among the followed names, for a required param that may be an empty list. No param has
 * such a name.
 */
export const emptyListMark = (name: string) => `${name}[]`;

export function restMs({ rest_ms, restart }: Pick<AppDefinition, 'rest_ms' | 'restart'>): number {
  return rest_ms ?? (restart === null ? 0 : restAfterRestartMs);
}

/**
 * Fingerprints are hashes, so the shares of a grove's members lie evenly over the spread, and each keeps its
 * place.
 */
export function spreadShareMs({ spread_ms = 0 }: AppDefinition, fingerprint: string): number {
  return Math.floor((Number.parseInt(fingerprint.slice(0, 8), 16) / 2 ** 32) * spread_ms);
}

const unitsMs = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000, ms: 1 } as const;

/** Reads `500ms`, `30s`, `5m`, `1.5h`, `2d`, `1m30s` and `0` as milliseconds; null for any other text. */
export function parseDuration(text: string): number | null {
  const written = text.toLowerCase().replaceAll(' ', '').replaceAll('min', 'm');
  if (written === '0') return 0;
  if (written.length > 32 || !/^(\d+(\.\d+)?(ms|s|m|h|d))+$/.test(written)) return null;
  const parts = [...written.matchAll(/([\d.]+)(ms|s|m|h|d)/g)];
  return Math.round(
    parts.reduce((sum, [, count, unit]) => sum + Number(count) * unitsMs[unit as keyof typeof unitsMs], 0),
  );
}

/**
 * As a definition writes it, in the largest unit that gives a whole number. `parseDuration` reads it back
 * exactly.
 */
export function durationText(ms: number): string {
  const [unit, size] = Object.entries(unitsMs).find(([, one]) => ms > 0 && ms % one === 0) ?? ['s', 1];
  return `${ms / size}${unit}`;
}
