/**
 * A trouble is the reason why an app does not run with the grove's values. This table says what each trouble
 * code means: for commands with `--wait`, for a trial, and for the advice that the leader gives.
 *
 * What must always hold: a rule that applies to several codes is a column of this table, and never a list of
 * codes in another file. A member can report only a code that has a row here.
 */

/**
 * The kinds of command that accept `--wait`. `change` stands for any command that changes values. `retry`,
 * `restart` and `rollout` are the commands with those names.
 */
type WaitKind = 'change' | 'retry' | 'restart' | 'rollout';

interface TroubleMeaning {
  /**
   * How the trouble ends. A `busy` one may end by itself at any moment, a `waiting` one ends at a time that
   * the report names, and a `stuck` one needs an operator.
   */
  readonly outcome: 'busy' | 'waiting' | 'stuck';
  /**
   * The app has failed, or has refused its values or its definition. A trouble without this flag only delays
   * the app.
   */
  readonly isFailure?: true;
  /**
   * The member has refused the app's definition. A command with `--wait` prints the refusal at once, so that
   * the operator can remove its cause.
   */
  readonly isRefusal?: true;
  /** This state is normal: every successful change passes through it. */
  readonly isRoutine?: true;
  /**
   * The app has not begun to apply the change yet. A trial does not count this wait towards its time limit,
   * and counts no setbacks (minor failures) during it. If the app waits too long, the member reports a
   * different code.
   */
  readonly isBeforeChange?: true;
  /**
   * An app can have this trouble only after its last change has succeeded. The change therefore counts as
   * successful, unless the app also has another trouble that shows the opposite.
   */
  readonly isAfterChange?: true;
  /** The app is not running at all yet, so it cannot show whether a trial's values work. */
  readonly isIdle?: true;
  /**
   * The kinds of command that stop waiting for the member as soon as it reports this trouble. They stop even
   * if an explicit `--timeout` has not run out.
   */
  readonly ends?: readonly WaitKind[];
  /**
   * How the trouble affects a restart that the leader requests. `skipped` means that the member does not
   * restart the app. `unaffected` means that the restart goes ahead, because the trouble delays only changes
   * from the grove.
   */
  readonly restart?: 'skipped' | 'unaffected';
  /**
   * The command that an operator should run on the leader after fixing the cause, to make the app work again.
   * If several commands would do, this is the least disruptive one.
   */
  readonly remedy?: 'retry' | 'restart';
}

// g[impl report.troubles]
// biome-ignore format: a table, with one code a line
const troubleTable = {
  // When apps wait for different reasons, a report lists those reasons in the order of these rows.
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
  // The following refusals need no `remedy`. The member retries by itself, by offering the refused signed
  // definition to the helper program again.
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
/**
 * A trouble code from a received report. It may be unknown here, because a newer release may have written it.
 */
export type ReportedCode = string & { readonly isReported: true };

/** Looks up what a trouble means. An unknown code counts as busy. */
export function meaningOf({ code }: { readonly code: string }): TroubleMeaning {
  return troubleTable[Object.hasOwn(troubleTable, code) ? (code as TroubleCode) : 'changing'];
}

export function isBeforeChange(trouble: { readonly code: string } | undefined): boolean {
  return trouble !== undefined && meaningOf(trouble).isBeforeChange === true;
}

/** Whether the app cannot take changes until an operator acts, although it has not failed. */
export function awaitsOperator(trouble: { readonly code: string }): boolean {
  const { outcome, isFailure } = meaningOf(trouble);
  return outcome === 'stuck' && !isFailure;
}
