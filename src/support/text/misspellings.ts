/** Finds the known names that are nearest to a misspelt name. */

const suggestionsMax = 3;
/** In a shorter name, two slips leave too little to recognise. */
const twoEditsCharactersMin = 6;

/** The question that ends the refusal of a name. Null when no name is near, or the name is known. */
export function didYouMean(typed: string, known: readonly string[]): string | null {
  const nearest = nearestNames(typed, known);
  return nearest.length === 0 ? null : `did you mean ${nearest.join(' or ')}?`;
}

/**
 * Like `didYouMean`, for a name that may be new on purpose. Another number, as in `ward-2` beside `ward-1`,
 * is no slip.
 */
export function didYouMeanInstead(typed: string, known: readonly string[]): string | null {
  const unnumbered = (name: string) => name.replaceAll(/\d/g, '');
  const others = known.filter((name) => name === typed || unnumbered(name) !== unnumbered(typed));
  return didYouMean(typed, others);
}

/** `problem`, and after it the question for the nearest name, if there is one. */
export function withHint(problem: string, typed: string, known: readonly string[]): string {
  const hint = didYouMean(typed, known);
  return hint === null ? problem : `${problem}: ${hint}`;
}

/**
 * The known names that differ by the fewest slips, whatever their letter case. The list is empty for a known
 * name.
 */
export function nearestNames(typed: string, known: readonly string[]): readonly string[] {
  if (known.includes(typed)) return [];
  const folded = typed.toLowerCase();
  for (const edits of typed.length < twoEditsCharactersMin ? [0, 1] : [0, 1, 2]) {
    const near = known.filter((name) => isWithin(edits, folded, name.toLowerCase()));
    if (near.length > 0) return [...new Set(near)].slice(0, suggestionsMax);
  }
  return [];
}

/**
 * `editDistance(one, other) <= edits` without its table, because a file may have each of its names compared
 * with 2,000 labels.
 */
function isWithin(edits: number, one: string, other: string): boolean {
  if (one === other) return true;
  if (edits === 0 || Math.abs(one.length - other.length) > edits) return false;
  let at = 0;
  while (one[at] === other[at]) at += 1;
  const skipping = (ofOne: number, ofOther: number) =>
    isWithin(edits - 1, one.slice(at + ofOne), other.slice(at + ofOther));
  const isSwap = one[at] === other[at + 1] && one[at + 1] === other[at];
  return skipping(1, 1) || skipping(1, 0) || skipping(0, 1) || (isSwap && skipping(2, 2));
}

/** Optimal string alignment distance: insertions, deletions, substitutions, and swaps of neighbours. */
export function editDistance(one: string, other: string): number {
  const rows: number[][] = [];
  const at = (row: number, column: number) => rows[row]?.[column] ?? Number.POSITIVE_INFINITY;
  for (let row = 0; row <= one.length; row += 1) {
    const cells = [row];
    rows.push(cells);
    for (let column = 1; column <= other.length; column += 1) {
      const isSwap = one[row - 1] === other[column - 2] && one[row - 2] === other[column - 1];
      cells.push(
        Math.min(
          at(row - 1, column) + 1,
          at(row, column - 1) + 1,
          at(row - 1, column - 1) + Number(one[row - 1] !== other[column - 1]),
          isSwap ? at(row - 2, column - 2) + 1 : Number.POSITIVE_INFINITY,
        ),
      );
    }
  }
  return at(one.length, other.length);
}

const nameCharacters = [...'abcdefghijklmnopqrstuvwxyz0123456789-_.'];

/** The names from which one slip of the finger leads to this one. */
export function oneEditAway(name: string): readonly string[] {
  return Array.from({ length: name.length + 1 }, (_, at) => {
    const [head, tail] = [name.slice(0, at), name.slice(at)];
    const swapped = head + tail.charAt(1) + tail.charAt(0) + tail.slice(2);
    return [
      swapped,
      head + tail.slice(1),
      ...nameCharacters.flatMap((character) => [head + character + tail, head + character + tail.slice(1)]),
    ];
  }).flat();
}

/** The leader sends the nearest name however far it is, so only a likely slip is named here. */
export function unfollowedText(param: { readonly name: string; readonly nearest: string | null }): string {
  const { name, nearest } = param;
  const isSlip = nearest !== null && didYouMeanInstead(name, [nearest]) !== null;
  const hint = isSlip ? `; the nearest name that apps follow is ${nearest}` : '';
  return `${name} is a new param, and no app is known to follow it${hint}`;
}
