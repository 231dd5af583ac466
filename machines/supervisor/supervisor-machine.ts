/**
 * The supervisor: the states of a node's life in its grove. It spawns the other actors, restarts failed ones, and
 * routes events between them.
 */

import { enqueueActions, setup } from 'xstate';
import { closeCodes, leavingReason } from '../../src/protocol/index.ts';
import {
  actuatorName,
  applierName,
  enrolmentsName,
  peerName,
  probesName,
  replacedName,
  reportsName,
  treeName,
  trialName,
} from '../actor-of-node.ts';
import { applierMachine } from '../applier/applier-machine.ts';
import { actuatorMachine } from '../apps/actuator-machine.ts';
import { supervisorDelays } from '../delays.ts';
import type { BookSave } from '../dial/dial-events.ts';
import { dialMachine } from '../dial/dial-machine.ts';
import type { LinkReject, TrustSet } from '../events.ts';
import type { ReportsInput, SupervisorToTree, ToReports, TreeInput } from '../gossip-events.ts';
import { interpreter } from '../interpreter.ts';
import type { EnrolmentHeard, ProbeHeard } from '../peer/peer-events.ts';
import { peerMachine } from '../peer/peer-machine.ts';
import { publisherMachine } from '../publisher-machine.ts';
import type { ToReplaced } from '../replaced-events.ts';
import { trialMachine } from '../trial/trial-machine.ts';
import { unprovidedActor, unprovidedLogic } from '../unprovided.ts';
import { joinMachine } from './join-machine.ts';
import {
  initialContext,
  inSequence,
  nothing,
  type SupervisorContext,
  type SupervisorEffect,
  type SupervisorEmitted,
  type SupervisorEvent,
  type SupervisorInput,
} from './supervisor-context.ts';
import * as joins from './supervisor-join.ts';
import * as links from './supervisor-links.ts';
import * as payloads from './supervisor-payloads.ts';
import * as requests from './supervisor-requests.ts';
import * as services from './supervisor-services.ts';
import * as takeOvers from './supervisor-take-over.ts';
import * as trials from './supervisor-trial.ts';

