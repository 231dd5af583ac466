/**
 * Scenarios in which the only hub of a grove behind NAT is lost for a while. One site is off for some or all
 * of that time.
 */
import type { Plan } from '../plan/index.ts';
import type { Scenario } from './scenario.ts';
import { at, second } from './steps.ts';

const hub = 1;
const site = 2;
const lostAt = 5 * second;

/** `spare` is a public machine that is in no grove. */
type Faults = (spare: number, backAt: number) => Plan;

function scenarioOf(name: string, about: string, faults: Faults): Scenario {
  return {
    name,
    about,
    nodes: 5,
    nodesMin: 5,
    write: (random, nodes) => {
      const spare = nodes - 1;
      // Links to a hub that died last for another half minute.
      const backAt = lostAt + random.between(35 * second, 120 * second);
      const plan = [
        ...at(random.between(0, 2 * lostAt), { do: 'crash', node: site }),
        ...faults(spare, backAt),
        ...at(random.between(2 * lostAt, 2 * backAt), { do: 'start', node: site }),
        ...at(backAt + 10 * second, { do: 'publish', value: 'the hub is back' }),
      ];
      const metered = random.below(2) === 0 ? [] : [site];
      return { sites: { hubs: [hub, spare], metered }, members: spare, plan };
    },
  };
}

export const lostHubs: readonly Scenario[] = [
  scenarioOf(
    'hub-rebuilt',
    'The only hub is installed anew, and runs empty until its backup is restored.',
    (spare, backAt) => [
      ...at(0, { do: 'backup', node: hub }),
      ...at(lostAt, { do: 'swap-addresses', node: hub, with: spare }, { do: 'start', node: spare }),
      ...at(
        backAt,
        { do: 'swap-addresses', node: hub, with: spare },
        { do: 'restore', node: hub },
        { do: 'start', node: hub },
      ),
    ],
  ),
  scenarioOf('hub-revoked', 'The only hub is revoked by mistake, and invited again.', (_spare, backAt) => [
    ...at(lostAt, { do: 'revoke', node: hub }),
    ...at(backAt, { do: 'invite', node: hub }),
  ]),
  scenarioOf(
    'hub-replaced',
    'A new machine with a new key takes the address of the only hub.',
    (spare, backAt) => [
      ...at(lostAt, { do: 'swap-addresses', node: hub, with: spare }, { do: 'start', node: spare }),
      ...at(backAt, { do: 'invite', node: spare }, { do: 'revoke', node: hub }),
      ...at(backAt + second, { do: 'join-dialled', node: spare }),
    ],
  ),
];
