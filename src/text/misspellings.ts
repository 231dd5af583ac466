/** How near a typed word is to the one that was meant. */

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

export function unfollowedText({
  name,
  nearest,
}: {
  readonly name: string;
  readonly nearest: string | null;
}): string {
  const hint = nearest === null ? '' : `; the nearest name that apps follow is ${nearest}`;
  return `${name} is a new param, and no app is known to follow it${hint}`;
}
