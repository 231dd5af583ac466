/**
 * What a service has logged during a change that failed. The error of a dying service is in the output of no
 * step, so `diagnose: true` reads the journal. A log can hold customers' data: only an excerpt is kept, in
 * memory, and only with `tell_leader`. A definition's own command is never run here: it knows no start time,
 * so it would print old errors and old data.
 */

import type { Inbox } from '../../../../actors/inbox.ts';
import { orWarning } from '../../../../actors/store-failure.ts';
import { errorExcerpt, reasonBytesMax } from '../../../node/protocol/index.ts';
import type { AppRow, ChangeOutcome, RestartNote } from '../../ports.ts';
import { hiddenEnds, isRepairing } from '../rules/index.ts';
import { stampOf } from './app-values.ts';
import { diagnosisInput } from './diagnose-runner.ts';
import { type DiagnoseNeeds, memberSecrets } from './member-secrets.ts';

/** The leader hears of the failure only afterwards. */
const readTimeoutMs = 3_000;
/** The steps in which the process of a change can die. */
export const stepsWithServiceLog: readonly AppRow['failedStep'][] = ['restart', 'confirm'];

export interface LogReading {
  /** Calls `next` when the reading has ended, with or without an excerpt. */
  after(next: () => void): void;
  cancel(): void;
}

// g[impl report.service-log]
export class ServiceLogs {
  readonly #needs: DiagnoseNeeds;
  /** By app. */
  readonly #excerpts = new Map<string, { readonly stamp: string; readonly text: string }>();
  /** By app: the note of its last operation, if that was a change that restarted the service. */
  readonly #notes = new Map<string, RestartNote & { readonly id: string }>();

  constructor(needs: DiagnoseNeeds) {
    this.#needs = needs;
  }

  /** Empty unless it is about the app's present definition and values, and their failure. */
  excerptOf(row: AppRow): string {
    const kept = this.#excerpts.get(row.definition.name);
    const isOfService =
      [null, 'undo', ...stepsWithServiceLog].includes(row.failedStep) && !isRepairing(row.phase);
    return isOfService && kept?.stamp === stampOf(row) ? kept.text : '';
  }

  forget(app: string): void {
    this.#excerpts.delete(app);
    this.#notes.delete(app);
  }

  /** Any operation may start another release, whose lines have a new id too. */
  operationBegins(app: string): void {
    this.#notes.delete(app);
  }

  /** Without its own note, a change does not get the excerpt of an earlier try either. */
  changeEnded(app: string, operation: number, note: RestartNote | undefined): void {
    if (note === undefined) this.forget(app);
    else this.#notes.set(app, { ...note, id: `diagnose-${operation}` });
  }

  /**
   * Reads the log from the last change's restart until now. Undefined without a note, and where the
   * definition does not allow that.
   */
  read(row: AppRow, inbox: Inbox): LogReading | undefined {
    const { clock, changes } = this.#needs.ports;
    const { definition } = row;
    const { name: app, tell_leader, diagnose } = definition;
    const note = tell_leader && diagnose === true && this.#notes.get(app);
    const input = note && this.#unlessUnreadable(() => diagnosisInput(this.#needs, row));
    if (!note || !input) return undefined;
    let waiting: (() => void)[] | null = [];
    const done = () => {
      for (const next of waiting ?? []) next();
      waiting = null;
    };
    const timer = inbox.timer(clock, 'diagnose.due');
    const ended = inbox.callback('diagnose.ended', ({ output }: ChangeOutcome) => {
      timer.clear();
      this.#unlessUnreadable(() => {
        const text = hiddenEnds(output, [...input.ownSecrets, ...memberSecrets(this.#needs)]);
        this.#excerpts.set(app, { stamp: stampOf(row), text: errorExcerpt(text.trim(), reasonBytesMax) });
      });
      done();
    });
    timer.set(readTimeoutMs, () => {
      task.cancel();
      done();
    });
    const request = { ...note, definition, values: input.values, untilMs: clock.now() };
    const task = changes.diagnose(request, { done: ended });
    return {
      after: (next) => (waiting === null ? next() : void waiting.push(next)),
      cancel: () => {
        timer.clear();
        task.cancel();
      },
    };
  }

  #unlessUnreadable<Result>(read: () => Result): Result | undefined {
    const warning = "a service's log could not be read";
    return orWarning<Result | undefined>(this.#needs.log, warning, undefined, read);
  }
}
