/**
 * One link to one peer: greet, exchange messages, close. It has no IO: the wire actor converts between lines and
 * events. The tree decides which payloads and announcements the link carries.
 */
import { setup } from 'xstate';
import { closeCodes } from '../../src/protocol/index.ts';
import { actorOfNode, applierName, reportsName, toLinksActor, treeName } from '../actor-of-node.ts';
import { expectType } from '../changes.ts';
import { peerDelays } from '../delays.ts';
import { interpreter } from '../interpreter.ts';
import { unprovidedActor } from '../unprovided.ts';
import { initialPeerContext, type PeerContext, type PeerEffect, type PeerInput } from './peer-context.ts';
import type {
  PeerToSupervisor,
  PeerToTree,
  PeerToWire,
  SupervisorToPeer,
  TreeToPeer,
  WireToPeer,
} from './peer-events.ts';
import {
  closingWith,
  greet,
  hearAnnouncement,
  hearVerdict,
  introduce,
  isAdvice,
  judgeTheirHello,
  noteEnd,
  refuseCandidate,
  refuseHello,
  reportClosed,
  revoke,
  say,
  submitCandidate,
} from './peer-steps.ts';

export type { PeerContext, PeerInput } from './peer-context.ts';

type PeerEvent =
  | WireToPeer
  | SupervisorToPeer
  | TreeToPeer
  | { readonly type: 'retire.due'; readonly code: number; readonly reason: string };

const base = setup({
  types: {
    input: {} as PeerInput,
    context: {} as PeerContext,
    events: {} as PeerEvent,
  },
  actors: {
    wire: unprovidedActor<{ linkId: string }, PeerToWire>('wire'),
  },
  guards: {
    helloIsRefused: ({ context, event }) =>
      event.type === 'hello' && judgeTheirHello(context, event).kind !== 'accept',
    abortIsAdvice: ({ event }) => event.type === 'abort' && isAdvice(event.reason),
    candidateIsRefused: ({ event }) => event.type === 'candidate.judged' && event.outcome.kind === 'refused',
  },
  delays: peerDelays,
});

const { take, on } = interpreter(base).withEffects<PeerEffect>({
  say: { to: 'wire' },
  tell: { to: toLinksActor },
  tree: { to: actorOfNode(treeName) },
  reports: { to: actorOfNode(reportsName) },
  applier: { to: actorOfNode(applierName) },
  retire: (enqueue, { code, reason }) =>
    enqueue.raise({ type: 'retire.due', code, reason }, { id: 'retire', delay: 'retireGrace' }),
});

export const peerMachine = base
  .extend({
    actions: {
      greet: on('hello', greet),
      hearAnnouncement: on('hello', hearAnnouncement),
      refuseHello: on('hello', refuseHello),
      submitCandidate: on('version', submitCandidate),
      introduce: on('peer.introduce', introduce),
      hearVerdict: on('candidate.judged', hearVerdict),
      refuseCandidate: on('candidate.judged', refuseCandidate),
      askForWhole: base.sendTo(
        actorOfNode(treeName),
        ({ context: { linkId } }): PeerToTree => ({ type: 'patch.unreadable', linkId }),
      ),
      reportHints: base.sendTo(toLinksActor, ({ context: { fingerprint }, event }): PeerToSupervisor => {
        return { type: 'peer.hints', fingerprint, entries: expectType(event, 'peers').entries };
      }),
      say: on('peer.say', say),
      noteAbort: on('abort', (_context, { reason }) => ({
        changes: { aborted: reason, closing: { code: closeCodes.aborted, reason: 'the peer aborted' } },
        effects: [],
      })),
      revoke: on('peer.revoke', revoke),
      planRetirement: on('peer.retire', ({ isRetiring }, { code, reason }) => ({
        changes: { isRetiring: true },
        effects: isRetiring ? [] : [{ do: 'retire', code, reason }],
      })),
      noteRetirement: on('retire.due', (_context, { code, reason }) => closingWith(code, reason)),
      noteClosing: on('peer.close', (_context, { code, reason }) => closingWith(code, reason)),
      noteSilence: take(() => closingWith(closeCodes.protocolError, 'no hello in time')),
      noteUnexpected: take((_context, { type }) =>
        closingWith(closeCodes.protocolError, `${type} before hello`),
      ),
      noteMalformed: on('wire.malformed', (_context, { detail }) =>
        closingWith(closeCodes.protocolError, detail),
      ),
      askToClose: base.sendTo(
        'wire',
        ({ context }): PeerToWire => ({ type: 'wire.close', ...context.closing }),
      ),
      noteEnd: on('wire.closed', noteEnd),
      reportClosed: take(reportClosed),
    },
  })
  .createMachine({
    id: 'peer',
    context: ({ input }) => initialPeerContext(input),
    invoke: { src: 'wire', id: 'wire', input: ({ context }) => ({ linkId: context.linkId }) },
    initial: 'greeting',
    on: {
      'peer.say': { actions: 'say' },
      'wire.closed': { target: '.closed', actions: 'noteEnd' },
      'wire.malformed': { target: '.closing', actions: 'noteMalformed' },
      'peer.close': { target: '.closing', actions: 'noteClosing' },
      'peer.revoke': { target: '.closing', actions: 'revoke' },
      'peer.retire': { actions: 'planRetirement' },
      'retire.due': { target: '.closing', actions: 'noteRetirement' },
    },
    states: {
      greeting: {
        after: { helloTimeout: { target: 'closing', actions: 'noteSilence' } },
        on: {
          hello: [
            { guard: 'helloIsRefused', target: 'closing', actions: 'refuseHello' },
            { target: 'linked', actions: 'greet' },
          ],
          abort: { target: 'closing', actions: 'noteAbort' },
          version: { target: 'closing', actions: 'noteUnexpected' },
          'patch.unreadable': { target: 'closing', actions: 'noteUnexpected' },
          peers: { target: 'closing', actions: 'noteUnexpected' },
        },
      },
      linked: {
        on: {
          hello: [
            { guard: 'helloIsRefused', target: 'closing', actions: 'refuseHello' },
            { actions: 'hearAnnouncement' },
          ],
          version: { actions: 'submitCandidate' },
          'patch.unreadable': { actions: 'askForWhole' },
          peers: { actions: 'reportHints' },
          abort: [
            // The peer parked our payload. The link stays, and later payloads are sent as usual.
            { guard: 'abortIsAdvice' },
            { target: 'closing', actions: 'noteAbort' },
          ],
          'candidate.judged': [
            { guard: 'candidateIsRefused', target: 'closing', actions: 'refuseCandidate' },
            { actions: 'hearVerdict' },
          ],
          'peer.introduce': { actions: 'introduce' },
        },
      },
      closing: {
        entry: 'askToClose',
        after: { closeTimeout: 'closed' },
        on: {
          // The peer's abort may arrive after we started to close the link.
          abort: { actions: 'noteAbort' },
          'peer.say': {},
          'wire.malformed': {},
          'peer.close': {},
          'peer.revoke': {},
          'peer.retire': {},
          'retire.due': {},
        },
      },
      closed: { type: 'final', entry: 'reportClosed' },
    },
  });
