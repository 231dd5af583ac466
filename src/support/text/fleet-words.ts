/**
 * The states in which the leader counts the apps of its members, with their words for the command line and
 * the page.
 */

/** Worst first. */
export const fleetStates = [
  'refused',
  'failing',
  'unhealthy',
  'undone',
  'held',
  'not-heard',
  'unknown',
  'waiting',
  'unwatched',
  'healthy',
] as const;

export type FleetState = (typeof fleetStates)[number];

const words: { readonly [state: string]: string } = {
  'not-heard': 'not heard',
  unwatched: 'without health monitoring',
};

export function fleetStateWord(state: string): string {
  return words[state] ?? state;
}

/** What JSON has in `runs` for an app that has taken no version. */
export const runsNoValue = 'no value of the grove';

export function runsWords(runs: string): string {
  return runs === runsNoValue ? 'nothing from the leader' : runs;
}

/** A retry may end this state. */
export function isRetriable(state: string): boolean {
  return ['refused', 'failing', 'unhealthy', 'undone'].includes(state);
}

/** The node's problems, except duplicates of its own apps' entries in `failures`. */
export function untoldProblems<Problem extends { readonly code: string }>(
  problems: readonly Problem[],
  failures: readonly { readonly code: string; readonly is_own?: true }[] = [],
): readonly Problem[] {
  return problems.filter(({ code }) => !failures.some((one) => one.is_own && one.code === code));
}

/** `when`: such as `09:14`. */
export function repairWords(
  { path, count }: { readonly path: string; readonly count: number },
  when: string,
): string {
  return `a hand edit of ${path}${count > 1 ? ` and ${count - 1} more` : ''} was repaired (${when})`;
}

/** Memory and disks. */
export function roomText(bytes: number): string {
  return bytes < 2 ** 30 ? `${Math.floor(bytes / 2 ** 20)} MiB` : `${(bytes / 2 ** 30).toFixed(1)} GiB`;
}
