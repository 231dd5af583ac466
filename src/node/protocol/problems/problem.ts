/**
 * Uses `problemTable` to build the problems and the advice that a node shows to operators. It also looks up
 * the problem codes that members report.
 */
import { type ProblemEntry, problemTable, type Severity } from './problem-table.ts';
import type { Action, Wording } from './wording.ts';

type Table = typeof problemTable;

export type AdviceCode = {
  [Code in keyof Table]: Table[Code]['gravity'] extends 'advice' ? Code : never;
}[keyof Table];
export type ProblemCode = Exclude<keyof Table, AdviceCode>;

export type Described<Code> = {
  readonly code: Code;
  /** The problem in plain words, with the next steps. */
  readonly message: string;
  readonly gravity?: Severity;
  readonly title?: string;
  /** The commands that `message` mentions, as data. */
  readonly actions?: readonly Action[];
  /**
   * The affected members, for a problem that this node has detected on other members. Their own reports may
   * not mention the problem.
   */
  readonly fingerprints?: readonly string[];
};

type Facts = { [Code in keyof Table]: Parameters<Table[Code]['words']> };

export function problemOf<Code extends keyof Table>(code: Code, ...facts: Facts[Code]): Described<Code> {
  const wordsByCode: { [Each in keyof Table]: { words: (...facts: Facts[Each]) => Wording } } = problemTable;
  const { text, actions } = wordsByCode[code].words(...facts);
  const { gravity: severity, title } = problemTable[code];
  return { code, message: text, gravity: severity, title, actions };
}

const entries: { readonly [code: string]: ProblemEntry } = problemTable;

/** Looks up a problem's entry. Returns undefined for a code that only a newer release knows. */
export function problemEntry(code: string): ProblemEntry | undefined {
  return Object.hasOwn(entries, code) ? entries[code] : undefined;
}

/**
 * Builds the problems that the leader lists in its own status because its members report them. Only table
 * entries that have `ofMembers` are listed this way. `membersWith` returns the names of the members that
 * report a code, or null if none does.
 */
export function problemsOfMembers(
  membersWith: (code: ProblemCode) => string | null,
): readonly Described<ProblemCode>[] {
  return Object.entries(entries).flatMap(([name, { gravity, title, ofMembers }]) => {
    const code = name as ProblemCode;
    const members = ofMembers === undefined ? null : membersWith(code);
    if (ofMembers === undefined || members === null) return [];
    const { text, actions } = ofMembers(members);
    return [{ code, message: text, gravity, title, actions }];
  });
}

/**
 * Chooses the text that explains why a member is in `state` (`behind` or `failing`). `codes` are the problems
 * that the member reports. This picks the most important problem that causes `state`, and returns the
 * function `ofMember` from its table entry.
 */
export function reportedWords(
  state: ProblemEntry['memberIs'],
  codes: readonly string[],
): ProblemEntry['ofMember'] {
  if (codes.length === 0) return undefined;
  return Object.entries(entries).find(
    ([code, { memberIs, ofMember }]) => memberIs === state && ofMember !== undefined && codes.includes(code),
  )?.[1].ofMember;
}