export const base = setup({
  types: {
    input: {} as SupervisorInput,
    context: {} as SupervisorContext,
    events: {} as SupervisorEvent,
    emitted: {} as SupervisorEmitted,
  },
  actors: {
    endpoint: unprovidedActor<Record<never, never>, TrustSet | LinkReject>('endpoint'),
    bookkeeper: unprovidedActor<Record<never, never>, BookSave>('bookkeeper'),
    replaced: unprovidedActor<Record<never, never>, ToReplaced>('replaced'),
    enrolments: unprovidedActor<Record<never, never>, EnrolmentHeard>('enrolments'),
    probes: unprovidedActor<Record<never, never>, ProbeHeard>('probes'),
    departGrove: unprovidedActor<{ readonly keepsRows?: true }>('departGrove'),
    applier: applierMachine,
    tree: unprovidedLogic<TreeInput, SupervisorToTree>('tree'),
    reports: unprovidedLogic<ReportsInput, ToReports>('reports'),
    dialLoop: dialMachine,
    join: joinMachine,
    publisher: publisherMachine,
    trial: trialMachine,
    paramActuator: actuatorMachine,
    peer: peerMachine,
  },
  guards: {
    /** Removed from a grove whose leader can change: it may have been a thief. */
    hasCompanions: ({ context }) => context.companions.length > 0,
    isRevoked: ({ context }) => context.standing !== null && context.revoked,
    leads: ({ context }) => context.standing?.role === 'leader',
    follows: ({ context }) => context.standing?.role === 'follower',
    appliesAsLeader: ({ event }) => event.type === 'payload.applied' && event.standing.role === 'leader',
    /** The payload in force makes another node the leader than before. */
    endsTerm: ({ event }) => event.type === 'payload.applied' && event.standing.role === 'follower',
    takesOver: ({ event }) => takeOvers.isTakeOver(event),
    takesOverRemoved: ({ context, event }) =>
      takeOvers.isTakeOver(event) && takeOvers.knowsOfRemoval(context) && !takeOvers.overridesMembers(event),
    waitsBehindTakeOver: ({ context, event }) => !takeOvers.answersTakeOver(context, event),
    /** A node that was handed the grove goes on: its grant has the best rank, or was taken back and so loses. */
    hearsOfRemoval: ({ context, event }) =>
      event.type === 'peer.closed' &&
      links.saysRemoved(context, event) &&
      !takeOvers.isNext(context.standing, context.input.ownFingerprint),
    isNext: ({ context }) => takeOvers.isNext(context.standing, context.input.ownFingerprint),
    becomesNext: ({ context, event }) =>
      event.type === 'payload.applied' && takeOvers.isNext(event.standing, context.input.ownFingerprint),
    removesUs: ({ event }) =>
      event.type === 'payload.applied' && event.revokesUs && event.standing.succession !== undefined,
    revokesUs: ({ event }) => event.type === 'payload.applied' && event.revokesUs,
    isSuspected: ({ context }) => links.isSuspected(context),
    isUnsuspected: ({ context }) => !links.isSuspected(context),
    leavesUnforced: ({ context, event }) =>
      event.type === 'leave' && !event.force && context.standing?.role === 'leader',
    joinsOwnGrove: ({ context, event }) => event.type === 'join' && joins.isOwnGrove(context, event),
    // g[impl membership.withdraw-join]
    withdrawsJoin: ({ context, event }) =>
      event.type === 'request.withdraw' && event.requestId === context.join?.requestId,
    accepts: ({ context }) => context.accepting !== null,
    failsTooOften: ({ context, event }) => isBroken(event) && services.failsTooOften(context, event.actorId),
    linksFailTooOften: ({ context, event }) =>
      (event.type === 'link.accepted' || event.type === 'link.dialled') &&
      services.linksFailTooOften(context, event.fingerprint),
    hasNoLinks: ({ context }) => Object.keys(context.links).length === 0,
  },
  actions: {
    refuse: enqueueActions(({ context, event, enqueue }, { why }: { readonly why: requests.Unfitting }) => {
      if (!requests.isRequest(event)) return;
      for (const answer of requests.refuseRequest(context, event, why)) enqueue.emit(answer);
    }),
  },
  delays: supervisorDelays,
});

const { take, on } = interpreter(base).withEffects<SupervisorEffect>({
  applier: { to: 'applier' },
  tree: { to: 'tree' },
  dialLoop: { to: 'dialLoop' },
  trial: { to: 'trial' },
  join: { to: 'join' },
  paramActuator: { to: 'paramActuator' },
  endpoint: { to: 'endpoint' },
  bookkeeper: { to: 'bookkeeper' },
  publisher: (enqueue, { event }, after) => {
    if (after().publishes) enqueue.sendTo('publisher', event);
  },
  // Skip closed links: XState throws on unknown targets.
  peer: (enqueue, { linkId, event }, after) => {
    if (linkId in after().links) enqueue.sendTo(peerName(linkId), event);
  },
  'spawn-peer': (enqueue, { input }) =>
    enqueue.spawnChild('peer', { ...named(peerName(input.linkId)), input }),
  'spawn-service': (enqueue, effect, after) => {
    switch (effect.name) {
      case 'applier':
        enqueue.spawnChild('applier', { ...named(applierName), input: services.applierInput(after()) });
        break;
      case 'tree':
        enqueue.spawnChild('tree', { ...named(treeName), input: services.treeInput(after()) });
        break;
      case 'reports':
        enqueue.spawnChild('reports', { ...named(reportsName), input: services.reportsInput(after()) });
        break;
      case 'replaced':
        enqueue.spawnChild('replaced', { ...named(replacedName), input: {} });
        break;
      case 'enrolments':
        enqueue.spawnChild('enrolments', { ...named(enrolmentsName), input: {} });
        break;
      case 'probes':
        enqueue.spawnChild('probes', { ...named(probesName), input: {} });
        break;
      case 'paramActuator':
        enqueue.spawnChild('paramActuator', { ...named(actuatorName), input: {} });
        break;
      case 'dialLoop':
        enqueue.spawnChild('dialLoop', { id: effect.name, input: services.dialInput(after()) });
        break;
      case 'publisher':
        enqueue.spawnChild('publisher', { id: effect.name, input: services.publisherInput(after()) });
        break;
      case 'trial':
        enqueue.spawnChild('trial', { ...named(trialName), input: trials.trialInput(after()) });
        break;
      default:
        enqueue.spawnChild(effect.name, { id: effect.name, input: {} });
    }
  },
  stop: (enqueue, { id }) => enqueue.stopChild(id),
  'forgive-later': (enqueue, { fingerprint }) =>
    enqueue.raise(
      fingerprint === undefined ? { type: 'restart.forgiven' } : { type: 'link.forgiven', fingerprint },
      { delay: 'restartForgiven' },
    ),
  emit: (enqueue, { event }) => enqueue.emit(event),
});

