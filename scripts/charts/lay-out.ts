/**
 * Places a described machine on a plane: sizes from the text, positions and routes from ELK, which the caller
 * brings.
 */
import type { ELK, ElkExtendedEdge, ElkNode, LayoutOptions } from 'elkjs';
import {
  anyHeight,
  anyWidth,
  type Box,
  type ChartDetail,
  type ChartLine,
  type DrawnMark,
  type DrawnState,
  gap,
  laptopScale,
  lineHeight,
  markSize,
  nameHeight,
  type PageChart,
  type Point,
  padding,
  textWidth,
} from '../../src/inspector/charts/index.ts';
import { arrangements } from './arrangements.ts';
import type { Chart, ChartState, ChartTransition, Drawing, DrawnEdge, MachineDescription } from './chart.ts';

export async function layOut(description: MachineDescription, elk: Pick<ELK, 'layout'>): Promise<Chart> {
  const { name, title, about, delays, transitions, begins } = description;
  const full = await draw(description, elk, 'full', levelOptions);
  const outline = arranged(description) ?? (await draw(description, elk, 'outline', levelOptions));
  const down = await draw(description, elk, 'compact', compactOptions);
  const across = await draw(description, elk, 'compact', { ...compactOptions, 'elk.direction': 'RIGHT' });
  const compact = laptopScale(down) >= laptopScale(across) ? down : across;
  return { name, title, about, delays, transitions, begins, full, outline, compact };
}

/** The outline by the machine's table of places; null without a table that has every state and arrow. */
export function arranged({ name, root, transitions }: MachineDescription): Drawing | null {
  const { states = {}, marks = {}, arrows = {}, mainWay = [] } = arrangements[name] ?? {};
  const isPlaced = (state: ChartState): boolean => state.path in states && state.states.every(isPlaced);
  const bundles = withMainWay(withFansFolded(bundlesOf(transitions, 'outline'), root), mainWay);
  const edges = [...bundles.map(edgeOf), ...initialEdges(root)];
  const routed = edges.flatMap((edge) => {
    const route = arrows[`${edge.sources} → ${edge.targets}`.replaceAll('state:', '')];
    return route === undefined ? [] : [along(edge, route)];
  });
  if (!isPlaced(root) || routed.length < edges.length) return null;
  const boxes = new Map<string, Box>();
  for (const [path, [x, y, width, height]] of Object.entries(states))
    boxes.set(idOf(path), { x, y, width, height });
  for (const [id, [x, y]] of Object.entries(marks)) {
    const [width, height] = id.startsWith('any:') ? [anyWidth, anyHeight] : [markSize, markSize];
    boxes.set(id, { x: x - width / 2, y: y - height / 2, width, height });
  }
  const { width, height } = boxOf(boxes, idOf(''));
  return {
    width,
    height,
    states: statesOf(root, boxes, new Map(), 0).map((state) =>
      mainWay.includes(state.path) ? { ...state, isMain: true } : state,
    ),
    marks: marksOf(boxes),
    edges: edgesOf(routed, bundles),
  };
}

/** A state that leads to every other state with the same words gets one arrow, to "anywhere". */
function withFansFolded(bundles: readonly Bundle[], { states }: ChartState): readonly Bundle[] {
  const wordsOf = ({ lines }: Bundle) => lines.map(({ text }) => text).join();
  return bundles.flatMap((bundle) => {
    const fan = bundles.filter((one) => one.from === bundle.from && wordsOf(one) === wordsOf(bundle));
    if (!states.every(({ path }) => path === bundle.from || fan.some(({ to }) => to === path))) return bundle;
    return bundle === fan[0]
      ? { ...bundle, to: 'any:', transitions: fan.flatMap((one) => one.transitions) }
      : [];
  });
}

/**
 * Marks the arrows along `way`. Where the way takes a transition that every state has, that one is also drawn
 * from the way's state.
 */
function withMainWay(bundles: readonly Bundle[], way: readonly string[]): readonly Bundle[] {
  const between = (among: readonly Bundle[], from: string, to: string) =>
    among.find((one) => one.from === from && one.to === to);
  const main = way.slice(1).map((to, index): Bundle => {
    const from = way[index] ?? '';
    const bundle = between(bundles, from, to) ?? between(bundles, 'any:', to);
    if (bundle === undefined)
      throw new Error(`the main way in arrangements.ts needs a transition from ${from} to ${to}`);
    return { ...bundle, from, isMain: true };
  });
  return [...bundles.filter(({ from, to }) => between(main, from, to) === undefined), ...main];
}

