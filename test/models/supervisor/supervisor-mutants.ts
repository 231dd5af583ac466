/** Supervisors with one planted mistake each, and the oracle's complaint about it. */

import { fromCallback } from 'xstate';
import { supervisorMachine } from '../../../machines/index.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model } from '../model.ts';
import type { SupervisorMachine, SupervisorMemory } from './supervisor-memory.ts';

/** Replaces real child actors, which the model does not run. */
const silent = fromCallback(() => undefined);
const machines = ['applier', 'tree', 'dialLoop', 'join', 'publisher', 'peer', 'paramActuator'];
const others = ['reports', 'replaced', 'probes', 'enrolments', 'endpoint', 'bookkeeper', 'departGrove'];
/** The supervisor with children that do nothing. */
export const machine = supervisorMachine.provide({
  actors: Object.fromEntries([...machines, ...others].map((name) => [name, silent])) as never,
});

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
    machine: machine.provide({ actions: { settleDuplicates: () => undefined } }),
    complaint: /the surplus ones go/,
  },
  {
    mistake: 'a refused change is not answered',
    machine: machine.provide({ actions: { refuse: () => undefined } }),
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
    mistake: 'a join that failed is forgotten',
    machine: redefined(machine, (root) => {
      state(root, 'joining').on['xstate.done.actor.join'] = { target: 'outside' };
    }),
    complaint: /wait while outside|should know|should hear/,
  },
  {
    mistake: 'a member that is told so by one other thinks itself revoked',
    machine: machine.provide({
      guards: {
        isSuspected: ({ context }) => context.revocationVoices.length > 0,
        isUnsuspected: () => false,
      },
    }),
    complaint: /should know/,
  },
];
