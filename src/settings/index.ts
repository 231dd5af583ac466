/** Reads the params file in its three forms, and makes a request of it. */

export { choicesProblem, type SecretChoices } from './choose-secrets.ts';
export { type ShownChange, withoutSecretLooks } from './discreet-changes.ts';
export { parseSettingsFile } from './parse-settings-file.ts';
export * from './plan-settings.ts';
export { closingAdvice, refuseNotJoined, siteNotes } from './site-advice.ts';
export type * from './types.ts';
export { exportSettings, writeSettingsFile } from './write-settings-file.ts';
