/** Draws the static part of a chart. `chart-live.ts` adds the live state by CSS classes. */

import {
  type DrawnState,
  nameHeight,
  type PageDrawing,
  type PageEdge,
  padding,
  pathData,
  placedLines,
} from '../../charts/index.ts';

export function ChartDrawing({ drawing }: { readonly drawing: PageDrawing }) {
  return (
    <>
      {drawing.states.map((state) => (
        <State key={state.path} state={state} />
      ))}
      {drawing.edges.map((edge, place) => (
        <Edge key={place} edge={edge} />
      ))}
      {drawing.marks.map(({ kind, path, x, y, width, height }) =>
        kind === 'initial' ? (
          <circle
            key={`initial ${path}`}
            class="initial"
            cx={x + width / 2}
            cy={y + height / 2}
            r={width / 2}
          />
        ) : (
          <g key={`any ${path}`} class="any">
            <rect x={x} y={y} width={width} height={height} rx={height / 2} />
            <text x={x + width / 2} y={y + height / 2 + 4}>
              anywhere
            </text>
          </g>
        ),
      )}
    </>
  );
}

function State({ state }: { readonly state: DrawnState }) {
  const { path, kind, depth, x, y, width, height, name } = state;
  return (
    <g
      class={`state ${kind} ${depth % 2 === 0 ? 'even' : 'odd'}${state.isMain ? ' main-way' : ''}`}
      data-state={path}
    >
      <rect x={x} y={y} width={width} height={height} rx="7" />
      {kind === 'final' && (
        <rect class="inner" x={x + 3} y={y + 3} width={width - 6} height={height - 6} rx="5" />
      )}
      <text class="name" x={x + padding} y={y + nameHeight - 9}>
        {name}
      </text>
      <Lines of={state} />
    </g>
  );
}

function Edge({ edge }: { readonly edge: PageEdge }) {
  const { label, lines, transitions, isMain } = edge;
  return (
    <g class={isMain ? 'edge main-way' : 'edge'} data-transitions={` ${transitions.join(' ')} `}>
      <path d={pathData(edge)} marker-end={isMain ? 'url(#main-tip)' : 'url(#tip)'} />
      {label !== null && lines.length > 0 && (
        <rect class="label" x={label.x} y={label.y} width={label.width} height={label.height} rx="3" />
      )}
      <Lines of={edge} />
    </g>
  );
}

function Lines({ of }: { readonly of: DrawnState | PageEdge }) {
  return placedLines(of).map(({ text, role, transition, x, y }) => (
    <text key={`${x} ${y}`} class={`line-${role}`} x={x} y={y} data-line={transition ?? undefined}>
      {text}
    </text>
  ));
}
