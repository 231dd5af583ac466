/** Supervisors with one planted mistake each, and the oracle's complaint about it. */

import { enqueueActions, fromCallback } from 'xstate';
import { childActions } from '../../../actors/children.ts';
import { linksMachine, supervisorMachine } from '../../../machines/index.ts';
import { noteGreeted, welcomePeer } from '../../../machines/links/link-steps.ts';
import { on } from '../../../machines/links/links-machine.ts';
import { chain } from '../../../machines/step.ts';
import { withLinks } from '../../machines/supervisor/with-links.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model } from '../model.ts';
import type { SupervisorMachine, SupervisorMemory } from './supervisor-memory.ts';

/** Replaces real child actors, which the model does not run. */
const silent = fromCallback(() => undefined);
const machines = ['applier', 'tree', 'dialLoop', 'join', 'publisher', 'peer'];
const others = ['reports', 'replaced', 'enrolments', 'endpoint', 'storeWriter', 'departGrove'];
const actors = Object.fromEntries([...machines, ...others].map((name) => [name, silent])) as never;
/** The daemon's actor has no row, and its oracle counts its starts. */
const spawnChild = enqueueActions(({ enqueue }, params: { readonly name: string }) =>
  enqueue({ type: params.name === 'extra' ? 'spawnExtra' : 'spawnRow', params }),
) as never;
const supervisor = supervisorMachine.provide({
  actors,
  actions: { ...childActions, spawnChild, ...{ spawnRow: childActions.spawnChild } },
});
const links = linksMachine.provide({ actors });
/** The supervisor and the links actor, with children that do nothing. */
export const machine = withLinks(supervisor, links);

export const mutants: Model<SupervisorMachine, SupervisorMemory>['mutants'] = [
  {
    mistake: 'the tree does not hear of copies',
    machine: machine.provide({ actions: { passVerdict: () => undefined } }),
    complaint: /the tree hears "", should hear "payload.copied 1"|a link hears once/,
  },
  {
    mistake: 'the tree does not hear which links are surplus',
    machine: machine.provide({ actions: { offerSurplus: () => undefined } }),
    complaint: /the tree hears "", should hear "link.surplus"/,
  },
  {
    mistake: 'the tree does not hear which payloads are refused',
    machine: machine.provide({ actions: { reportRejected: () => undefined } }),
    complaint: /the tree hears "", should hear "payload.refused"/,
  },
  {
    mistake: 'the surplus one of two links to a peer stays',
    machine: withLinks(
      supervisor,
      links.provide({ actions: { welcomePeer: on('peer.greeted', chain(noteGreeted, welcomePeer)) } }),
    ),
    complaint: /the surplus ones go/,
  },
  {
    mistake: 'a refused change is not answered',
    machine: machine.provide({ actions: { refuseUnfitting: () => undefined } }),
    complaint: /is refused/,
  },
  {
    mistake: 'the trust gate stays open when the node is revoked',
    machine: machine.provide({ actions: { trustLeader: () => undefined } }),
    complaint: /should trust/,
  },
  {
    mistake: 'the publisher goes on when the leader leaves',
    machine: machine.provide({ actions: { stopPublisher: () => undefined } }),
    complaint: /a publisher while|wait while/,
  },
  {
    mistake: 'links stay open when the node is revoked',
    machine: machine.provide({ actions: { closeRevoked: () => undefined } }),
    complaint: /every link closes/,
  },
  {
    mistake: 'a failed actor is not replaced',
    machine: machine.provide({ actions: { replaceChild: () => undefined } }),
    complaint: /should/,
  },
  {
    mistake: 'a node that has given up plans no new beginning',
    machine: machine.provide({ actions: { planBeginning: () => undefined } }),
    complaint: /begins again after "" ms/,
  },
  {
    mistake: 'a join that failed is forgotten',
    machine: withLinks(
      redefined(supervisor, (root) => {
        state(root, 'joining').on['xstate.done.actor.join'] = { target: 'outside' };
      }),
      links,
    ),
    complaint: /wait while outside|should know|should hear/,
  },
  {
    mistake: 'a member that is told so by one other thinks itself revoked',
    machine: machine.provide({
      guards: {
        isSuspected: ({ context }) => context.revocationReporters.length > 0,
        isUnsuspected: () => false,
      },
    }),
    complaint: /should know/,
  },
];
