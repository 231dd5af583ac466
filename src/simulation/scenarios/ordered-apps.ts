/** A scenario in which the apps of a machine have an order. */
import type { Scenario } from './scenario.ts';
import { at, second } from './steps.ts';

/** Each app comes after the one before it. */
const chain = ['database', 'records', 'reports'];
const rounds = 5;
const roundMs = 15 * second;

export const orderedApps: Scenario = {
  name: 'apps-order',
  about: 'Three apps in a row take good and bad values, while machines die in a change.',
  nodes: 4,
  write: (random, nodes) => {
    const plan = at(0, { do: 'publish', name: 'greeting', value: 'first' });
    for (let node = 1; node < nodes; node += 1) {
      for (const [index, app] of chain.entries()) {
        const after = chain.slice(0, index).slice(-1);
        const time = (5 + 3 * index) * second;
        plan.push(
          ...at(time, { do: 'create-app', node, app, params: ['greeting'], confirms: true, after }),
          ...at(time + second, { do: 'map', node, app, param: 'greeting', to: 'greeting' }),
        );
      }
      for (const round of [1, 3]) {
        const crash = { after: random.below(20), power: random.chance(0.5) };
        plan.push(...at(round * roundMs, { do: 'crash-in-change', node, app: 'database', ...crash }));
      }
    }
    for (let round = 1; round <= rounds; round += 1) {
      const value = `${random.pick(['good', 'good', 'wrong', 'refused'])}-${round}`;
      plan.push(
        ...at(random.between(round * roundMs, (round + 1) * roundMs), {
          do: 'publish',
          name: 'greeting',
          value,
        }),
      );
    }
    plan.push(...at((rounds + 2) * roundMs, { do: 'publish', name: 'greeting', value: 'last' }));
    return { plan };
  },
};