/** The edge as ELK would return it with this route. */
function along(edge: ElkExtendedEdge, route: string): ElkExtendedEdge {
  const points = [...route.matchAll(/(\d+),(\d+)/g)].map(([, x, y]) => ({ x: Number(x), y: Number(y) }));
  const [startPoint, endPoint] = [points[0], points.at(-1)];
  const [from, to] = points.slice(Math.max(0, route.split(' ').indexOf('|') - 1));
  if (!startPoint || !endPoint || !from || !to) throw new Error(`the route "${route}" needs two points`);
  const labels = (edge.labels ?? []).map(({ width = 0, height = 0 }) => {
    return { x: (from.x + to.x - width) / 2, y: (from.y + to.y - height) / 2, width, height };
  });
  return {
    ...edge,
    labels,
    sections: [{ id: edge.id, startPoint, endPoint, bendPoints: points.slice(1, -1) }],
  };
}

export function forPage({ delays: _delays, ...chart }: Chart): PageChart {
  const transitions = chart.transitions.map(({ source, event, targets, candidate }) => {
    return { source, event, targets, candidate };
  });
  const bare = (drawing: Drawing) => ({
    ...drawing,
    edges: drawing.edges.map(({ from: _from, to: _to, ...edge }) => edge),
  });
  return {
    ...chart,
    transitions,
    full: bare(chart.full),
    outline: bare(chart.outline),
    compact: bare(chart.compact),
  };
}

/**
 * Transitions with the same source and target. Both are the path of a state, or `any:` and the path of a
 * level.
 */
interface Bundle {
  readonly from: string;
  readonly to: string;
  readonly transitions: readonly number[];
  readonly lines: readonly ChartLine[];
  readonly isMain?: true;
}

const levelOptions = {
  'elk.algorithm': 'layered',
  'elk.direction': 'DOWN',
  'elk.hierarchyHandling': 'INCLUDE_CHILDREN',
  'elk.edgeRouting': 'ORTHOGONAL',
  'elk.spacing.nodeNode': String(gap),
  'elk.spacing.edgeNode': '14',
  'elk.spacing.edgeEdge': '10',
  'elk.spacing.edgeLabel': '3',
  'elk.layered.spacing.nodeNodeBetweenLayers': '26',
  'elk.layered.spacing.edgeNodeBetweenLayers': '14',
  'elk.layered.cycleBreaking.strategy': 'DEPTH_FIRST',
  'elk.layered.nodePlacement.strategy': 'NETWORK_SIMPLEX',
  'elk.layered.mergeHierarchyEdges': 'false',
  'elk.edgeLabels.placement': 'CENTER',
  'elk.json.edgeCoords': 'ROOT',
} as const;

const compactOptions = {
  ...levelOptions,
  'elk.spacing.nodeNode': '16',
  'elk.spacing.edgeNode': '10',
  'elk.spacing.edgeEdge': '8',
  'elk.layered.spacing.nodeNodeBetweenLayers': '14',
  'elk.layered.spacing.edgeNodeBetweenLayers': '9',
  'elk.layered.spacing.edgeEdgeBetweenLayers': '5',
  'elk.layered.cycleBreaking.strategy': 'GREEDY',
  'elk.hierarchyHandling': 'SEPARATE_CHILDREN',
} as const;

/** In the compact drawing, inner states are packed without arrows between them. */
const packedOptions = {
  'elk.algorithm': 'rectpacking',
  'elk.aspectRatio': '3',
  'elk.spacing.nodeNode': '5',
  'elk.padding': `[top=${nameHeight},left=8,bottom=8,right=8]`,
} as const;

async function draw(
  description: MachineDescription,
  elk: Pick<ELK, 'layout'>,
  detail: ChartDetail,
  options: LayoutOptions,
): Promise<Drawing> {
  const { root, transitions } = description;
  const bundles = bundlesOf(transitions, detail);
  const lines = new Map<string, readonly ChartLine[]>();
  const graph = nodeOf(root, { detail, options, lines, bundles, transitions });
  const beginnings = initialEdges(root).filter(({ id }) => detail !== 'compact' || id === 'begin:');
  const edges = [...bundles.map(edgeOf), ...beginnings];
  // Without levels to cross, ELK wants the edges in the node that holds their ends.
  if (detail === 'compact') graph.edges = edges;
  const placed: ElkNode = await elk.layout({
    id: 'chart',
    layoutOptions: { ...options, 'elk.padding': `[top=0,left=0,bottom=0,right=0]` },
    children: [graph],
    edges: detail === 'compact' ? [] : edges,
  });
  const boxes = absoluteBoxes(placed);
  return {
    width: Math.ceil(placed.width ?? 0),
    height: Math.ceil(placed.height ?? 0),
    states: statesOf(description.root, boxes, lines, 0),
    marks: marksOf(boxes),
    edges: edgesOf(placed.children?.[0]?.edges ?? placed.edges ?? [], bundles),
  };
}

/**
 * A self-contained level starts its own transitions at a mark inside it, so that arrows never cross their own
 * source.
 */
