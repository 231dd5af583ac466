/** The chart of an app, which may hear any event in any phase. */
import type { AppEvent } from '../../../src/deploy/apps/machine/phase-machine.ts';
import { phaseMachine } from '../../../src/deploy/apps/machine/phase-machine.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model } from '../model.ts';
import { type AppMemory, arrows, judgePhase } from './app-oracle.ts';

const app = 'web';

const events: readonly AppEvent[] = [
  ...arrows.map(([, event]) => event),
  { type: 'app.request', requestId: 'r', app, what: 'retry' },
  { type: 'app.work', params: [] },
  { type: 'step.proposed', events: [] },
  { type: 'operation.began' },
  { type: 'worker.rested', timedPhase: null, failed: false },
  { type: 'worker.rested', timedPhase: { phase: 'probation', probationMs: 60_000 }, failed: false },
  { type: 'worker.rested', timedPhase: { phase: 'undone', holdMs: null }, failed: false },
  { type: 'probes.passed' },
  { type: 'health.changed', health: 'healthy', recentFailures: 1 },
  { type: 'health.failed' },
  { type: 'retry.check-failed' },
  { type: 'files.differ', reason: 'drift' },
  { type: 'templates.seen', templates: '' },
  { type: 'link.back' },
];
const healthFails: AppEvent = { type: 'xstate.error.actor.health', error: 'a mistake' };

export const appModel: Model<typeof phaseMachine, AppMemory> = {
  machine: phaseMachine,
  starts: [
    {
      name: 'at the start of the node',
      input: {
        app,
        phase: 'stopped',
        installed: true,
        attempts: 0,
        work: true,
        installAgain: false,
        failed: false,
        leftovers: [],
      },
    },
  ],
  alphabet: ({ memory }) =>
    [...events, ...(memory.hasHealth ? [healthFails] : [])].map((event) => ({
      label: JSON.stringify(event),
      event,
    })),
  view: ({ value }) => value,
  matters: ({ value }) => value,
  oracle: {
    begin: () => ({ phase: 'stopped', pace: 'paused', hasHealth: true }),
    judge: judgePhase,
    view: ({ phase }) => phase,
  },
  statesMax: 300,
  unreachable: {},
  mutants: [
    {
      mistake: 'a probation whose probes never pass has no end',
      machine: redefined(phaseMachine, (root) => {
        root.on['probation.expired'] = { actions: 'endProbes' };
      }),
      complaint: /tells the worker/,
    },
    {
      mistake: 'a confirmed value is undone when its service dies later',
      machine: redefined(phaseMachine, (root) => {
        state(root, 'settled').on['health.failed'] = { actions: 'judgeBad' };
      }),
      complaint: /tells the worker/,
    },
    {
      mistake: 'a repair that fails is undone',
      machine: phaseMachine.provide({ guards: { isRepair: () => false } }),
      complaint: /should know/,
    },
  ],
};
