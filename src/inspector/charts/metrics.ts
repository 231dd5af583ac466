/** Sizes of chart elements in pixels at zoom 1, shared by the page's style sheet and the SVG writer. */

export const fontSize = 12;
/** Advance width of the page's monospaced font, which is the same for every character and weight. */
const characterWidth = fontSize * 0.632;
export const lineHeight = 17;
export const nameHeight = 26;
export const padding = 10;
/** Space between states, and between a state and its parent's border. */
export const gap = 22;
export const markSize = 12;
export const anyWidth = 66;
export const anyHeight = 22;

export function textWidth(text: string): number {
  return Math.ceil(text.length * characterWidth);
}

/** The scale at which a drawing fits the chart's frame on a screen of 1366 × 768. */
export function laptopScale({ width, height }: { readonly width: number; readonly height: number }): number {
  return Math.min(1, 830 / width, 530 / height);
}
