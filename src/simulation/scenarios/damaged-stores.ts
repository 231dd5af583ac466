/** A scenario in which members lose their databases, in whole or in part, among the faults of the signed apps' scenario. */
import { storeDamages } from '../world/damaged-store.ts';
import type { Scenario } from './scenario.ts';
import { signedApps } from './signed-apps.ts';
import { at, second } from './steps.ts';

export const damagedStores: Scenario = {
  name: 'damaged-stores',
  about:
    'Members find their databases gone, older or without a table, while signed apps change among faults and changes of leaders: for thousands of seeds.',
  nodes: 3,
  nodesMin: 3,
  write: (random, nodes) => {
    const script = signedApps.write(random, nodes);
    const damages = Array.from({ length: 1 + random.below(3) }, () => {
      const [node, time] = [1 + random.below(nodes - 1), random.between(2 * second, 12 * second)];
      const how = random.pick([...storeDamages, 'gone', 'gone', 'gone', 'fell-back', 'fell-back'] as const);
      return [
        ...at(random.between(0, time), { do: 'backup', node }),
        ...at(time, { do: 'damage-store', node, how }),
        ...at(time + random.between(100, 3 * second), { do: 'start', node }),
      ];
    });
    return { ...script, plan: [...script.plan, ...damages.flat()] };
  },
};
