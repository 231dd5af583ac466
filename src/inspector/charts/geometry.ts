/** Where the text and the arrows of a chart go, on the page and in the pictures of the build alike. */
import type { ChartLine, DrawnState, PageEdge, Point } from './chart.ts';
import { lineHeight, nameHeight, padding } from './metrics.ts';

const cornerRadius = 5;

/** The lines of a state or an arrow with their places: `x` is the left end and `y` the baseline. */
export function placedLines(drawn: DrawnState | PageEdge): readonly (ChartLine & Point)[] {
  const { x, y } = 'label' in drawn ? originInLabel(drawn) : originInState(drawn);
  return drawn.lines.map((line, index) => ({ ...line, x, y: y + (index + 1) * lineHeight }));
}

function originInLabel({ label }: PageEdge): Point {
  return { x: (label?.x ?? 0) + 4, y: (label?.y ?? 0) - 2 };
}

function originInState({ x, y, corner = { x, y: y + nameHeight } }: DrawnState): Point {
  return { x: corner.x + padding, y: corner.y - 3 };
}

/** An orthogonal route with rounded corners. */
export function pathData({ points }: PageEdge): string {
  return points
    .map((point, index) => {
      const before = points[index - 1];
      const after = points[index + 1];
      if (before === undefined) return `M${point.x} ${point.y}`;
      if (after === undefined) return `L${point.x} ${point.y}`;
      const enter = towards(point, before, cornerRadius);
      const leave = towards(point, after, cornerRadius);
      return `L${enter.x} ${enter.y}Q${point.x} ${point.y} ${leave.x} ${leave.y}`;
    })
    .join('');
}

/** A point on the line from `corner` to `end`, at most half way. */
function towards(corner: Point, end: Point, distance: number): Point {
  const length = Math.hypot(end.x - corner.x, end.y - corner.y);
  const share = length === 0 ? 0 : Math.min(distance, length / 2) / length;
  return { x: corner.x + (end.x - corner.x) * share, y: corner.y + (end.y - corner.y) * share };
}
