/** The ports between the actors and the outside world. The daemon and the simulation each implement them. */
export type * from './clock.ts';
export type * from './enrolment-store.ts';
export type * from './host.ts';
export * from './notes.ts';
export type * from './random.ts';
export type * from './replaced-store.ts';
export type * from './secret-box.ts';
export type * from './signer.ts';
export type * from './store.ts';
export * from './store-care.ts';
export type * from './transport.ts';
