/**
 * Runs the `diagnose` commands of this node's apps, or describes the node, at a bounded rate. The output goes
 * to the caller alone, and is never stored.
 */

import type { Inbox } from '../../../../actors/inbox.ts';
import { orWarning } from '../../../../actors/store-failure.ts';
import {
  boundedDiagnosis,
  type DiagnosisRefusal,
  type DiagnosisResult,
  type DiagnosisSubject,
  diagnosisBytesMax,
  hideForms,
  hideSecrets,
  nodeItself,
  secretForms,
  secretLineCharactersMin,
  utf8Length,
  withFailedRun,
} from '../../../node/protocol/index.ts';
import type { AppRow, ChangeOutcome, RunningTask } from '../../ports.ts';
import { type AppValues, appValueProblem, hiddenTail } from '../rules/index.ts';
import { failedOutputs } from './app-list.ts';
import { knownSecrets, lostSecret, readApp } from './app-values.ts';
import { runningValues } from './last-good.ts';
import { type DiagnoseNeeds, memberSecrets } from './member-secrets.ts';

type Done = (result: DiagnosisResult) => void;

/** For each app. */
export const diagnosesPerMinuteMax = 6;

export class DiagnoseRunner {
  readonly #needs: DiagnoseNeeds;
  readonly #inbox: Inbox;
  /** By app. */
  readonly #running = new Map<string, RunningTask>();
  /** The runs of the last minute. */
  #recent: { readonly app: string; readonly beganMs: number }[] = [];

  constructor(needs: DiagnoseNeeds, inbox: Inbox) {
    this.#needs = needs;
    this.#inbox = inbox;
  }

  run(subject: DiagnosisSubject, done: Done): void {
    const begin = () =>
      subject.app === nodeItself ? this.#describeNode(subject, done) : this.#begin(subject, done);
    const reason = this.#overRate(subject.app) ?? this.#unlessUnreadable(begin);
    if (reason !== null) done({ ok: false, reason });
  }

