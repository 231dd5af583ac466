/** Judges a change of an app: probes it during its probation, stores the verdict, and waits for a link after an unknown one. */

import { fromCallback } from 'xstate';
import type {
  LinkBack,
  ProbationPassed,
  ProbeInput,
  VerdictDone,
  VerdictInput,
} from '../../machines/apps/app-context.ts';
import {
  type AppFailure,
  afterLinkBack,
  afterProbationFailed,
  afterProbationPassed,
  cancelledDetail,
  durationText,
  effectiveValues,
} from '../../src/apps/rules/index.ts';
import type { AppRow } from '../../src/ports/index.ts';
import { assert } from '../../src/protocol/index.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';
import { courseOf, knownSecrets, readApp, storedApp } from './app-values.ts';
import { type CheckNeeds, noteChecks } from './note-checks.ts';
import { paramsApplied } from './operator-events.ts';

type NoEvent = { type: string };

/** The pause between two probes is a twentieth of `within`, inside these bounds. */
const probePauseMsMin = 100;
const probePauseMsMax = 5_000;
const linkLookMs = 5_000;

// g[impl change.probation]
export function probeChangeActor(
  needs: CheckNeeds & Needs<'pace' | 'probes', 'store' | 'clock' | 'changes' | 'secrets'>,
) {
  const { ports, pace, probes } = needs;
  const { clock } = ports;
  return fromCallback<NoEvent, ProbeInput>(({ input: { app }, sendBack, self }) => {
    const row = storedApp(ports, app);
    const { definition } = row;
    const { for_ms: forMs = 0, within_ms: withinMs = 0, link: probesLink = false } = definition.confirm ?? {};
    const link = probesLink && row.phase.is === 'probation' ? row.phase.change.link : null;
    const held = readApp({ ports }, row);
    const request = {
      definition,
      values: effectiveValues(definition, held.values),
      knownSecrets: knownSecrets({ ports }, held),
    };
    const operation = ports.store.apps.operations(app, 1)[0]?.id ?? 0;
    const { probation } = pace.of(app);
    assert(probation !== undefined, 'a probation has its clock');
    let timer: unknown = null;
    let cancelCommand = () => {};
    let cancelLink = () => {};

    const probed = (failure: AppFailure | null) => {
      const now = clock.monotonicMs();
      if (failure !== null) probation.failure = failure;
      else if (probation.failure?.step === 'link')
        probation.failure = { ...probation.failure, isTransient: true };
      probation.passingSinceMs = failure === null ? (probation.passingSinceMs ?? now) : null;
      const leftMs = probation.passingSinceMs === null ? withinMs : probation.passingSinceMs + forMs - now;
      const pauseMs = Math.min(probePauseMsMax, Math.max(probePauseMsMin, withinMs / 20));
      if (failure === null && leftMs <= 0) sendBack({ type: 'probation.passed' } satisfies ProbationPassed);
      else timer = clock.setTimeout(probe, Math.ceil(Math.min(pauseMs, failure === null ? leftMs : pauseMs)));
    };
    const probe = () => {
      probation.probes += 1;
      const id = `probe-${operation}-${probation.probes}`;
      cancelCommand = ports.changes.confirm(
        { ...request, id, step: 'probe' },
        {
          done: (outcome) => {
            const { failure, exitCode, invocation } = outcome;
            noteChecks(needs, app, outcome);
            probation.invocation ??= invocation;
            if (failure !== null) {
              probed({ step: 'confirm', message: `the health check failed: ${failure.message}`, exitCode });
            } else if (invocation !== undefined && invocation !== probation.invocation) {
              // g[impl change.restarted]
              // The change of another app may have restarted the unit, so `for` only begins again.
              if (sharesUnit(row, ports.store.apps.apps())) probation.invocation = invocation;
              const message = `the health check failed: ${definition.restart?.unit} restarted during the probation`;
              probed({ step: 'confirm', message, exitCode: null });
            } else if (link === null) probed(null);
            else {
              // A probe that the end of the probation cuts short has failed, and is judged after the undo like one that has ended.
              probation.failure ??= probes.unanswered(link);
              cancelLink = probes.probe(self, link, probed);
            }
          },
        },
      ).cancel;
    };
    probe();
    return () => {
      clock.clearTimeout(timer);
      cancelCommand();
      cancelLink();
    };
  });
}

