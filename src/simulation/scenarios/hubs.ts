/** Scenarios of groves behind NAT, which hang on one or two members that others can dial. */
import type { Plan } from '../plan/index.ts';
import type { Sites } from '../world/sites.ts';
import type { Scenario } from './scenario.ts';
import { at, everybody, minute, outage, publishSteps, second } from './steps.ts';

interface Star {
  readonly name: string;
  /** A sentence without its full stop. */
  readonly about: string;
  readonly hubs: readonly number[];
  readonly isMetered?: boolean;
  /** Over by the sixth minute. */
  readonly faults?: Plan;
}

const stars: readonly Star[] = [
  { name: 'one-hub', about: 'All nodes but one member are behind NAT, the leader too', hubs: [1] },
  { name: 'leader-is-hub', about: 'All nodes but the leader are behind NAT', hubs: [0] },
  { name: 'two-hubs', about: 'The leader and all members but two are behind NAT', hubs: [1, 2] },
  {
    name: 'hub-dies',
    about: 'Of two hubs, the one that everybody joined through dies',
    hubs: [1, 2],
    faults: at(2 * minute, { do: 'crash', node: 1 }),
  },
  {
    name: 'hub-restarts',
    about: 'The only hub is killed and starts again three minutes later',
    hubs: [1],
    faults: outage(1, minute, 4 * minute),
  },
  {
    name: 'metered-members',
    about: 'Members on metered lines keep one link, and the first of two hubs dies',
    hubs: [1, 2],
    isMetered: true,
    faults: at(2 * minute, { do: 'crash', node: 1 }),
  },
];

function scenarioOf({ name, about, hubs, isMetered, faults = [] }: Star): Scenario {
  return {
    name,
    about: `${about}.`,
    nodes: 14,
    nodesMin: 5,
    write: (_random, nodes) => {
      const members = everybody(nodes).filter((node) => node > 0 && !hubs.includes(node));
      const metered = isMetered ? members : [];
      const sites: Sites = { hubs, metered };
      // No fault lasts now, so the leader has everybody's report of this publish within five seconds.
      const last = at(6 * minute, { do: 'publish', value: 'the last one', heardWithinMs: 5 * second });
      return { sites, plan: [...publishSteps(0, 2, 10 * second), ...faults, ...last] };
    },
  };
}

export const behindNat: readonly Scenario[] = stars.map(scenarioOf);
