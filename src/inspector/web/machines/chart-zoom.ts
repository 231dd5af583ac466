/** Moves and scales a drawing inside its frame: by wheel, drag, pinch, keyboard and buttons. */
import type { Box, Point } from '../../charts/index.ts';

export type Zoom = ReturnType<typeof createZoom>;

const scaleMin = 0.08;
const scaleMax = 3;
const readable = 0.95;
const margin = 6;
/** The buttons stand there. */
const topMargin = 48;

type Size = Omit<Box, keyof Point>;

/** `layer` is moved, `frame` listens. `drawing` is the size of what the layer holds. */
export function createZoom(frame: SVGSVGElement, layer: SVGGElement, drawing: Size) {
  let x = 0;
  let y = 0;
  let k = 1;
  const over = new AbortController();
  const apply = (): void => layer.setAttribute('transform', `translate(${x} ${y}) scale(${k})`);
  const size = (): Size => ({ width: frame.clientWidth, height: frame.clientHeight });

  function zoomAt(factor: number, px: number, py: number): void {
    const next = Math.min(scaleMax, Math.max(scaleMin, k * factor));
    x = px - ((px - x) * next) / k;
    y = py - ((py - y) * next) / k;
    k = next;
    apply();
  }

  const zoom = {
    fit: () => {
      const { width, height } = size();
      const room = { width: width - 2 * margin, height: height - topMargin - margin };
      k = Math.max(scaleMin, Math.min(1, room.width / drawing.width, room.height / drawing.height));
      x = (width - drawing.width * k) / 2;
      y = topMargin + (room.height - drawing.height * k) / 2;
      apply();
    },
    by: (factor: number) => {
      const { width, height } = size();
      zoomAt(factor, width / 2, height / 2);
    },
    /** Brings a box of the drawing to the middle, at a scale that can be read. */
    show: (box: Box) => {
      const { width, height } = size();
      k = Math.max(k, readable);
      x = placed(width / 2 - (box.x + box.width / 2) * k, margin, width - margin - drawing.width * k);
      y = placed(height / 2 - (box.y + box.height / 2) * k, topMargin, height - margin - drawing.height * k);
      // The name stands at the top of a state: a tall one is shown from there.
      if (box.height * k > height) y = topMargin - box.y * k;
      apply();
    },
    scale: () => k,
    zoomAt,
    move: (dx: number, dy: number) => {
      x += dx;
      y += dy;
      apply();
    },
    stop: () => over.abort(),
  };
  const { signal } = over;
  frame.addEventListener('wheel', (event) => onWheel(event, frame, zoom), { signal, passive: false });
  frame.addEventListener('keydown', (event) => onKey(event, zoom), { signal });
  listenPointers(frame, zoom, signal);
  return zoom;
}

/** Leaves no room free at one edge of the frame while the drawing is cut at the other. */
function placed(wanted: number, first: number, last: number): number {
  return last >= first ? (first + last) / 2 : Math.min(first, Math.max(last, wanted));
}

function onWheel(event: WheelEvent, frame: SVGSVGElement, zoom: Zoom): void {
  event.preventDefault();
  const { left, top } = frame.getBoundingClientRect();
  zoom.zoomAt(Math.exp(-event.deltaY * 0.0015), event.clientX - left, event.clientY - top);
}

const step = 60;
const keys: { readonly [key: string]: (zoom: Zoom) => void } = {
  '+': (zoom) => zoom.by(1.25),
  '=': (zoom) => zoom.by(1.25),
  '-': (zoom) => zoom.by(0.8),
  '0': (zoom) => zoom.fit(),
  ArrowLeft: (zoom) => zoom.move(step, 0),
  ArrowRight: (zoom) => zoom.move(-step, 0),
  ArrowUp: (zoom) => zoom.move(0, step),
  ArrowDown: (zoom) => zoom.move(0, -step),
};

function onKey(event: KeyboardEvent, zoom: Zoom): void {
  const act = event.ctrlKey || event.metaKey || event.altKey ? undefined : keys[event.key];
  if (act === undefined) return;
  event.preventDefault();
  act(zoom);
}

/** One pointer drags, two pinch. */
function listenPointers(frame: SVGSVGElement, zoom: Zoom, signal: AbortSignal): void {
  const pointers = new Map<number, Point>();
  const press = (event: PointerEvent) => {
    pointers.set(event.pointerId, { x: event.clientX, y: event.clientY });
    frame.setPointerCapture(event.pointerId);
  };
  const move = (event: PointerEvent) => {
    const before = pointers.get(event.pointerId);
    if (before === undefined) return;
    const other = [...pointers].find(([id]) => id !== event.pointerId)?.[1];
    const now = { x: event.clientX, y: event.clientY };
    if (other === undefined) zoom.move(now.x - before.x, now.y - before.y);
    else {
      const { left, top } = frame.getBoundingClientRect();
      const factor = distance(now, other) / Math.max(1, distance(before, other));
      zoom.zoomAt(factor, (now.x + other.x) / 2 - left, (now.y + other.y) / 2 - top);
    }
    pointers.set(event.pointerId, now);
  };
  frame.addEventListener('pointerdown', press, { signal });
  frame.addEventListener('pointermove', move, { signal });
  for (const type of ['pointerup', 'pointercancel'] as const) {
    frame.addEventListener(type, (event) => pointers.delete(event.pointerId), { signal });
  }
}

function distance(a: Point, b: Point): number {
  return Math.hypot(a.x - b.x, a.y - b.y);
}
