/** A node with a token, and every answer that the token's file, the leader and the join may give. */
import { tokenJoinMachine } from '../../../machines/index.ts';
import type { TokenJoinEvent } from '../../../machines/token-join/token-join-machine.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model } from '../model.ts';
import { beginTokenJoin, judgeTokenJoin, type TokenMemory } from './token-join-oracle.ts';

const failure = (isRefusal: boolean, chance: number) => ({
  label: `${isRefusal ? 'is refused' : 'reaches nobody'} ${chance}`,
  event: { type: 'try.failed', detail: 'no', isRefusal, chance } as const,
});
const plain = (event: TokenJoinEvent) => ({ label: event.type, event });
const failures = [
  failure(true, 0),
  failure(true, 0.75),
  failure(false, 0.5),
  plain({ type: 'token.needless' }),
];

const answers = {
  read: [
    plain({ type: 'token.read' }),
    plain({ type: 'token.needless' }),
    plain({ type: 'token.unfit', detail: 'cut' }),
  ],
  ask: [plain({ type: 'token.admitted' }), ...failures],
  join: [plain({ type: 'token.joined' }), ...failures],
  pause: [],
  'no token': [],
  over: [],
};

export const tokenJoinModel: Model<typeof tokenJoinMachine, TokenMemory> = {
  machine: tokenJoinMachine,
  starts: [
    { name: 'a few tries', input: undefined },
    { name: 'refused for hours', input: undefined, only: /^(token.read|is refused 0$|after pause)/ },
  ],
  alphabet: ({ start, memory, reach }) => {
    const failuresMax = start.name === 'a few tries' ? 8 : 63;
    return reach === 'graph' && memory.failures >= failuresMax ? [] : answers[memory.step];
  },
  view: (snapshot) => ({ hasProblem: snapshot.context.problem !== null, isOver: snapshot.hasTag('over') }),
  matters: () => null,
  oracle: {
    begin: (_start, first) => beginTokenJoin(first),
    judge: judgeTokenJoin,
    view: ({ step, failures: count }) => ({
      hasProblem: count > 0 || step === 'no token',
      isOver: step === 'over',
    }),
  },
  statesMax: 3_000,
  endings: /^token.(needless|unfit|joined)/,
  unreachable: {},
  mutants: [
    {
      mistake: 'a refused node stops asking',
      machine: redefined(tokenJoinMachine, (root) => {
        state(root, 'trying.waiting').after = {};
      }),
      complaint: /pauses for ""/,
    },
    {
      mistake: 'a later try keeps the first token',
      machine: redefined(tokenJoinMachine, (root) => {
        state(root, 'trying.waiting').after = { pause: 'asking' };
      }),
      complaint: /asked after each reading/,
    },
    {
      mistake: 'a node that never joins stays silent',
      machine: redefined(tokenJoinMachine, (root) => {
        state(root, 'trying').after = {};
      }),
      complaint: /a minute without joining/,
    },
  ],
};
