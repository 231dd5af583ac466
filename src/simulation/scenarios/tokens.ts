/** A scenario in which machines come with enrolment tokens, before and after the tokens have ended. */
import type { PlanAction } from '../plan/index.ts';
import type { Scenario } from './scenario.ts';
import { at, minute, second } from './steps.ts';

const weekMs = 7 * 24 * 60 * minute;

export const tokensEnd: Scenario = {
  name: 'tokens-end',
  about:
    'A machine enrols; then its token is withdrawn, expires under a stepped clock, or its leader is restored or hands over and leads again.',
  nodes: 6,
  nodesMin: 5,
  write: (random, nodes) => {
    const [early, late] = [nodes - 2, nodes - 1];
    const endings: readonly (readonly PlanAction[])[] = [
      at(20 * second, { do: 'withdraw-token', token: 'short' }, { do: 'withdraw-token', token: 'long' }),
      at(20 * second, { do: 'clock', node: 0, skewMs: random.pick([-weekMs, weekMs]) }),
      [
        ...at(15 * second, { do: 'backup', node: 0 }, { do: 'withdraw-token', token: 'long' }),
        ...at(20 * second, { do: 'crash', node: 0 }, { do: 'restore', node: 0 }, { do: 'start', node: 0 }),
      ],
      [...at(20 * second, { do: 'hand-over', node: 1 }), ...at(minute, { do: 'hand-over', node: 0 })],
    ];
    return {
      members: nodes - 2,
      mustBeIn: [early],
      plan: [
        ...at(0, { do: 'token', token: 'short', uses: 5, seconds: 60 }),
        ...at(0, { do: 'token', token: 'long', uses: 5, seconds: 600 }),
        ...at(second, { do: 'enrol', node: early, token: 'short' }),
        ...(random.pick(endings) ?? []),
        ...at(2 * minute, { do: 'enrol', node: late, token: 'short' }),
        ...at(2 * minute + 5 * second, { do: 'enrol', node: late, token: 'long' }),
        ...at(3 * minute, { do: 'publish', value: 'after the tokens' }),
      ],
    };
  },
};