function startOf(source: string, target: string): string {
  const within = source === '' || target === source || target.startsWith(`${source}.`);
  return within && target !== source ? `any:${source}` : source;
}

function bundlesOf(transitions: readonly ChartTransition[], detail: ChartDetail): readonly Bundle[] {
  const bundles = new Map<string, { from: string; to: string; transitions: number[]; lines: ChartLine[] }>();
  transitions.forEach((transition, index) => {
    const source = detail === 'compact' ? outermost(transition.source) : transition.source;
    for (const target of detail === 'compact' ? transition.targets.map(outermost) : transition.targets) {
      if (detail === 'compact' && source === target) continue;
      const from = startOf(source, target);
      const key = `${from} ${target}`;
      const bundle = bundles.get(key) ?? { from, to: target, transitions: [], lines: [] };
      bundles.set(key, bundle);
      bundle.transitions.push(index);
      if (detail !== 'compact') bundle.lines.push(...linesOf(transition, index, detail === 'full'));
    }
  });
  return [...bundles.values()];
}

function outermost(path: string): string {
  return path.split('.')[0] ?? path;
}

function linesOf(transition: ChartTransition, index: number, full: boolean): readonly ChartLine[] {
  const { trigger, guard, actions } = transition;
  const condition = guard === '' ? '' : `[${guard}]`;
  const head = [trigger, condition].filter((part) => part !== '').join(' ');
  const short = [head, actions.length === 0 || !full ? '' : `/ ${actions.join(', ')}`]
    .filter((part) => part !== '')
    .join(' ');
  if (short.length <= wrapCharacters) return [{ text: short, role: 'trigger', transition: index }];
  return [
    { text: head, role: 'trigger', transition: index },
    ...(full
      ? wrapped(actions, '  / ').map((text): ChartLine => ({ text, role: 'actions', transition: index }))
      : []),
  ];
}

const wrapCharacters = 38;

/** Breaks a list of names into lines. */
function wrapped(names: readonly string[], lead: string): readonly string[] {
  const lines: string[] = [];
  for (const name of names) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + name.length + 2 <= wrapCharacters)
      lines[lines.length - 1] = `${last}, ${name}`;
    else lines.push(`${lines.length === 0 ? lead : '    '}${name}`);
  }
  return lines;
}

type Size = Pick<Box, 'width' | 'height'>;

interface Plan {
  readonly detail: ChartDetail;
  readonly options: LayoutOptions;
  readonly lines: Map<string, readonly ChartLine[]>;
  readonly bundles: readonly Bundle[];
  readonly transitions: readonly ChartTransition[];
}

function nodeOf(state: ChartState, plan: Plan): ElkNode {
  const lines = plan.detail === 'full' ? notesOf(state, plan.transitions) : [];
  plan.lines.set(state.path, lines);
  const notes = {
    width: Math.max(0, ...lines.map(({ text }) => textWidth(text))) + 2 * padding,
    height: lines.length * lineHeight,
  };
  const nameWidth = textWidth(state.name) + 8 + 2 * padding;
  if (state.states.length === 0) {
    const below = lines.length > 0 ? padding : plan.detail === 'compact' ? -1 : 4;
    const height = nameHeight + notes.height + below;
    return { id: idOf(state.path), width: Math.max(nameWidth, notes.width), height };
  }
  if (plan.detail === 'compact' && state.path !== '') {
    const children = state.states.map((child) => nodeOf(child, plan));
    return { id: idOf(state.path), layoutOptions: packedOptions, children };
  }
  const [top, side] = plan.detail === 'compact' ? [nameHeight, 8] : [nameHeight + 8, gap - 4];
  return {
    id: idOf(state.path),
    layoutOptions: {
      ...plan.options,
      'elk.padding': `[top=${top},left=${side},bottom=${side},right=${side}]`,
    },
    children: [
      ...insides(state, plan, lines.length === 0 ? null : notes),
      ...state.states.map((child) => nodeOf(child, plan)),
    ],
  };
}

/** What a level holds beside its states. Notes are a node like any other, so that arrows go around them. */
function insides(state: ChartState, plan: Plan, notes: Size | null): readonly ElkNode[] {
  const hasOwn = plan.bundles.some(({ from }) => from === `any:${state.path}`);
  return [
    ...(notes === null
      ? []
      : [
          {
            id: `notes:${state.path}`,
            ...notes,
            layoutOptions: { 'elk.layered.layering.layerConstraint': 'FIRST' },
          },
        ]),
    ...(state.kind === 'compound'
      ? [{ id: `initial:${state.path}`, width: markSize, height: markSize }]
      : []),
    ...(hasOwn ? [{ id: `any:${state.path}`, width: anyWidth, height: anyHeight }] : []),
  ];
}

