/**
 * Makes refusals from `guardTable`, and decides which of them block a request.
 *
 * Before an operator lifts a guard, they must know all risks of the request. So the code that checks a
 * request does not stop at the first guard that objects, but collects the refusals of all guards.
 * `unacceptedGuards` then drops the accepted ones, and joins the others into one refusal.
 *
 * Invariant: `--accept CODE` lifts only the guard with that code.
 */

import type { Json, JsonObject, Refusal } from '../types.ts';
import { type GuardCode, type GuardEntry, guardTable } from './guard-table.ts';
import { type Refused, refuse } from './refusals.ts';
import { type Action, joinWordings, say, type Wording } from './wording.ts';

/**
 * The part of a request that lifts guards. `accept` has the guard codes that the operator gave with
 * `--accept`.
 */
export interface Accepting {
  readonly accept?: readonly string[] | undefined;
}

// `ShownGuard` is declared as a type, because TypeScript does not accept an interface where `Json` is
// expected.
/** One entry of a refusal's `details.guards`. */
export type ShownGuard = {
  readonly code: string;
  readonly message: string;
  /** The commands that `message` mentions, as data. */
  readonly actions: readonly Action[];
  readonly risk: string;
  readonly button: string;
};

/**
 * The results of the checks on a request: a refusal for each check that objects, and null for each that
 * passed.
 */
export type Objections = readonly (Refused | null)[];

type Facts = { [Code in GuardCode]: Parameters<(typeof guardTable)[Code]['words']>[0] };

const entries: { readonly [code: string]: GuardEntry } = guardTable;

export const guardCodes = Object.keys(guardTable) as readonly GuardCode[];

export function accepts({ accept }: Accepting, code: GuardCode): boolean {
  return (accept ?? []).includes(code);
}

/** Builds the refusal for one guard from its entry in `guardTable` and the given facts. */
export function guarded<Code extends GuardCode>(
  code: Code,
  facts: Facts[Code],
  details: Refusal['details'] = {},
): Refused {
  const wordsByCode: { [Each in GuardCode]: { words: (facts: Facts[Each]) => Wording } } = guardTable;
  const words = wordsByCode[code].words(facts);
  const { risk, button, error = 'requirements_invalid' }: GuardEntry = guardTable[code];
  const guard: ShownGuard = { code, message: words.text, actions: words.actions, risk, button };
  const { text, actions } = guardSentence(guard);
  return refuse(error, text, { ...details, actions, guards: [guard], needs_force: true });
}

// i[impl guards.listed] i[impl guards.accept]
/**
 * Joins the guards that the request has not accepted into one refusal, with one line for each guard. Returns
 * null if the request has accepted all of them. `objections` may also contain an ordinary refusal, which
 * `--accept` cannot lift. In that case only that refusal is returned.
 */
export function unacceptedGuards(accepting: Accepting, objections: Objections): Refused | null {
  const refusals = objections.flatMap((objection) => objection?.reason ?? []);
  const final = refusals.find((refusal) => guardsOf(refusal).length === 0);
  if (final !== undefined) return { ok: false, reason: final };
  const left = refusals.filter(
    (refusal) => !guardsOf(refusal).every(({ code }) => accepts(accepting, code as GuardCode)),
  );
  const [first] = left;
  if (first === undefined) return null;
  const guards = left.flatMap(guardsOf);
  const { text, actions } = joinWordings(
    guards.flatMap((guard, index) => [index === 0 ? '' : '\n', guardSentence(guard)]),
  );
  const code = left.every((refusal) => refusal.code === first.code) ? first.code : 'requirements_invalid';
  return refuse(code, text, { ...joinedDetails(left), actions, guards });
}

/**
 * Returns a copy of the refusal with the prefix `lead` added to its message, and to the message of each of
 * its guards.
 */
export function withLead(lead: string, { reason }: Refused): Refused {
  const guards = guardsOf(reason).map((guard) => ({ ...guard, message: lead + guard.message }));
  return refuse(reason.code, lead + reason.message, { ...reason.details, guards });
}

/**
 * Returns the guards that caused a refusal. The list is empty for an ordinary refusal, which `--accept`
 * cannot lift.
 */
export function guardsOf({ details }: Pick<Refusal, 'details'>): readonly ShownGuard[] {
  return (details?.guards ?? []) as readonly ShownGuard[];
}

/** Whether this guard only adds a note to a dry run, instead of refusing it. */
export function isNoteInPreview({ code }: ShownGuard): boolean {
  return entries[code]?.isNoteInPreview === true;
}

/** Builds a guard's full text: its message, followed by how to lift the guard and what the risk is. */
export function guardSentence({ code, message, actions, risk }: ShownGuard): Wording {
  return say`${{ text: message, actions }}${/[.?]$/.test(message) ? '' : '.'} With \`--accept ${code}\`, ${risk}`;
}

/**
 * Merges the `details` of several refusals. If a field is a list, such as `outdated`, the result has the
 * union of the lists. For any other field the first value is kept.
 */
function joinedDetails(refusals: readonly Refusal[]): JsonObject {
  const joined: { [key: string]: Json } = {};
  for (const [name, value] of refusals.flatMap(({ details = {} }) => Object.entries(details))) {
    const earlier = joined[name];
    joined[name] =
      Array.isArray(earlier) && Array.isArray(value)
        ? [...new Set([...earlier, ...value])]
        : (earlier ?? value);
  }
  return joined;
}