  cancel(): void {
    for (const task of this.#running.values()) task.cancel();
  }

  // g[impl diagnose.rate]
  #overRate(app: string): DiagnosisRefusal | null {
    if (this.#running.has(app)) return 'running';
    const nowMs = this.#needs.ports.clock.monotonicMs();
    this.#recent = this.#recent.filter(({ beganMs }) => nowMs - beganMs < 60_000);
    return this.#recent.filter((run) => run.app === app).length < diagnosesPerMinuteMax ? null : 'too-often';
  }

  // g[impl diagnose.command]
  #begin({ id, app, route }: DiagnosisSubject, done: Done): DiagnosisRefusal | null {
    const needs = this.#needs;
    const { store, changes } = needs.ports;
    const row = store.apps.app(app);
    if (row === null) return 'no-app';
    const { definition } = row;
    if (definition.diagnose === undefined) return 'no-command';
    const input = diagnosisInput(needs, row);
    if (input === null) return 'unreadable';
    const { values, ownSecrets } = input;
    const failed = definition.tell_leader && row.lastError !== null ? failedOutputs(store.apps, row) : [];
    const request = { id: `diagnose-${id}`, definition, values };
    const ended = this.#inbox.callback('diagnose.ended', (outcome: ChangeOutcome) => {
      this.#running.delete(app);
      done(this.#resultOf(outcome, ownSecrets, failed.join('\n')));
    });
    this.#noteRun(app, route);
    this.#running.set(app, changes.diagnose(request, { done: ended }));
    return null;
  }

  // g[impl diagnose.node]
  #describeNode({ app, route }: DiagnosisSubject, done: Done): DiagnosisRefusal | null {
    const own = this.#needs.ports.host.diagnoseSelf();
    if (own === null) return 'no-app';
    this.#noteRun(app, route);
    const lists = this.#unlessUnreadable(() => {
      const forms = secretForms(memberSecrets(this.#needs), secretLineCharactersMin);
      const hidden = (lines: readonly string[]) => lines.map((line) => hideForms(line, forms));
      return [
        ...listOf('problems', hidden(own.problems())),
        ...listOf('last warnings', hidden(own.warnings)),
      ];
    });
    const rest =
      lists === 'unreadable'
        ? ['The database cannot be read, so problems and warnings are left out.']
        : lists;
    const output = `${[...own.facts, ...rest].join('\n')}\n`;
    done({ ok: true, value: boundedDiagnosis({ output, is_cut: false, exit_code: 0, failure: null }) });
    return null;
  }

  #noteRun(app: string, [leader_fp]: readonly string[]): void {
    const { log, ports } = this.#needs;
    // Log on the member too: an attacker who controls the leader can erase the leader's audit log.
    log.warn('diagnose runs, and its output goes to the leader', {
      ...(app !== nodeItself && { app }),
      leader_fp,
    });
    this.#recent.push({ app, beganMs: ports.clock.monotonicMs() });
  }

  // g[impl diagnose.hidden]
  /**
   * A journal also has the lines of other apps, and a secret may have changed while the command ran. Secrets
   * may overlap, so all are hidden in one pass. That happens here, because a process of this app's user must
   * not get the secrets of other apps.
   */
  #resultOf(
    { output, exitCode, failure }: ChangeOutcome,
    ownSecrets: readonly string[],
    failed: string,
  ): DiagnosisResult {
    const secrets = this.#unlessUnreadable(() => memberSecrets(this.#needs));
    if (secrets === 'unreadable') return { ok: false, reason: secrets };
    const hidden = [...new Set([...ownSecrets, ...secrets])];
    const { text, isCut } = hiddenTail(output, hidden);
    const whole = {
      output: withFailedRun(text, hideSecrets(failed, hidden)),
      is_cut: isCut,
      exit_code: exitCode,
      failure: failure?.message ?? null,
    };
    return { ok: true, value: boundedDiagnosis(whole) };
  }

  #unlessUnreadable<Result>(read: () => Result): Result | 'unreadable' {
    const warning = 'the apps could not be read for a diagnosis';
    return orWarning<Result | 'unreadable'>(this.#needs.log, warning, 'unreadable', read);
  }
}

/**
 * The values that `diagnose` gets, and the app's secrets. Null when a secret cannot be read, and so cannot be
 * hidden.
 */
export function diagnosisInput(needs: DiagnoseNeeds, row: AppRow) {
  const held = readApp(needs, row);
  if (lostSecret(held) !== null) return null;
  const values = valuesOf(needs, row);
  const given = row.definition.params.flatMap(({ name, secret }) => (secret && values[name]) || []);
  return { values, ownSecrets: [...given, ...knownSecrets(needs, held)] };
}

/** Two lists leave room for the facts, which a cut to the end of the output would lose. */
const listBytesMax = diagnosisBytesMax / 2 - 1_024;

function listOf(title: string, entries: readonly string[]): readonly string[] {
  if (entries.length === 0) return ['', `${title}: none`];
  let bytes = 0;
  const shown = entries
    .map((entry) => `  ${entry}`)
    .filter((line) => {
      bytes += utf8Length(line) + 1;
      return bytes <= listBytesMax;
    });
  const leftOut = entries.length - shown.length;
  return ['', `${title}:`, ...shown, ...(leftOut > 0 ? [`  and ${leftOut} more`] : [])];
}

/**
 * The values that the app runs with. After an undo some may not fit the newest definition, and the helper
 * would refuse those.
 */
function valuesOf(needs: DiagnoseNeeds, row: AppRow): AppValues {
  const running = runningValues(needs, row) ?? {};
  return Object.fromEntries(
    row.definition.params.map((param) => {
      const value = running[param.name];
      return [
        param.name,
        typeof value === 'string' && appValueProblem(param, value) === null ? value : param.default_value,
      ];
    }),
  );
}
