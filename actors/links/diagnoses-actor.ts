/**
 * In a diagnosis, the leader runs an app's diagnostic command on a member. This actor plays all three roles:
 * the leader that asks, a hub that forwards the messages, and the member that answers.
 * `src/node/protocol/wire/diagnosis.ts` defines the four steps of the exchange. A ping uses the same
 * exchange, but needs only the first two steps.
 *
 * What must always hold:
 * - A node accepts each step only once, in order, with its author's signature, and from its neighbour on the
 *   route. So a member cannot make a hub send anything that the leader did not ask for.
 * - No event contains the command's unencrypted output, because the inspector shows events.
 */

import { sendFrom } from '../../machines/index.ts';
import type { DiagnosisAsked, DiagnosisHeard } from '../../machines/peer/peer-events.ts';
import {
  type DiagnosisMessage,
  type DiagnosisOutcome,
  type DiagnosisResult,
  type DiagnosisSubject,
  diagnoseTimeoutMsMax,
  diagnosisSteps,
  exchangeKey,
  isSignedByAuthor,
  openDiagnosis,
  pathOfStep,
  sealDiagnosis,
  signDiagnosis,
  signOfLife,
} from '../../src/node/protocol/index.ts';
import { callbackActor, type Inbox } from '../inbox.ts';
import type { Needs } from '../node-resources.ts';
import type { GroveSystem, NodeParts } from '../system-types.ts';
import type { Timer } from '../timers.ts';
import { openRouteRelay } from './route-relay.ts';

/** Runs an app's diagnostic command on this node, when the leader requests it. */
interface DiagnosisSource {
  run(subject: DiagnosisSubject, done: (result: DiagnosisResult) => void): void;
  cancel(): void;
}

const noApps: DiagnosisSource = { run: (_, done) => done({ ok: false, reason: 'no-app' }), cancel: () => {} };

interface Exchange {
  /** The last message of the exchange that this node sent or accepted. */
  readonly last: DiagnosisMessage;
  readonly timer: Timer;
}

const exchangesMax = 64;
const roundTripMs = 10_000;
/**
 * How long a node waits for the result of a diagnosis. The operator's client gives up after 90 s, so this
 * time plus `roundTripMs` must stay below that.
 */
const answerMs = diagnoseTimeoutMsMax + 18_000;

// g[impl diagnose.exchange]
export function diagnosesActor(
  { diagnoses, links, ports }: Needs<'diagnoses' | 'links', 'signer' | 'random' | 'clock'>,
  runnerOf: (inbox: Inbox) => DiagnosisSource = () => noApps,
) {
  const { signer, random, clock } = ports;
  return callbackActor<DiagnosisHeard | DiagnosisAsked, Record<never, never>>(({ receive, self, inbox }) => {
    const relay = openRouteRelay({ links, ports }, self, pathOfStep);
    const runner = runnerOf(inbox);
    const exchanges = new Map<string, Exchange>();

    function settle(id: string, outcome: DiagnosisOutcome): void {
      diagnoses.get(id)?.(outcome);
      diagnoses.delete(id);
    }

    function ask(subject: DiagnosisSubject): void {
      if (subject.route.length === 1) runner.run(subject, (result) => settle(subject.id, result));
      else if (exchanges.size >= exchangesMax) settle(subject.id, { ok: false, reason: 'busy' });
      else send(signDiagnosis(subject, 'open', '', signer));
    }

    function isExpected({ linkId, message }: DiagnosisHeard): boolean {
      if (!relay.isOnRoute(linkId, message)) return false;
      const last = exchanges.get(exchangeKey(message))?.last;
      const isNext =
        last === undefined
          ? message.step === 'open' && exchanges.size < exchangesMax
          : message.step === diagnosisSteps[diagnosisSteps.indexOf(last.step) + 1];
      return (
        isNext && (message.step !== 'run' || message.body === last?.body) && isSignedByAuthor(message, signer)
      );
    }

    /** Handles a message whose destination is this node. */
    function take(message: DiagnosisMessage): void {
      const reply = (step: DiagnosisMessage['step'], body: string) =>
        send(signDiagnosis(message, step, body, signer));
      note(message);
      // A ping is a diagnosis that only asks whether the member is alive. The member's first reply
      // (`challenge`) proves that, so the ping ends here. Its result `no-app` looks like a failure, but the
      // caller treats it as success. The remaining messages of the diagnosis are still exchanged, so that the
      // nodes on the route can forget about it.
      if (message.step === 'challenge' && message.app === signOfLife)
        settle(message.id, { ok: false, reason: 'no-app' });
      if (message.step === 'open') reply('challenge', random.uuid());
      else if (message.step === 'challenge') reply('run', message.body);
      else if (message.step === 'run')
        runner.run(message, (result) =>
          reply('answer', sealDiagnosis(result, message, signer.sealing ?? random.bytes(32))),
        );
      else settle(message.id, openDiagnosis(message, signer) ?? { ok: false, reason: 'lost' });
    }

    /**
     * Sends a message to the next hop. If there is no link to it, the message is lost, and the leader's timer
     * ends the exchange.
     */
    function send(message: DiagnosisMessage): void {
      note(message);
      relay.send(message);
    }

    function note(last: DiagnosisMessage): void {
      const key = exchangeKey(last);
      exchanges.get(key)?.timer.clear();
      exchanges.delete(key);
      if (last.step === 'answer') return;
      const timer = inbox.timer(clock, 'exchange.due');
      exchanges.set(key, { last, timer });
      timer.set(last.step === 'open' ? roundTripMs : answerMs, () => {
        exchanges.delete(key);
        settle(last.id, { ok: false, reason: last.step === 'open' ? 'silent' : 'lost' });
      });
    }

    receive((event) => {
      if (event.type === 'diagnosis.asked') return ask(event);
      if (!isExpected(event)) return;
      if (relay.endsHere(event.message)) take(event.message);
      else send(event.message);
    });
    return () => {
      runner.cancel();
      for (const id of diagnoses.keys()) settle(id, { ok: false, reason: 'busy' });
    };
  });
}

/** The calls with which the leader starts a diagnosis or a ping. */
export function diagnosisCalls({ supervisor, resources: { ports, diagnoses } }: NodeParts) {
  const diagnose: GroveSystem['diagnose'] = (app, route) =>
    new Promise((resolve) => {
      const id = ports.random.uuid();
      const actor = supervisor.system.get('diagnoses');
      if (actor?.getSnapshot().status !== 'active') return resolve({ ok: false, reason: 'busy' });
      diagnoses.set(id, resolve);
      sendFrom<DiagnosisAsked>(supervisor, actor, { type: 'diagnosis.asked', id, app, route });
    });
  const ping: GroveSystem['ping'] = (route) =>
    diagnose(signOfLife, route).then((outcome) => !outcome.ok && outcome.reason === 'no-app');
  return { diagnose, ping };
}
