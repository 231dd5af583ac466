/**
 * One round of offers: hands each assigned text that its app has not taken to the verifier, and stores the answer. A new
 * app is created here. An app that exists takes its new definition in its own time (`assigned-change.ts`).
 */
import { fromCallback } from 'xstate';
import type { OffersToActuator } from '../../machines/apps/app-events.ts';
import { reportsName, sendFrom } from '../../machines/index.ts';
import {
  type AppDefinition,
  appValueProblem,
  canFollowGrove,
  hasSameDigest,
  localAppWins,
  needsPrepare,
  prepareMark,
} from '../../src/apps/rules/index.ts';
import type { AppRow, AssignedText, AssignmentStore, Offer, OfferAnswer } from '../../src/ports/index.ts';
import { formatTimestamp } from '../../src/protocol/index.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';
import { sealValues, storedApp } from './app-values.ts';
import { cannotBeTaken, isMoveDue } from './assigned-change.ts';
import { groveActor } from './operator-events.ts';
import { redefineApp } from './redefine-app.ts';
import { creationEvents, creationProblem, seedOf } from './registry-actor.ts';

type OffersNeeds = Needs<'files' | 'log', 'store' | 'clock' | 'signer' | 'secrets' | 'actions' | 'verifier'>;
type Round = OffersNeeds & { readonly assignments: AssignmentStore };

// g[impl signed.offered]
export function offerDefinitionsActor({
  ports,
  files,
  log,
  reporter,
}: OffersNeeds & Needs<'reporter', never>) {
  return fromCallback<{ type: string }, Record<never, never>>(({ sendBack, self, system }) => {
    const { assignments } = ports.store.apps;
    const round = { ports, files, log, assignments };
    const tell = (event: OffersToActuator) => sendBack(event);
    const asked = new Set<string>();
    const cancels: (() => void)[] = [];
    const guarded = (attempt: () => void) =>
      whenStoreFails(attempt, (detail) => {
        log.warn('the definitions that the grove assigns could not be stored', { detail });
        tell({ type: 'offers.answered', isAnyRefused: true });
      });

    /** Reads the assignments anew each time, so the round also covers the payloads that arrive during it. */
    const offerNext = (): void => {
      const open = assignments.all().filter((one) => one.is !== 'taken' && one.is !== 'withdrawn');
      const tried = reporter.ownTrial()?.apps ?? [];
      const text = open.find((one) => one.is === 'offered' || isMoveDue(one, tried) || !asked.has(one.app));
      if (text === undefined) {
        tell({ type: 'offers.answered', isAnyRefused: open.some(({ is }) => is === 'refused') });
        return;
      }
      const { app, value } = text;
      const row = ports.store.apps.app(app);
      const local = row?.definition.signed === undefined ? row : null;
      const keepsLocal = tried.includes(app);
      const answered = (answer: OfferAnswer) =>
        guarded(() => {
          for (const event of takeAnswer(round, { app, value, local, keepsLocal }, answer)) tell(event);
          sendFrom(self, system.get(reportsName), { type: 'facts.changed' });
          offerNext();
        });
      asked.add(app);
      if (local !== null && !canFollowGrove(local)) answered(localAppWins);
      else
        cancels.push(
          ports.verifier.offer({ app, value, local: local?.definition ?? null, keepsLocal }, answered),
        );
    };
    guarded(offerNext);
    return () => {
      for (const cancel of cancels) cancel();
    };
  });
}

interface MadeOffer extends Omit<Offer, 'local'> {
  readonly local: AppRow | null;
}

function takeAnswer(
  round: Round,
  { app, value, local, keepsLocal }: MadeOffer,
  given: OfferAnswer,
): OffersToActuator[] {
  const { ports, assignments, log } = round;
  const row = ports.store.apps.app(app);
  const answer = given.ok ? judgeHere(round, given.value, row, local) : given;
  const wake: OffersToActuator[] = [{ type: 'pending.found', apps: [{ app, params: [] }] }];
  // The verifier accepts an offer for a local app only when the two are equal.
  const equalsLocal = answer.ok && row !== null && row.definition.signed === undefined;
  // The local file is set aside, so the app moves over even if a newer version has arrived since the offer.
  if (equalsLocal && !keepsLocal) {
    replaceEqual(round, row, answer.value);
    return wake;
  }
  const assignment = assignments.of(app);
  if (assignment === null || assignment.is === 'withdrawn' || assignment.value !== value) return [];
  if (!answer.ok) {
    if (assignment.is === 'refused' && assignment.refusal.message === answer.reason.message) return [];
    assignments.noteAnswer(assignment, answer);
    log.warn('a definition that the grove assigns was refused', { app, detail: answer.reason.message });
    return wake;
  }
  if (row === null) return beginApp(round, assignment, answer.value);
  if (hasSameDigest(row.definition, answer.value)) replaceEqual(round, row, answer.value);
  else assignments.noteAnswer(assignment, equalsLocal ? 'equal' : answer);
  return wake;
}

/** Adds the refusals that need the node's store, such as a file that another app writes. */
function judgeHere(
  round: Round,
  definition: AppDefinition,
  row: AppRow | null,
  local: AppRow | null,
): OfferAnswer {
  const accepted = { ok: true, value: definition } as const;
  if (row === null) {
    const problem = creationProblem(round, definition);
    return problem === null ? accepted : cannotBeTaken(problem);
  }
  // An operator may have applied a local definition while the helper compared another.
  if (row.definition.signed === undefined) return row.revision === local?.revision ? accepted : localAppWins;
  const begun = redefineApp(round, row, definition);
  return begun.ok ? accepted : cannotBeTaken(begun.reason);
}

// g[impl signed.local-wins] g[impl signed.signed-again]
function replaceEqual({ assignments, files }: Round, row: AppRow, definition: AppDefinition): void {
  const { signed } = row.definition;
  const isSetUp = signed === undefined && row.installed && !needsPrepare(row);
  assignments.replace(definition, {
    lastGood: row.lastGood?.definition.signed?.digest === signed?.digest,
    prepared: isSetUp ? prepareMark(definition) : row.prepared,
  });
  files.added();
}

function beginApp(round: Round, text: AssignedText, definition: AppDefinition): OffersToActuator[] {
  const { ports, assignments, files } = round;
  const { apps } = ports.store;
  assignments.begin(definition, leftValuesFor(round, definition), formatTimestamp(ports.clock.now()));
  files.added();
  return [
    { type: 'app.happened', events: creationEvents(definition, groveActor(apps.groveId() ?? '', text.seq)) },
    { type: 'app.found', seed: { ...seedOf(storedApp(ports, text.app), []), work: true } },
  ];
}

// g[impl signed.own-values]
/** The values left from an earlier assignment of this app that its definition can use. A secret never becomes a plain value. */
function leftValuesFor(round: Round, definition: AppDefinition) {
  return round.assignments.leftValues(definition.name).flatMap(({ name, value, isSecret }) => {
    const param = definition.params.find((one) => one.name === name);
    if (param === undefined || definition.follow?.[name] !== undefined) return [];
    if (isSecret) return param.secret ? [{ name, value }] : [];
    const stored = sealValues(round, definition, [{ name, value }]);
    return stored.ok && appValueProblem(param, value) === null ? stored.value : [];
  });
}