function sharesUnit(row: AppRow, all: readonly AppRow[]): boolean {
  const unitOf = ({ definition }: AppRow) => definition.restart?.unit.replace(/\.service$/, '');
  return all.some((other) => other.definition.name !== row.definition.name && unitOf(other) === unitOf(row));
}

// g[impl change.verdict]
export function recordVerdictActor(needs: Needs<'pace' | 'files' | 'log', 'store' | 'changes' | 'secrets'>) {
  const { ports, pace, files, log } = needs;
  const { apps } = ports.store;
  return fromCallback<NoEvent, VerdictInput>(({ input: { app, verdict }, sendBack }) => {
    const row = storedApp(ports, app);
    const { definition, phase, generation } = row;
    assert(phase.is === 'probation' || phase.is === 'promoted', 'a verdict ends a probation or a bake time');
    const fail = (detail: string): VerdictDone => {
      log.warn('the verdict on a change could not be stored', { app, detail });
      return { type: 'record.failed', detail };
    };
    const bad = (): VerdictDone => {
      const cause =
        verdict === 'cancelled' ? cancelledCause : (pace.of(app).probation?.failure ?? lateCause(row));
      apps.changeSafety(app, afterProbationFailed(row, cause, verdict === 'cancelled'));
      return { type: 'verdict.recorded', isGood: false, course: courseOf(needs, app), events: [] };
    };
    const step = afterProbationPassed(row);
    const good = (): VerdictDone => {
      apps.changeSafety(app, step);
      files.look(app);
      const [operation] = apps.operations(app, 1);
      const applied = operation === undefined ? [] : paramsApplied(apps.mappingsOf(app), operation);
      const events =
        phase.is === 'promoted' ? [] : [{ type: 'AppConfirmed', app, generation } as const, ...applied];
      return { type: 'verdict.recorded', isGood: true, course: courseOf(needs, app), events };
    };
    if (verdict !== 'good') return sendBack(whenStoreFails(bad, fail));
    if (step.isLastGood !== true) return sendBack(whenStoreFails(good, fail));
    // The journal first: after a crash in between, the probation begins again, and an undo renders the last good values.
    const values = effectiveValues(definition, readApp({ ports }, row).values);
    return ports.changes.confirm(
      { id: 'accept', definition, values, step: 'accept' },
      {
        done: ({ failure }) =>
          sendBack(failure === null ? whenStoreFails(good, fail) : fail(failure.message)),
      },
    ).cancel;
  });
}

const cancelledCause: AppFailure = { step: 'confirm', message: cancelledDetail, exitCode: null };

function lateCause({ definition }: AppRow): AppFailure {
  const within = durationText(definition.confirm?.within_ms ?? 0);
  return {
    step: 'confirm',
    message: `the health check failed: it had not passed within ${within}`,
    exitCode: null,
  };
}

// g[impl change.unknown]
export function awaitLinkActor({
  ports,
  probes,
  log,
}: CheckNeeds & Needs<'pace' | 'probes', 'store' | 'clock'>) {
  return fromCallback<NoEvent, ProbeInput>(({ input: { app }, sendBack, self }) => {
    const { phase } = storedApp(ports, app);
    assert(phase.is === 'undone' && phase.change.link !== null, 'an unknown verdict is about a link');
    const { link } = phase.change;
    const { cause } = phase;
    const noteLinkBack = () =>
      whenStoreFails(
        () => {
          ports.store.apps.changeSafety(app, afterLinkBack(storedApp(ports, app)));
          return true;
        },
        (detail) => {
          log?.warn('an undone change cannot be tried again yet', { app, detail });
          return false;
        },
      );
    let cancel = () => {};
    const look = () => {
      cancel = probes.canProbeAgain(self, link, cause.direction ?? 'outbound', (passes) => {
        if (passes && noteLinkBack()) sendBack({ type: 'link.back' } satisfies LinkBack);
        else timer = ports.clock.setTimeout(look, linkLookMs);
      });
    };
    let timer = ports.clock.setTimeout(look, linkLookMs);
    return () => {
      ports.clock.clearTimeout(timer);
      cancel();
    };
  });
}
