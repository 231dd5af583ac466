/**
 * Keeps a second click from confirming what the first one was refused for. A refusal makes a dialog grow and
 * scroll, so its buttons could appear anywhere, also where the pointer rests.
 */
import { useRef } from 'preact/hooks';

let pointer = { x: -1, y: -1 };
for (const type of ['pointermove', 'pointerdown'] as const)
  addEventListener(type, ({ clientX, clientY }) => {
    pointer = { x: clientX, y: clientY };
  });

/** In pixels: how far a button stays from the pointer, and how far it is moved at most. */
const clearance = 12;
const gapMax = 480;

/**
 * The `ref` of a new part of a form. It scrolls the part into sight, because a dialog's own buttons would
 * cover it at the end of a long form. A gap below the part lifts its buttons away from where the pointer was
 * then, also when a new preview moves them later.
 */
export function useClearOfPointer(): (part: HTMLElement | null) => void {
  const rested = useRef<typeof pointer | null>(null);
  return (part) => {
    if (part === null || (rested.current !== null && !hasButtonAt(part, rested.current))) return;
    rested.current ??= pointer;
    for (let gap = 0; gap <= gapMax; gap += clearance) {
      part.style.marginBottom = `${gap}px`;
      part.style.scrollMarginBottom = `${gap}px`;
      part.scrollIntoView({ block: 'nearest' });
      if (!hasButtonAt(part, rested.current)) return;
    }
  };
}

function hasButtonAt(part: HTMLElement, { x, y }: typeof pointer): boolean {
  return [...part.querySelectorAll('button')].some((button) => {
    const { left, right, top, bottom } = button.getBoundingClientRect();
    return x > left - clearance && x < right + clearance && y > top - clearance && y < bottom + clearance;
  });
}

/** The second click of a double click sends nothing, whichever button is under the pointer by then. */
export function ignoreDoubleClick(event: MouseEvent): void {
  const sends = event.target instanceof Element && event.target.closest('[type="submit"], .refusal button');
  if (event.detail < 2 || !sends) return;
  event.preventDefault();
  event.stopPropagation();
}
