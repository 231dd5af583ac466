/** Joins through no address, the leader, a member and both, with every way in which an address may answer. */
import { joinMachine } from '../../../machines/index.ts';
import type { CandidateOutcome } from '../../../machines/peer/peer-events.ts';
import type { JoinEvent } from '../../../machines/supervisor/join-machine.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model, Moment, Possible } from '../model.ts';
import { beginJoin, type JoinMemory, judgeJoin } from './join-oracle.ts';

type JoinMachine = typeof joinMachine;

function inputOf(...peers: readonly string[]) {
  const targets = peers.map((fingerprint) => ({ address: `at ${fingerprint}`, fingerprint }));
  return { leaderFingerprint: 'leader', targets };
}

function dials({ start, memory }: Moment<JoinMachine, JoinMemory>): Possible<JoinMachine>[] {
  const left = start.input.targets.filter(({ address }) => !(address in memory.failed));
  const done = (label: string, output: object) => {
    return { label, event: { type: 'xstate.done.actor.dial.invite', output } as JoinEvent };
  };
  const fail = (label: string, some: typeof left, kind: string, code: number | null) =>
    done(label, {
      outcome: 'failed',
      attempts: some.map(({ address }) => ({ address, kind, code, detail: '' })),
    });
  return [
    ...left.map((target) =>
      done(`reaches ${target.fingerprint}`, { outcome: 'connected', linkId: '1', ...target }),
    ),
    fail('reaches nobody', left, 'unreachable', null),
    fail('has time for one address only', left.slice(0, 1), 'timeout', null),
    fail('is not known yet', left, 'refused', 1),
  ];
}

const outcomes: readonly CandidateOutcome[] = [
  { kind: 'duplicate', seq: 1 },
  { kind: 'refused', reason: 'signature_invalid', detail: '' },
  { kind: 'unfit', why: 'not-listed', detail: '' },
];
const end = {
  type: 'peer.closed',
  linkId: '1',
  fingerprint: '',
  greeted: true,
  aborted: null,
  at: null,
} as const;
const leaderDials: Possible<JoinMachine> = {
  label: 'the leader dials',
  event: { type: 'join.dialled', linkId: '1', address: 'at leader' },
};
const linkEvents: readonly Possible<JoinMachine>[] = [
  { label: 'a payload comes', event: { type: 'peer.answered', linkId: '1' } },
  { label: 'bytes arrive', event: { type: 'link.receiving' } },
  { label: 'the link is lost', event: { ...end, by: 'transport', code: null, reason: '' } },
  { label: 'the peer refuses us', event: { ...end, by: 'peer', code: 1, reason: '' } },
  ...outcomes.map((outcome) => {
    return {
      label: `judged ${outcome.kind}`,
      event: { type: 'candidate.judged' as const, linkId: '1', outcome },
    };
  }),
];

export const joinModel: Model<JoinMachine, JoinMemory> = {
  machine: joinMachine,
  starts: [
    { name: 'no address', input: inputOf() },
    { name: 'the leader', input: inputOf('leader') },
    { name: 'a member', input: inputOf('a') },
    { name: 'both', input: inputOf('a', 'leader') },
    { name: 'the leader, which dials', input: { ...inputOf('leader'), leaderDials: true } },
  ],
  alphabet: (moment) => {
    const { phase, linked } = moment.memory;
    if (linked !== null) return linkEvents;
    const isDialled = moment.start.input.leaderDials === true && phase !== 'failed';
    return [...(phase === 'dialling' ? dials(moment) : []), ...(isDialled ? [leaderDials] : [])];
  },
  view: ({ context, status }) => ({
    failed: Object.fromEntries(context.failures.map(({ address, kind }) => [address, kind])),
    linked: context.link?.address ?? null,
    isOver: status === 'done',
  }),
  matters: () => null,
  oracle: {
    begin: ({ input }, first) => beginJoin(input, first),
    judge: (memory, step, { input }) => judgeJoin(memory, step, input),
    view: ({ failed, linked, phase }) => ({ failed, linked, isOver: phase === 'failed' }),
  },
  statesMax: 5_000,
  endings: /^after joinTimeout/,
  unreachable: {},
  mutants: [
    {
      mistake: 'a member that does not know the invitation is not asked again',
      machine: joinMachine.provide({ guards: { comesTooEarly: () => false } }),
      complaint: /should be joinTimeout,joinRetryDelay/,
    },
    {
      mistake: 'the leader is asked again',
      machine: joinMachine.provide({
        guards: { comesTooEarly: ({ context }) => context.failures.length > 0 },
      }),
      complaint: /the timers joinTimeout,joinRetryDelay run/,
    },
    {
      mistake: 'a silent link stays open',
      machine: joinMachine.provide({ actions: { dropSilent: () => undefined } }),
      complaint: /should tell "join.dropped"/,
    },
    {
      mistake: 'a link is given up while its payload is judged',
      machine: redefined(joinMachine, (root) => {
        state(root, 'trying.linked.awaitingStart').on = {};
      }),
      complaint: /one watch while a payload is awaited/,
    },
    {
      mistake: 'one failed link ends the join',
      machine: redefined(joinMachine, (root) => {
        state(root, 'trying.linked').on['peer.closed'] = {
          target: '#join.failed',
          actions: ['noteEnd', 'forgetLink'],
        };
      }),
      complaint: /should/,
    },
  ],
};
