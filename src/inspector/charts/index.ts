/**
 * The charts: their data, how a machine is described and laid out, and how the chart is drawn. Works in Node and in
 * a browser.
 */
export type * from './chart.ts';
export { describeMachine, type MachineNaming } from './describe-machine.ts';
export { drawingAsSvg, drawSvg, pathData, placedLines, viewBox } from './draw-svg.ts';
export { arranged, forPage, layOut } from './lay-out.ts';
export { fontSize, laptopScale, nameHeight, padding } from './metrics.ts';
