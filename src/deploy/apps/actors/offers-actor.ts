/**
 * One round of offers: hands each assigned text that its app has not taken to the verifier, and stores the
 * answer. A new app is created here. An app that exists takes its new definition in its own time
 * (`assigned-change.ts`). The verified definitions are judged together at the end of the round, because a
 * file may move between them.
 */

import { callbackActor, whenStoreFails } from '../../../../actors/index.ts';
import { reportsName, sendFrom } from '../../../../machines/index.ts';
import { formatTimestamp } from '../../../node/protocol/index.ts';
import type { Needs } from '../../actors/resources.ts';
import type {
  AppRow,
  AssignedText,
  Assignment,
  AssignmentStore,
  OfferAnswer,
  SignedAppOffer,
} from '../../ports.ts';
import type { OffersToApps } from '../machine/app-events.ts';
import { lostAppsNote } from '../ports/recorded-app.ts';
import {
  type AppDefinition,
  appValueProblem,
  canFollowGrove,
  hasSameSignedContent,
  localAppWins,
  needsPrepare,
  prepareMark,
} from '../rules/index.ts';
import { sealValues, storedApp } from './app-values.ts';
import { cannotBeTaken, isMoveDue } from './assigned-change.ts';
import type { VerifiedDefinitions } from './file-owners.ts';
import { groveActor } from './operator-events.ts';
import { redefineApp } from './redefine-app.ts';
import { creationEvents, creationProblem, seedOfApp } from './registry-actor.ts';

type OffersNeeds = Needs<'files' | 'log', 'store' | 'clock' | 'signer' | 'secrets' | 'actions' | 'verifier'>;
type Round = OffersNeeds & { readonly assignments: AssignmentStore };
type OpenAssignment = Exclude<Assignment, { is: 'taken' | 'withdrawn' }>;

// g[impl signed.offered]
export function offerDefinitionsActor(needs: OffersNeeds & Needs<'reporter' | 'fetches', never>) {
  const { ports, files, log, reporter, fetches } = needs;
  return callbackActor<{ type: string }, Record<never, never>>(({ sendBack, self, system, inbox }) => {
    const { assignments } = ports.store.apps;
    const round = { ports, files, log, assignments };
    const tell = (event: OffersToApps) => sendBack(event);
    const asked = new Set<string>();
    const verified = new Map<string, AppDefinition>();
    const cancels: (() => void)[] = [];
    const guarded = (attempt: () => void) =>
      whenStoreFails(attempt, (detail) => {
        log.warn('the definitions that the grove assigns could not be stored', { detail });
        tell({ type: 'offers.answered', isAnyRefused: true });
      });

    const announce = (events: readonly OffersToApps[]) => {
      for (const event of events) tell(event);
      sendFrom(self, system.get(reportsName), { type: 'facts.changed' });
    };

    const isVerified = ({ app, value }: AssignedText) => verified.get(app)?.signed?.value === value;
    /** The apps that remain in the current pass over the assignments. */
    let unseen: string[] = [];
    /**
     * The next assignment to verify. A round ends only after a full pass finds none due, so it covers
     * payloads that arrive meanwhile.
     */
    const nextDue = (tried: readonly string[]): AssignedText | undefined => {
      const isDue = (one: OpenAssignment) =>
        !isVerified(one) && (one.is === 'offered' || isMoveDue(one, tried) || !asked.has(one.app));
      for (let app = unseen.shift(); app !== undefined; app = unseen.shift()) {
        const one = assignments.of(app);
        if (one !== null && isOpen(one) && isDue(one)) return one;
      }
      const [first, ...others] = assignments.all().filter(isOpen).filter(isDue);
      unseen = others.map(({ app }) => app);
      return first;
    };

    const endRound = (): void => {
      for (const app of verified.keys()) {
        const one = assignments.of(app);
        if (one === null || !isOpen(one) || !isVerified(one)) verified.delete(app);
      }
      if (verified.size > 0) takeTogether(round, verified, announce);
      // An app that is busy decides later, and its files can come meanwhile.
      for (const app of asked) fetches.review(app);
      tell({ type: 'offers.answered', isAnyRefused: assignments.all().some(({ is }) => is === 'refused') });
    };

    const offerNext = (): void => {
      const tried = reporter.ownTrial()?.apps ?? [];
      const text = nextDue(tried);
      if (text === undefined) {
        endRound();
        return;
      }
      const { app, value } = text;
      const row = ports.store.apps.app(app);
      const local = row?.definition.signed === undefined ? row : null;
      const keepsLocal = tried.includes(app);
      const answered = (answer: OfferAnswer) =>
        guarded(() => {
          const offer = { app, value, keepsLocal };
          if (answer.ok && local === null) verified.set(app, answer.value);
          else announce(takeAnswer(round, offer, answer.ok ? judgeHere(round, answer.value, local) : answer));
          offerNext();
        });
      asked.add(app);
      if (local !== null && !canFollowGrove(local)) answered(localAppWins);
      else
        cancels.push(
          ports.verifier.offer(
            { app, value, local: local?.definition ?? null, keepsLocal, held: row?.definition.signed?.value },
            inbox.callback('offer.answered', answered),
          ),
        );
    };
    guarded(offerNext);
    return () => {
      for (const cancel of cancels) cancel();
    };
  });
}