/** What stands in a state's box: who runs there, what happens at its ends, what it hears without leaving. */
function notesOf(state: ChartState, transitions: readonly ChartTransition[]): readonly ChartLine[] {
  const note = (text: string): ChartLine => ({ text, role: 'note', transition: null });
  return [
    ...state.invokes.map((actor) => note(`runs ${actor}`)),
    ...wrapped(state.entry, 'entry / ').map(note),
    ...wrapped(state.exit, 'exit / ').map(note),
    ...state.stays.flatMap((stay) => linesOf(stay, transitions.indexOf(stay), true)),
  ];
}

function edgeOf(bundle: Bundle, index: number): ElkExtendedEdge {
  const width = Math.max(0, ...bundle.lines.map(({ text }) => textWidth(text))) + 8;
  const height = bundle.lines.length * lineHeight + 4;
  return {
    id: `edge:${index}`,
    sources: [idOf(bundle.from)],
    targets: [idOf(bundle.to)],
    labels: bundle.lines.length === 0 ? [] : [{ id: `label:${index}`, text: 'label', width, height }],
  };
}

function initialEdges(state: ChartState): readonly ElkExtendedEdge[] {
  const first = state.kind === 'compound' ? state.states.find(({ initial }) => initial) : undefined;
  return [
    ...(first === undefined
      ? []
      : [
          {
            id: `begin:${state.path}`,
            sources: [`initial:${state.path}`],
            targets: [idOf(first.path)],
            layoutOptions: { 'elk.layered.priority.straightness': '10' },
          },
        ]),
    ...state.states.flatMap(initialEdges),
  ];
}

function idOf(path: string): string {
  return path.startsWith('any:') ? path : `state:${path}`;
}

function absoluteBoxes(graph: ElkNode): ReadonlyMap<string, Box> {
  const boxes = new Map<string, Box>();
  const visit = (node: ElkNode, offset: Point): void => {
    const x = offset.x + (node.x ?? 0);
    const y = offset.y + (node.y ?? 0);
    boxes.set(node.id, { x, y, width: node.width ?? 0, height: node.height ?? 0 });
    for (const child of node.children ?? []) visit(child, { x, y });
  };
  visit(graph, { x: 0, y: 0 });
  return boxes;
}

function statesOf(
  state: ChartState,
  boxes: ReadonlyMap<string, Box>,
  lines: ReadonlyMap<string, readonly ChartLine[]>,
  depth: number,
): readonly DrawnState[] {
  const box = rounded(boxOf(boxes, idOf(state.path)));
  const { path, name, kind } = state;
  const notes = boxes.get(`notes:${path}`);
  const corner = notes === undefined ? {} : { corner: { x: Math.round(notes.x), y: Math.round(notes.y) } };
  return [
    { ...box, path, name, kind, depth, lines: lines.get(path) ?? [], ...corner },
    ...state.states.flatMap((child) => statesOf(child, boxes, lines, depth + 1)),
  ];
}

function marksOf(boxes: ReadonlyMap<string, Box>): readonly DrawnMark[] {
  return [...boxes].flatMap(([id, box]): readonly DrawnMark[] => {
    const [, kind, path = ''] = /^(initial|any):(.*)$/.exec(id) ?? [];
    return kind === 'initial' || kind === 'any' ? [{ ...rounded(box), kind, path }] : [];
  });
}

function edgesOf(placed: readonly ElkExtendedEdge[], bundles: readonly Bundle[]): readonly DrawnEdge[] {
  return placed.map((edge) => {
    const bundle = bundles[Number(/^edge:(\d+)$/.exec(edge.id)?.[1] ?? -1)];
    const points = (edge.sections ?? []).flatMap(({ startPoint, bendPoints = [], endPoint }) => [
      startPoint,
      ...bendPoints,
      endPoint,
    ]);
    const label = edge.labels?.[0];
    const box =
      label === undefined
        ? null
        : rounded({ x: label.x ?? 0, y: label.y ?? 0, width: label.width ?? 0, height: label.height ?? 0 });
    return {
      from: bundle?.from ?? edge.sources[0] ?? '',
      to: bundle?.to ?? edge.targets[0]?.replace('state:', '') ?? '',
      points: points.map(({ x, y }) => ({ x: Math.round(x), y: Math.round(y) })),
      label: box,
      lines: bundle?.lines ?? [],
      transitions: bundle?.transitions ?? [],
      ...(bundle?.isMain && { isMain: true }),
    };
  });
}

function boxOf(boxes: ReadonlyMap<string, Box>, id: string): Box {
  const box = boxes.get(id);
  if (box === undefined) throw new Error(`the layout lost ${id}`);
  return box;
}

function rounded({ x, y, width, height }: Box): Box {
  return { x: Math.round(x), y: Math.round(y), width: Math.ceil(width), height: Math.ceil(height) };
}
