/**
 * What each trouble of an app means for the commands that wait, for a trial, and for the leader's advice.
 *
 * What must always hold: a rule about several codes is a column of this table, and never a list in another
 * file. A member can report only a code that has a row here.
 */

/**
 * The kind of command that waits with `--wait`. `change` is any command that changes values, and the others
 * are the commands of those names.
 */
type WaitKind = 'change' | 'retry' | 'restart' | 'rollout';

interface TroubleMeaning {
  /**
   * How the trouble ends. A `busy` one may end by itself at any moment, a `waiting` one ends at a time that
   * the report names, and a `stuck` one needs an operator.
   */
  readonly outcome: 'busy' | 'waiting' | 'stuck';
  /** The app has failed, or has refused what it was given. Any other trouble only delays it. */
  readonly isFailure?: true;
  /**
   * The member has refused the app's definition. A command with `--wait` prints the refusal at once, so that
   * the operator can remove its cause.
   */
  readonly isRefusal?: true;
  /** Every successful change passes through this state. */
  readonly isRoutine?: true;
  /**
   * The app has not begun the change yet, so a trial does not count this time, and counts no setbacks. If the
   * app waits too long, the member reports a different code.
   */
  readonly isBeforeChange?: true;
  /**
   * This trouble arises only after the app's last change has succeeded. So it shows that the change
   * succeeded, unless another trouble of the app says otherwise.
   */
  readonly isAfterChange?: true;
  /** The app runs nothing yet, so a trial learns nothing from it. */
  readonly isIdle?: true;
  /**
   * The kinds of command that stop waiting for the member as soon as it reports this trouble. They stop even
   * if an explicit `--timeout` has not run out.
   */
  readonly ends?: readonly WaitKind[];
  /**
   * What the trouble does to a requested restart. `skipped` means that the member does not restart the app.
   * `unaffected` means that the trouble holds back only the grove's changes.
   */
  readonly restart?: 'skipped' | 'unaffected';
  /**
   * The least disruptive command that an operator can run on the leader to end the trouble, once its cause is
   * gone.
   */
  readonly remedy?: 'retry' | 'restart';
}

// g[impl report.troubles]
// biome-ignore format: a table, with one code a line
const troubleTable = {
  // A report lists the reasons why its apps wait in the order of these rows.
  'on-probation':         { outcome: 'busy',  isRoutine: true },
  'awaits-app':           { outcome: 'busy',                   restart: 'unaffected', isBeforeChange: true },
  'window-closed':        { outcome: 'waiting',                restart: 'unaffected', isBeforeChange: true },
  'changing':             { outcome: 'busy',  isRoutine: true },
  'fetching':             { outcome: 'busy',                   restart: 'unaffected', isBeforeChange: true },
  'health-failing':       { outcome: 'busy' },
  'health-awaited':       { outcome: 'busy',  isRoutine: true, isAfterChange: true },
  'key-awaited':          { outcome: 'busy' },
  'file-differs':         { outcome: 'busy',  isFailure: true, isAfterChange: true },
  'app-unhealthy':        { outcome: 'busy',  isFailure: true, isAfterChange: true, remedy: 'restart' },
  'app-failing':          { outcome: 'busy',  isFailure: true, restart: 'skipped', remedy: 'retry', ends: ['restart'] },
  'install-failed':       { outcome: 'busy',  isFailure: true, restart: 'skipped', remedy: 'retry' },
  'definition-refused':   { outcome: 'busy',  isFailure: true, isRefusal: true,    remedy: 'retry' },
  // These refusals need no `remedy`, because the member automatically offers a refused signed definition to
  // its helper again.
  'app-refused':          { outcome: 'busy',  isFailure: true, isRefusal: true },
  'app-no-signers':       { outcome: 'busy',  isFailure: true, isRefusal: true },
  'app-untrusted-key':    { outcome: 'busy',  isFailure: true, isRefusal: true },
  'app-not-for-machine':  { outcome: 'busy',  isFailure: true, isRefusal: true },
  'app-is-local':         { outcome: 'busy',  isFailure: true, isRefusal: true },
  'fetch-no-room':        { outcome: 'stuck',                  restart: 'unaffected' },
  'fetch-stalled':        { outcome: 'stuck',                  restart: 'unaffected' },
  'window-overdue':       { outcome: 'stuck',                  restart: 'unaffected' },
  'window-unreadable':    { outcome: 'stuck',                  restart: 'unaffected',               ends: ['change'] },
  'value-missing':        { outcome: 'stuck', isIdle: true },
  'not-installed':        { outcome: 'stuck', isIdle: true,    restart: 'skipped' },
  'on-hold':              { outcome: 'stuck',                  restart: 'skipped',                  ends: ['restart', 'retry'] },
  'param-missing':        { outcome: 'stuck', isFailure: true,                                      ends: ['restart', 'retry'] },
  'mapping-incompatible': { outcome: 'stuck', isFailure: true,                                      ends: ['restart', 'retry', 'change'] },
  'app-held':             { outcome: 'stuck', isFailure: true, restart: 'skipped', remedy: 'retry', ends: ['restart'] },
  'app-rolled-back':      { outcome: 'stuck', isFailure: true, restart: 'skipped', remedy: 'retry', ends: ['restart', 'retry', 'change', 'rollout'] },
} as const satisfies { readonly [code: string]: TroubleMeaning };

export const troubleCodes: readonly string[] = Object.keys(troubleTable);

export type TroubleCode = keyof typeof troubleTable;
/** A code as it was read from a report, which a newer program may have written. */
export type ReportedCode = string & { readonly isReported: true };

/** Looks up what a trouble means. An unknown code counts as busy. */
export function meaningOf({ code }: { readonly code: string }): TroubleMeaning {
  return troubleTable[Object.hasOwn(troubleTable, code) ? (code as TroubleCode) : 'changing'];
}

export function isBeforeChange(trouble: { readonly code: string } | undefined): boolean {
  return trouble !== undefined && meaningOf(trouble).isBeforeChange === true;
}

/** Whether the trouble is no failure, but still keeps the app from taking changes until an operator acts. */
export function awaitsOperator(trouble: { readonly code: string }): boolean {
  const { outcome, isFailure } = meaningOf(trouble);
  return outcome === 'stuck' && !isFailure;
}
