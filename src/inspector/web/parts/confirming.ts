/**
 * Keeps a second click from confirming what the first one was refused for. A refusal makes a dialog grow and scroll, so its buttons
 * could appear anywhere, also where the pointer rests.
 */

let pointer = { x: -1, y: -1 };
for (const type of ['pointermove', 'pointerdown'] as const)
  addEventListener(type, ({ clientX, clientY }) => {
    pointer = { x: clientX, y: clientY };
  });

/** In pixels: how far a button stays from the pointer, and how far it is moved at most. */
const clearance = 12;
const gapMax = 480;

/**
 * Scrolls a new part of a form into sight, because a dialog's own buttons would cover it at the end of a long form.
 * A gap below the part then lifts its buttons away from the pointer.
 */
export function showClearOfPointer(part: HTMLElement | null): void {
  if (part === null) return;
  for (let gap = 0; gap <= gapMax; gap += clearance) {
    part.style.marginBottom = `${gap}px`;
    part.style.scrollMarginBottom = `${gap}px`;
    part.scrollIntoView({ block: 'nearest' });
    if (![...part.querySelectorAll('button')].some(isUnderPointer)) return;
  }
}

function isUnderPointer(button: HTMLElement): boolean {
  const { left, right, top, bottom } = button.getBoundingClientRect();
  const { x, y } = pointer;
  return x > left - clearance && x < right + clearance && y > top - clearance && y < bottom + clearance;
}

/** The second click of a double click sends nothing, whichever button is under the pointer by then. */
export function ignoreDoubleClick(event: MouseEvent): void {
  const sends = event.target instanceof Element && event.target.closest('[type="submit"], .refusal button');
  if (event.detail < 2 || !sends) return;
  event.preventDefault();
  event.stopPropagation();
}
