/** The data of the charts, and the sizes and shapes that the page shares with the build. */
export type * from './chart.ts';
export * from './geometry.ts';
export * from './metrics.ts';
