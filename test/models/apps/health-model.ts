/**
 * The health actor, whose app may change the pace at any moment, and whose checker may give any answer that
 * is due.
 */
import { healthMachine } from '../../../src/deploy/apps/machine/health-machine.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model } from '../model.ts';
import { type HealthEvent, type HealthMemory, judgeHealth } from './health-oracle.ts';

const plan = { waitMs: 1_000, lapseMs: 9_000, isInDoubt: true };

const anytime: readonly HealthEvent[] = [
  ...(['paused', 'routine', 'probation'] as const).map((pace) => ({ type: 'health.pace', pace }) as const),
  { type: 'trial.moved' },
  { type: 'retry.asked' },
  { type: 'probation.expired' },
  { type: 'health.changed', health: 'healthy', recentFailures: 0 },
  { type: 'check.planned', plan, isOutdated: false },
  { type: 'check.planned', plan: { waitMs: null, lapseMs: null, isInDoubt: false }, isOutdated: true },
  { type: 'check.blocked' },
];

const answers: { readonly [Running in HealthMemory['running']]: readonly HealthEvent[] } = {
  nothing: [],
  check: [
    { type: 'check.began', limitMs: 3_000 },
    { type: 'check.began', limitMs: null },
    { type: 'check.skipped' },
    ...[true, false].flatMap((yes): HealthEvent[] => [
      { type: 'check.passed', isHealthy: yes },
      { type: 'check.failed', isConclusive: yes },
    ]),
  ],
  probe: [{ type: 'probe.ended', pauseMs: 1_000 }, { type: 'probes.passed' }, { type: 'check.skipped' }],
};

export const healthModel: Model<typeof healthMachine, HealthMemory> = {
  machine: healthMachine,
  starts: [{ name: 'with its app', input: { app: 'web' } }],
  alphabet: ({ memory }) =>
    [...anytime, ...answers[memory.running]].map((event) => ({ label: JSON.stringify(event), event })),
  view: ({ value, context }) => ['suspended' in value ? 'paused' : Object.keys(value)[0], context.isRetried],
  matters: ({ value, context }) => [value, context.isInDoubt],
  oracle: {
    begin: () => ({ pace: 'paused', running: 'nothing', isRetried: false }),
    judge: judgeHealth,
    view: ({ pace, isRetried }) => [pace, isRetried],
  },
  statesMax: 200,
  unreachable: {},
  mutants: [
    {
      mistake: 'a check goes on while the service restarts',
      machine: redefined(healthMachine, (root) => {
        state(root, 'routine.checking').exit = [];
      }),
      complaint: /runs a check|one at a time/,
    },
  ],
};