export { take };

/** A payload that removes this node. In a grove with standbys a thief of the leader's key may have published it. */
const removals = [
  { guard: 'removesUs', target: '#supervisor.removed', actions: ['takeApplied', 'actuate'] },
  { guard: 'revokesUs', target: '#supervisor.revoked', actions: ['takeApplied', 'actuate'] },
] as const;

/** Events about links, which a member handles in all of its states. */
const linkEvents = {
  'link.accepted': [{ guard: 'linksFailTooOften', actions: 'turnAwayFailing' }, { actions: 'greetPeer' }],
  'link.dialled': [{ guard: 'linksFailTooOften', actions: 'turnAwayFailing' }, { actions: 'greetPeer' }],
  'link.retire': { actions: 'offerSurplus' },
  'peer.greeted': {
    actions: ['noteGreeted', 'judgeBoots', 'settleDuplicates', 'welcomePeer'],
  },
  'peer.cloned': { actions: 'noteConflict' },
  'peer.hints': { actions: 'passHints' },
  'world.changed': { actions: 'passWorldChange' },
} as const;

export const supervisorMachine = base
  .extend({
    actions: {
      startServices: take(services.startServices),
      startPublisher: take(services.startPublisher),
      startLeading: on('payload.applied', services.startLeading),
      dropPublisher: take(services.dropPublisher),
      stopPublisher: take(services.stopPublisher),
      startTrial: take(trials.startTrial),
      stopTrial: take(trials.stopTrial),
      tellTrial: take((context, event) =>
        event.type === 'payload.applied' || event.type === 'payload.published'
          ? trials.tellTrial(context, event)
          : nothing,
      ),
      passTrialRefusal: on('publish.refused', trials.passRefusal),
      reportTrial: on('trial.happened', trials.reportTrial),
      replaceChild: take((context, event) =>
        isBroken(event) ? services.replaceChild(context, event.actorId) : nothing,
      ),
      noteFailure: take((context, event) =>
        isBroken(event) ? services.noteFailure(context, event.actorId, event.error) : nothing,
      ),
      forgiveRestart: take(services.forgiveRestart),
      forgiveLink: on('link.forgiven', (context, { fingerprint }) =>
        services.forgiveLink(context, fingerprint),
      ),
      turnAwayFailing: take((context, event) =>
        event.type === 'link.accepted' || event.type === 'link.dialled'
          ? services.turnAwayFailing(context, event)
          : nothing,
      ),

      greetPeer: take((context, event) =>
        event.type === 'link.accepted' || event.type === 'link.dialled'
          ? links.greetPeer(context, event)
          : nothing,
      ),
      turnAway: take((context, event) => ('linkId' in event ? links.turnAway(context, event) : nothing)),
      noteGreeted: on('peer.greeted', links.noteGreeted),
      noteConflict: on('peer.cloned', links.noteConflict),
      judgeBoots: on('peer.greeted', links.judgeBoots),
      settleDuplicates: on('peer.greeted', links.settleDuplicates),
      welcomePeer: on('peer.greeted', links.welcomePeer),
      forgetLink: on('peer.closed', links.forgetLink),
      hearRevocation: on('peer.closed', links.hearRevocation),
      suspectRevocation: take((context) => links.suspect(context, true)),
      clearSuspicion: take((context) => links.suspect(context, false)),
      offerSurplus: on('link.retire', links.offerSurplus),
      passHints: on('peer.hints', links.passHints),
      passWorldChange: on('world.changed', links.passWorldChange),
      tellPeers: on('peers.changed', links.tellPeers),
      saveBook: on('book.save', links.saveBook),
      learnAddresses: take((context, event) =>
        event.type === 'join' || event.type === 'addresses.learn'
          ? joins.learnAddresses(context, event)
          : nothing,
      ),
      trustNobody: take(links.trustNobody),
      trustLeader: take(links.trustLeader),
      trustCompanions: take(links.trustCompanions),
      askCompanions: take(links.askCompanions),
      receiveNobody: take(links.receiveNobody),
      closeRevoked: take((context) => links.closeLinks(context, closeCodes.ok, 'this node was revoked')),
      closeLeaving: take((context) => links.closeLinks(context, closeCodes.ok, leavingReason)),
      closeStopping: take(links.closeForGood),
      restDialling: take(links.restDialling),
      dialLeader: take(links.dialLeader),
      // Clears the applier's queue. Payloads for the former member would find no receiver and block later ones.
      restApplier: take(links.restApplier),
      /** Retries a takeover that failed or that a restart interrupted. */
      retryTakeOver: base.enqueueActions(({ context, enqueue }) => {
        if (!takeOvers.isNext(context.standing, context.input.ownFingerprint)) return;
        enqueue.raise({ type: 'take-over.due' }, { delay: 'takeOverRetry' });
      }),
      // Behind what the dial loop says to the flush in our mailbox: a final state would drop it.
      awaitFlushed: base.sendTo(({ self }) => self, { type: 'book.flushed' }),
      flushBook: take(() => ({ changes: {}, effects: [{ do: 'dialLoop', event: { type: 'book.flush' } }] })),

      passVerdict: on('candidate.judged', payloads.passVerdict),
      reportReceived: on('payload.received', payloads.reportReceived),
      takeApplied: on('payload.applied', payloads.takeApplied),
      followApplied: on('payload.applied', (context, event) =>
        inSequence(
          payloads.takeApplied(context, event),
          payloads.reportRecovered(context, event),
          requests.actuate(event),
        ),
      ),
      takePublished: on('payload.published', payloads.takePublished),
      followPublished: on('payload.published', (context, event) =>
        inSequence(
          payloads.takePublished(context, event),
          payloads.settlePublished(context, event),
          requests.actuate(event),
        ),
      ),
      beginMembership: take(payloads.beginMembership),
      reportRecovered: on('payload.applied', payloads.reportRecovered),
      reportRejected: on('payload.rejected', payloads.reportRejected),
      reportFork: on('fork.detected', payloads.reportFork),
      noteDegraded: on('store.degraded', payloads.noteDegraded),
      noteRecovered: on('store.recovered', payloads.noteRecovered),
      settlePublished: on('payload.published', payloads.settlePublished),
      settleRefused: on('publish.refused', payloads.settleRefusedPublish),
      settleUnchanged: on('publish.unchanged', payloads.settleUnchanged),

      passAppRequest: on('app.request', requests.passAppRequest),
      settleApp: on('app.settled', requests.settleApp),
      reportApp: on('app.happened', requests.reportApp),
      refuseApp: on('app.request', requests.refuseApp),
      actuate: take((_context, event) =>
        event.type === 'payload.applied' || event.type === 'payload.published'
          ? requests.actuate(event)
          : nothing,
      ),

      foundGrove: on('found', requests.foundGrove),
      takeOver: on('publish', takeOvers.takeOver),
      takeHandedOver: take(takeOvers.takeHandedOver),
      passSought: on('members.sought', takeOvers.passSought),
      endSeeking: take(takeOvers.endSeeking),
      refuseAsRemoved: take(takeOvers.refuseAsRemoved),
      reportFounded: on('payload.published', requests.reportFounded),
      passPublish: on('publish', requests.passPublish),
      passWithdrawal: on('request.withdraw', requests.passWithdrawal),
      acceptJump: on('jump.accept', payloads.acceptJump),
      settleJump: on('jump.settled', payloads.settleJump),
      beginJoin: on('join', joins.beginJoin),
      greetInviter: on('join.reached', joins.greetInviter),
      admitLeader: on('link.accepted', joins.admitLeader),
      dropInviter: on('join.dropped', joins.dropInviter),
      tellJoin: take((context, event) =>
        event.type === 'peer.closed' || event.type === 'peer.answered' || event.type === 'candidate.judged'
          ? joins.tellJoin(context, event)
          : nothing,
      ),
      settleJoined: on('payload.applied', joins.settleJoined),
      failJoin: on('xstate.done.actor.join', (context, { output }) => joins.failJoin(context, output)),
      withdrawJoin: take(joins.withdrawJoin),
      abandonJoin: take(joins.abandonJoin),
      resumeGrove: on('grove.resume', services.resumeGrove),
      noteLeaving: on('leave', requests.noteLeaving),
      settleLeft: on('grove.departed', requests.settleLeft),
      settleLeaveFailed: on('depart.failed', (context, { detail }) =>
        requests.settleLeaveFailed(context, detail),
      ),
      settleLeaveBroken: take((context, event) =>
        isBroken(event) ? requests.settleLeaveFailed(context, services.errorText(event.error)) : nothing,
      ),
    },
  })
  .createMachine({
    id: 'supervisor',
    context: ({ input }) => initialContext(input),
    entry: 'startServices',
    initial: 'deciding',
    on: {
      'peer.closed': { actions: 'forgetLink' },
      'link.accepted': { actions: 'turnAway' },
      'link.dialled': { actions: 'turnAway' },
      'join.reached': { actions: 'turnAway' },
      'publish.refused': { actions: 'settleRefused' },
      'publish.unchanged': { actions: 'settleUnchanged' },
      'candidate.judged': { actions: 'passVerdict' },
      'payload.received': { actions: 'reportReceived' },
      publish: { actions: refuse('outside') },
      leave: { actions: refuse('outside') },
      'jump.accept': { actions: refuse('outside') },
      'jump.settled': { actions: 'settleJump' },
      found: { actions: refuse('member') },
      join: { actions: refuse('member') },
      'addresses.learn': { actions: refuse('outside') },
      'store.degraded': { actions: 'noteDegraded' },
      'store.recovered': { actions: 'noteRecovered' },
      'peers.changed': { actions: 'tellPeers' },
      'book.save': { actions: 'saveBook' },
      'app.request': { actions: 'passAppRequest' },
      'app.settled': { actions: 'settleApp' },
      'app.happened': { actions: 'reportApp' },
      'trial.happened': { actions: 'reportTrial' },
      'restart.forgiven': { actions: 'forgiveRestart' },
      'link.forgiven': { actions: 'forgiveLink' },
      'xstate.error.actor.*': [
        { guard: 'failsTooOften', target: '.failed', actions: 'noteFailure' },
        { actions: 'replaceChild' },
      ],
      shutdown: '.stopping',
    },
    states: {
      deciding: {
        always: [
          { guard: 'hasCompanions', target: 'removed' },
          { guard: 'isRevoked', target: 'revoked' },
          { guard: 'leads', target: 'member.leading', actions: ['startPublisher', 'beginMembership'] },
          { guard: 'follows', target: 'member.following', actions: ['beginMembership', 'retryTakeOver'] },
          { target: 'outside' },
        ],
      },
      outside: {
        on: {
          'grove.resume': { target: 'deciding', actions: 'resumeGrove' },
          found: { target: 'founding', actions: 'foundGrove' },
          join: { target: 'joining', actions: 'beginJoin' },
          'world.changed': { actions: 'passWorldChange' },
        },
      },
      founding: {
        on: {
          'payload.published': {
            target: 'member.leading',
            actions: ['takePublished', 'reportFounded', 'settlePublished', 'actuate'],
          },
          'publish.refused': { target: 'outside', actions: ['settleRefused', 'stopPublisher'] },
          // Who fails with it is replaced like everywhere.
          'xstate.error.actor.publisher': [
            { guard: 'failsTooOften', target: 'failed', actions: ['noteFailure', 'stopPublisher'] },
            { target: 'outside', actions: 'dropPublisher' },
          ],
          found: { actions: refuse('busy') },
          join: { actions: refuse('busy') },
        },
      },
      joining: {
        invoke: { src: 'join', id: 'join', input: ({ context }) => joins.joinInput(context) },
        on: {
          'join.reached': { actions: 'greetInviter' },
          'link.accepted': { actions: 'admitLeader' },
          'join.dropped': { actions: 'dropInviter' },
          'xstate.done.actor.join': { target: 'outside', actions: 'failJoin' },
          'xstate.error.actor.join': [
            { guard: 'failsTooOften', target: 'failed', actions: ['noteFailure', 'abandonJoin'] },
            { target: 'outside', actions: ['replaceChild', 'abandonJoin'] },
          ],
          'request.withdraw': { guard: 'withdrawsJoin', target: 'outside', actions: 'withdrawJoin' },
          'peer.closed': { actions: ['forgetLink', 'tellJoin'] },
          'peer.greeted': { actions: 'noteGreeted' },
          'world.changed': { actions: 'passWorldChange' },
          'peer.answered': { actions: 'tellJoin' },
          'candidate.judged': { actions: ['tellJoin', 'passVerdict'] },
          'payload.rejected': { actions: 'reportRejected' },
          // A leader that lost its disk joins its own grove, and leads again.
          'payload.applied': [
            {
              guard: 'appliesAsLeader',
              target: 'member.leading',
              actions: ['startLeading', 'takeApplied', 'settleJoined', 'reportRecovered', 'actuate'],
            },
            {
              target: 'member.following',
              actions: ['takeApplied', 'settleJoined', 'actuate', 'retryTakeOver'],
            },
          ],
          found: { actions: refuse('busy') },
          join: { actions: refuse('busy') },
        },
      },
      member: {
        initial: 'following',
        on: {
          ...linkEvents,
          'payload.rejected': { actions: 'reportRejected' },
          'payload.applied': [...removals, { actions: 'followApplied' }],
          'fork.detected': { actions: 'reportFork' },
          join: [{ guard: 'joinsOwnGrove', actions: 'learnAddresses' }, { actions: refuse('member') }],
          'addresses.learn': { actions: 'learnAddresses' },
          'jump.accept': [{ guard: 'accepts', actions: refuse('accepting') }, { actions: 'acceptJump' }],
          leave: [
            { guard: 'leavesUnforced', actions: refuse('leader') },
            { target: 'leaving', actions: 'noteLeaving' },
          ],
        },
        states: {
          leading: {
            entry: 'startTrial',
            exit: ['stopTrial', 'stopPublisher'],
            on: {
              // g[impl terms.replaced]
              'payload.applied': [
                ...removals,
                { guard: 'endsTerm', target: 'following', actions: 'followApplied' },
                { actions: ['tellTrial', 'followApplied'] },
              ],
              publish: [
                { guard: 'takesOverRemoved', actions: refuse('removed') },
                { actions: 'passPublish' },
              ],
              'request.withdraw': { actions: 'passWithdrawal' },
              'payload.published': { actions: ['tellTrial', 'followPublished'] },
              'publish.refused': { actions: ['settleRefused', 'passTrialRefusal'] },
              'peer.closed': { actions: ['hearRevocation', 'forgetLink'] },
            },
          },
          // The publisher stops when its term ends or when the takeover failed.
          takingOver: {
            exit: 'endSeeking',
            on: {
              // g[impl terms.hand-over-change]
              publish: [{ guard: 'isNext', actions: 'passPublish' }, { actions: refuse('takingOver') }],
              leave: { actions: refuse('takingOver') },
              'request.withdraw': { actions: 'passWithdrawal' },
              'members.sought': { actions: 'passSought' },
              'peer.closed': {
                guard: 'hearsOfRemoval',
                target: 'following',
                actions: ['hearRevocation', 'forgetLink', 'refuseAsRemoved', 'stopPublisher'],
              },
              'payload.applied': [
                {
                  guard: 'removesUs',
                  target: '#supervisor.removed',
                  actions: ['takeApplied', 'actuate', 'refuseAsRemoved', 'stopPublisher'],
                },
                {
                  guard: 'revokesUs',
                  target: '#supervisor.revoked',
                  actions: ['takeApplied', 'actuate', 'stopPublisher'],
                },
                { actions: 'followApplied' },
              ],
              'payload.published': {
                target: 'leading',
                actions: ['takePublished', 'settlePublished', 'actuate'],
              },
              'publish.refused': [
                { guard: 'waitsBehindTakeOver', actions: 'settleRefused' },
                {
                  guard: 'hasCompanions',
                  target: '#supervisor.removed',
                  actions: ['settleRefused', 'stopPublisher'],
                },
                { target: 'following', actions: ['settleRefused', 'stopPublisher', 'retryTakeOver'] },
              ],
              'publish.unchanged': [
                // While it listened, the node received a payload of a term that it had begun before a restore.
                { guard: 'leads', target: 'leading', actions: 'settleUnchanged' },
                { target: 'following', actions: ['settleUnchanged', 'stopPublisher'] },
              ],
              'xstate.error.actor.publisher': [
                {
                  guard: 'failsTooOften',
                  target: '#supervisor.failed',
                  actions: ['noteFailure', 'stopPublisher'],
                },
                { target: 'following', actions: 'dropPublisher' },
              ],
            },
          },
          following: {
            initial: 'trusted',
            on: {
              'take-over.due': { guard: 'isNext', target: 'takingOver', actions: 'takeHandedOver' },
              publish: [
                { guard: 'takesOverRemoved', actions: refuse('removed') },
                { guard: 'takesOver', target: 'takingOver', actions: 'takeOver' },
                { guard: 'isNext', target: 'takingOver', actions: ['takeHandedOver', 'passPublish'] },
                { actions: refuse('follower') },
              ],
              'payload.applied': [
                ...removals,
                // The node received a payload that only its own key could sign.
                {
                  guard: 'appliesAsLeader',
                  target: 'leading',
                  actions: ['followApplied', 'startLeading'],
                },
                {
                  guard: 'becomesNext',
                  target: 'takingOver',
                  actions: ['followApplied', 'takeHandedOver'],
                },
                { actions: 'followApplied' },
              ],
              'peer.closed': { actions: ['hearRevocation', 'forgetLink'] },
            },
            states: {
              trusted: { always: { guard: 'isSuspected', target: 'suspectedRevoked' } },
              // g[impl membership.suspected]
              suspectedRevoked: {
                entry: 'suspectRevocation',
                always: { guard: 'isUnsuspected', target: 'trusted', actions: 'clearSuspicion' },
              },
            },
          },
        },
      },
      // g[impl membership.revoked]
      revoked: {
        entry: ['closeRevoked', 'trustLeader', 'dialLeader', 'restApplier'],
        on: {
          ...linkEvents,
          // g[impl membership.return]
          'payload.applied': [
            { guard: 'revokesUs', actions: ['takeApplied', 'actuate'] },
            { target: 'deciding', actions: 'followApplied' },
          ],
          leave: { target: 'leaving', actions: 'noteLeaving' },
          publish: { actions: refuse('revoked') },
          'jump.accept': { actions: refuse('revoked') },
          'addresses.learn': { actions: refuse('revoked') },
          'world.changed': { actions: 'passWorldChange' },
        },
      },
      // g[impl terms.removed]
      removed: {
        entry: ['closeRevoked', 'trustCompanions', 'askCompanions'],
        exit: 'clearSuspicion',
        on: {
          ...linkEvents,
          leave: { target: 'leaving', actions: 'noteLeaving' },
          publish: [
            { guard: 'takesOverRemoved', actions: refuse('removed') },
            { guard: 'takesOver', target: 'member.takingOver', actions: 'takeOver' },
            { actions: refuse('revoked') },
          ],
          'addresses.learn': { actions: refuse('revoked') },
          'jump.accept': { actions: refuse('revoked') },
          'payload.rejected': { actions: 'reportRejected' },
          'payload.applied': [
            { guard: 'revokesUs', actions: 'takeApplied' },
            {
              guard: 'appliesAsLeader',
              target: 'member.leading',
              actions: ['followApplied', 'startLeading'],
            },
            { target: 'member.following', actions: 'followApplied' },
          ],
        },
      },
      // g[impl membership.leave-failed]
      // The membership is first ended in the store. If that fails, the node stays a member.
      leaving: {
        invoke: {
          src: 'departGrove',
          id: 'departGrove',
          input: ({ event }) => (event.type === 'leave' && event.keepsRows ? { keepsRows: true } : {}),
        },
        on: {
          ...linkEvents,
          'payload.applied': { actions: ['takeApplied', 'actuate'] },
          'grove.departed': {
            target: 'outside',
            actions: ['closeLeaving', 'trustNobody', 'settleLeft', 'clearSuspicion'],
          },
          'depart.failed': { target: 'deciding', actions: 'settleLeaveFailed' },
          'xstate.error.actor.departGrove': { target: 'deciding', actions: 'settleLeaveBroken' },
          leave: { actions: refuse('busy') },
          publish: { actions: refuse('busy') },
          'jump.accept': { actions: refuse('busy') },
          'addresses.learn': { actions: refuse('busy') },
        },
      },
      // g[impl membership.stop]
      stopping: {
        entry: ['flushBook', 'closeStopping', 'receiveNobody', 'restDialling', 'awaitFlushed'],
        initial: 'flushing',
        after: { shutdownTimeout: 'stopped' },
        states: {
          flushing: {
            on: {
              'book.flushed': [{ guard: 'hasNoLinks', target: '#supervisor.stopped' }, { target: 'closing' }],
            },
          },
          // A peer actor is done just after its `peer.closed`, and XState warns of events for a stopped parent.
          closing: { on: { 'xstate.done.actor.*': { guard: 'hasNoLinks', target: '#supervisor.stopped' } } },
        },
        on: {
          shutdown: {},
          // A stopping node does not replace failed actors.
          'xstate.error.actor.*': {},
          'app.request': { actions: 'refuseApp' },
          publish: { actions: refuse('stopping') },
          found: { actions: refuse('stopping') },
          join: { actions: refuse('stopping') },
          leave: { actions: refuse('stopping') },
          'jump.accept': { actions: refuse('stopping') },
          'addresses.learn': { actions: refuse('stopping') },
        },
      },
      failed: {
        entry: ['closeStopping', 'receiveNobody', 'restDialling'],
        on: {
          'xstate.error.actor.*': {},
          'app.request': { actions: 'refuseApp' },
          publish: { actions: refuse('failed') },
          found: { actions: refuse('failed') },
          join: { actions: refuse('failed') },
          leave: { actions: refuse('failed') },
          'jump.accept': { actions: refuse('failed') },
          'addresses.learn': { actions: refuse('failed') },
        },
      },
      stopped: { type: 'final' },
    },
  });

/** Others find the actor by the name its parent knows it by. */
function named<Name extends string>(name: Name): { readonly id: Name; readonly systemId: Name } {
  return { id: name, systemId: name };
}

/** The action of a state that refuses a request. */
function refuse<Why extends requests.Unfitting>(why: Why) {
  return { type: 'refuse', params: { why } } as const;
}

function isBroken(
  event: SupervisorEvent,
): event is Extract<SupervisorEvent, { type: `xstate.error.actor.${string}` }> {
  return event.type.startsWith('xstate.error.actor.');
}
