/**
 * Reads text as people type, paste and save it. No module of Node is used, so that the page can import this
 * folder.
 */

export * from './byte-sizes.ts';
export * from './decode-text.ts';
export * from './edit-lines.ts';
export * from './empty-fields.ts';
export type * from './environment.ts';
export * from './find-by-name.ts';
export { fingerprintProblem, plainFingerprint } from './fingerprints.ts';
export * from './fit-columns.ts';
export * from './fleet-words.ts';
export * from './labels.ts';
export * from './misspellings.ts';
export * from './moments.ts';
export * from './private-keys.ts';
export * from './release-words.ts';
export * from './repeated-options.ts';
export * from './search.ts';
export * from './secret-looks.ts';
export * from './secret-stand-ins.ts';
export * from './surplus-words.ts';
export * from './waves.ts';
export * from './wrong-value.ts';
