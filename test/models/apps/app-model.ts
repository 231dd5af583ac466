/** The chart of an app, whose worker may store any phase after any other. */
import type { AppPhaseName } from '../../../machines/apps/app-events.ts';
import { phaseMachine } from '../../../machines/apps/phase-machine.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model, Possible } from '../model.ts';
import { judgePhase } from './app-oracle.ts';

type AppMachine = typeof phaseMachine;

const app = 'web';
const phases = Object.keys(phaseMachine.states) as AppPhaseName[];

const alphabet: readonly Possible<AppMachine>[] = [
  ...phases.map((phase) => ({
    label: phase,
    event: { type: 'phase.reached', phase, withinMs: 60_000 } as const,
  })),
  { label: 'a request', event: { type: 'app.request', requestId: 'r', app, what: 'retry' } },
  { label: 'a value', event: { type: 'app.work', params: [] } },
  { label: 'the probes have passed', event: { type: 'probation.passed' } },
  { label: 'the record changes', event: { type: 'health.changed', health: 'healthy', recentFailures: 1 } },
  { label: 'unhealthy', event: { type: 'health.failed' } },
  { label: 'the next try is due', event: { type: 'link.back' } },
];

export const appModel: Model<AppMachine, AppPhaseName> = {
  machine: phaseMachine,
  starts: [
    {
      name: 'at the start of the node',
      input: {
        app,
        installed: true,
        attempts: 0,
        work: true,
        installAgain: false,
        failed: false,
        leftovers: [],
      },
    },
  ],
  alphabet: () => alphabet,
  view: ({ value }) => value,
  matters: ({ value }) => value,
  oracle: { begin: () => 'settled', judge: judgePhase, view: (phase) => phase },
  statesMax: 20,
  unreachable: {},
  mutants: [
    {
      mistake: 'a probation whose probes never pass has no end',
      machine: redefined(phaseMachine, (root) => {
        state(root, 'probation').after = {};
      }),
      complaint: /time limit/,
    },
    {
      mistake: 'a confirmed value is undone when its service dies later',
      machine: redefined(phaseMachine, (root) => {
        state(root, 'settled').on = { 'health.failed': { actions: 'judgeBad' } };
      }),
      complaint: /tells the worker/,
    },
    {
      mistake: 'the chart stays behind when newer values end a phase',
      machine: phaseMachine.provide({ guards: { startsOver: () => false } }),
      complaint: /should know|at work|time limit/,
    },
  ],
};
