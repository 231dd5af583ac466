/**
 * The rules of apps as pure functions and types. They load in the daemon, in a browser and in the simulation.
 */

export * from './app-decisions.ts';
export * from './app-fields.ts';
export * from './app-health.ts';
export * from './app-limits.ts';
export * from './app-outcomes.ts';
export * from './app-phase.ts';
export * from './app-plan.ts';
export * from './app-safety.ts';
export * from './app-sources.ts';
export * from './app-status.ts';
export * from './app-types.ts';
export * from './change-intake.ts';
export * from './chown-advice.ts';
export * from './command-files.ts';
export * from './confirm-only.ts';
export * from './declared-params.ts';
export * from './definition-change.ts';
export { reportsDeniedRights } from './denied-rights.ts';
export type * from './finding.ts';
export * from './hide-in-files.ts';
export * from './hook-input.ts';
export * from './line-diff.ts';
export * from './migration.ts';
export * from './operation-steps.ts';
export * from './outdated-backup.ts';
export * from './packages.ts';
export * from './repositories.ts';
export * from './shared-targets.ts';
export * from './state-fields.ts';
export * from './windows/read-hours.ts';
export * from './windows/window-gate.ts';
export * from './windows/window-hours.ts';
export * from './windows/zone-rules.ts';
