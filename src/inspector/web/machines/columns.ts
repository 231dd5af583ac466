/** Fits the lifelines of the sequence into the width of the screen. */
import { inOrder, type Lifeline } from './actor-names.ts';

const columnWidthMin = 72;
const columnWidthMax = 150;

export type Columns = ReturnType<typeof columnsOfLifelines>;

/** When there is no room for all, the peer actors share one column, and then the other nodes do. */
export function columnsOfLifelines(lines: readonly Lifeline[], room: number, mayShare: boolean) {
  const ordered = inOrder(lines);
  let groups: readonly (readonly Lifeline[])[] = ordered.map((line) => [line]);
  for (const kind of mayShare ? (['actor', 'remote'] as const) : []) {
    if (groups.length * columnWidthMin <= room) break;
    const shares = (line: Lifeline | undefined) => line?.kind === kind && line.peer !== null;
    const others = groups.filter(([line]) => !shares(line));
    const sharing = ordered.filter(shares);
    const firstRemote = others.findIndex(([line]) => line?.kind === 'remote');
    if (sharing.length > 0)
      groups = others.toSpliced(firstRemote < 0 ? others.length : firstRemote, 0, sharing);
  }
  const width = Math.max(
    columnWidthMin,
    Math.min(columnWidthMax, Math.floor(room / Math.max(1, groups.length))),
  );
  return {
    heads: groups.flatMap(headOf),
    /** The column of each lifeline, by its key. */
    places: new Map(groups.flatMap((group, place) => group.map(({ key }) => [key, place] as const))),
    /** Of one column, in pixels. */
    width,
    /** Of a row, in pixels: the screen's, unless the columns need more. */
    rowWidth: Math.max(Math.floor(room), groups.length * width, width),
  };
}

function headOf(group: readonly Lifeline[]): readonly Lifeline[] {
  const [first] = group;
  if (first === undefined || group.length === 1) return group;
  const label = `${group.length} ${first.kind === 'remote' ? 'nodes' : 'actors'}`;
  return [{ ...first, label, detail: first.kind === 'remote' ? 'other nodes' : 'of links' }];
}