function isOpen(one: Assignment): one is OpenAssignment {
  return one.is !== 'taken' && one.is !== 'withdrawn';
}

// g[impl signed.moved-files]
/**
 * A refused app keeps the files of its present definition, so each refusal may lead to another. Of two rivals
 * the first by name wins. All answers are stored before an app is woken, because the app judges its
 * definition again by the stored ones.
 */
function takeTogether(
  round: Round,
  verified: Map<string, AppDefinition>,
  announce: (events: readonly OffersToApps[]) => void,
): void {
  const judge = (definition: AppDefinition) => judgeHere(round, definition, null, verified);
  const events: OffersToApps[] = [];
  const take = (definition: AppDefinition) => {
    const { name: app, signed } = definition;
    events.push(...takeAnswer(round, { app, value: signed?.value ?? '' }, judge(definition)));
    verified.delete(app);
  };
  const nextRefused = () => [...verified.values()].findLast((definition) => !judge(definition).ok);
  try {
    for (let refused = nextRefused(); refused !== undefined; refused = nextRefused()) take(refused);
    for (const definition of [...verified.values()]) take(definition);
  } finally {
    // An app that was created before the store failed needs its machine.
    announce(events);
  }
}

function takeAnswer(
  round: Round,
  { app, value, keepsLocal }: Omit<SignedAppOffer, 'local'>,
  answer: OfferAnswer,
): OffersToApps[] {
  const { ports, assignments, log } = round;
  const row = ports.store.apps.app(app);
  const wake: OffersToApps[] = [{ type: 'pending.found', apps: [{ app, params: [] }] }];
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
  if (hasSameSignedContent(row.definition, answer.value)) replaceEqual(round, row, answer.value);
  else assignments.noteAnswer(assignment, equalsLocal ? 'equal' : answer);
  return wake;
}

/** Adds the refusals that need the node's store, such as a file that another app writes. */
function judgeHere(
  round: Round,
  definition: AppDefinition,
  local: AppRow | null,
  verified?: VerifiedDefinitions,
): OfferAnswer {
  const row = round.ports.store.apps.app(definition.name);
  const accepted = { ok: true, value: definition } as const;
  if (row === null) {
    const problem = creationProblem(round, definition, verified);
    return problem === null ? accepted : cannotBeTaken(problem);
  }
  // An operator may have applied a local definition while the helper compared another.
  if (row.definition.signed === undefined) return row.revision === local?.revision ? accepted : localAppWins;
  const begun = redefineApp(round, row, definition, verified);
  return begun.ok ? accepted : cannotBeTaken(begun.reason);
}

// g[impl signed.local-wins] g[impl signed.signed-again]
function replaceEqual({ assignments, files }: Round, row: AppRow, definition: AppDefinition): void {
  const { signed } = row.definition;
  const hasPackages = (definition.packages ?? []).every((entry) => row.definition.packages?.includes(entry));
  const isSetUp = signed === undefined && row.installed && !needsPrepare(row) && hasPackages;
  assignments.replace(definition, {
    lastGood: row.lastGood?.definition.signed?.digest === signed?.digest,
    prepared: isSetUp ? prepareMark(definition) : row.prepared,
  });
  files.added();
}

function beginApp(round: Round, text: AssignedText, definition: AppDefinition): OffersToApps[] {
  const { ports, assignments, files } = round;
  const { apps } = ports.store;
  // g[impl window.healed]
  const running = ports.store.note(lostAppsNote)?.find(({ name }) => name === text.app)?.running;
  const isAhead =
    running !== undefined &&
    !hasSameSignedContent(running, definition) &&
    creationProblem(round, running) === null;
  const first = isAhead ? running : definition;
  assignments.begin(first, leftValuesFor(round, first), formatTimestamp(ports.clock.now()));
  if (isAhead) assignments.noteAnswer(text, { ok: true, value: definition });
  // An app that a healing has revived may have nothing to run, and then only a comparison finds an edit.
  if (storedApp(ports, text.app).pendingRun === null) files.changed(text.app);
  else files.added();
  return [
    { type: 'app.happened', events: creationEvents(definition, groveActor(apps.groveId() ?? '', text.seq)) },
    { type: 'app.found', seed: { ...seedOfApp(storedApp(ports, text.app), []), work: true } },
  ];
}

// g[impl signed.own-values]
/**
 * The values left from an earlier assignment of this app that its definition can use. A secret never becomes
 * a plain value.
 */
function leftValuesFor(round: Round, definition: AppDefinition) {
  return round.assignments.leftValues(definition.name).flatMap(({ name, value, isSecret }) => {
    const param = definition.params.find((one) => one.name === name);
    if (param === undefined || definition.follow?.[name] !== undefined) return [];
    if (isSecret) return param.secret ? [{ name, value }] : [];
    const stored = sealValues(round, definition, [{ name, value }]);
    return stored.ok && appValueProblem(param, value) === null ? stored.value : [];
  });
}
