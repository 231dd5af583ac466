/**
 * What deploying needs of the machine, beyond the node's ports. The daemon and the simulation implement it.
 */

export type * from './apps/ports/app-actions.ts';
export type * from './apps/ports/app-changes.ts';
export type * from './apps/ports/app-copies.ts';
export type * from './apps/ports/app-store.ts';
export type * from './apps/ports/hook-runner.ts';
export type * from './apps/ports/recorded-app.ts';
export type * from './apps/ports/signed-apps.ts';
export type * from './files/ports/block-store.ts';
export type * from './files/ports/source-uploads.ts';
export type * from './ports/deploy-store.ts';
