/** Runs local apps: their commands, rendered files, signals, restarts and secrets. */

export type { Environment } from '../../support/text/index.ts';
export * from './definitions/app-signers.ts';
export { assignedDefinition, followedBy, windowOfApp } from './definitions/assigned-definitions.ts';
export * from './definitions/check-apps.ts';
export { pathsOfCommand } from './definitions/command-paths.ts';
export * from './definitions/data-warnings.ts';
export { unplacedDoubts } from './definitions/definition-doubts.ts';
export * from './definitions/definition-file.ts';
export { definitionJsonSchema } from './definitions/definition-json-schema.ts';
export { definitionNotes, mergeMarker, sourceModeNotes } from './definitions/definition-notes.ts';
export {
  appDefinitionSchema,
  definitionSchemas,
  definitionToJson,
  nameField,
} from './definitions/definition-schema.ts';
export { type ResolvedApp, resolveApp } from './definitions/resolve-app.ts';
export * from './definitions/signed-definition.ts';
export * from './definitions/ssh-signatures.ts';
export {
  renderTemplate,
  templateProblem,
} from './definitions/template.ts';
export { jinjaBlock } from './definitions/template-doubts.ts';
export {
  anchorTemplates,
  rewriteTemplateFiles,
  templateFileDoubts,
  templateNameNotes,
} from './definitions/template-files.ts';
export * from './definitions/window-problems.ts';
export { type Failed, failed } from './host/action-failure.ts';
export { createAppActions } from './host/app-actions.ts';
export { openAppChanges } from './host/changes-directory.ts';
export { withoutLinks } from './host/copies-directory.ts';
export { type CopyAccess, ownCopies, type WantedCopy } from './host/copy-file.ts';
export { awaitFileAnswer, followPulse, hasPulse, pulseMs, startPulse } from './host/file-pulse.ts';
export { proxyVariables } from './host/hook-environment.ts';
export { createHookRunner } from './host/hook-runner.ts';
export { KeptFiles, markOf } from './host/kept-files.ts';
export { openLedger } from './host/ledger-directory.ts';
export { killLeftovers, runsCommand } from './host/leftover-processes.ts';
export { comparedTexts } from './host/render-file.ts';
export { ownFiles, type TargetFiles, type WantedFile } from './host/replace-file.ts';
export { pathsOf, sharesAmong, waitForShares } from './host/shares.ts';
export { readIfThere } from './host/state-files.ts';
export { systemCalls } from './host/system-calls.ts';
export { namedZone, systemTimeZone } from './host/time-zones.ts';
export { watchFiles } from './host/watch-files.ts';
