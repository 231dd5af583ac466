/** A scenario in which apps have a maintenance window. */
import type { Action } from '../plan/index.ts';
import { worldBeganAt } from '../world/node-clock.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import type { Scenario } from './scenario.ts';
import { at, second } from './steps.ts';

const minute = 60 * second;
const minutes = 30;
const [app, window] = ['web', 'quiet-hours'];

export const maintenanceWindows: Scenario = {
  name: 'apps-windows',
  about:
    'Good and bad values wait for maintenance windows, while the hours change, clocks are set and the power fails.',
  nodes: 4,
  nodesMin: 2,
  write: (random, nodes) => {
    const someTime = () => random.between(minute, minutes * minute);
    const plan = at(
      0,
      { do: 'publish', name: 'greeting', value: 'first' },
      { do: 'publish', name: window, value: someHours(random) },
    );
    for (let node = 1; node < nodes; node += 1) {
      plan.push(
        ...at(5 * second, { do: 'create-app', node, app, params: ['greeting'], confirms: true, window }),
        ...at(6 * second, { do: 'map', node, app, param: 'greeting', to: 'greeting' }),
      );
      for (let count = 0; count < 3; count += 1) plan.push(...someFault(random, node, someTime()));
    }
    for (let round = 1; round <= 8; round += 1) {
      const value = `${random.pick(['good', 'good', 'wrong', 'refused'])}-${round}`;
      plan.push(...at(someTime(), { do: 'publish', name: 'greeting', value }));
    }
    plan.push(
      ...at(someTime(), { do: 'publish', name: window, value: 'at night' }),
      ...at(someTime(), { do: 'publish', name: window, value: someHours(random) }),
      ...at((minutes + 1) * minute, { do: 'publish', name: 'greeting', value: 'last' }),
      ...at((minutes + 2) * minute, { do: 'publish', name: window, value: 'always' }),
    );
    return { plan };
  },
};

/** Three of every ten minutes. */
function someHours(random: SeededRandom): string {
  const timeAt = (after: number) => new Date(worldBeganAt + after * minute).toISOString().slice(11, 16);
  const starts = [0, 10, 20].map((from) => from + random.below(7));
  return starts.map((start) => `${timeAt(start)}-${timeAt(start + 3)}`).join();
}

function someFault(random: SeededRandom, node: number, time: number): Action[] {
  if (random.chance(0.4)) return at(time, { do: 'clock', node, skewMs: random.between(0, 10 * minute) });
  return [
    ...at(time, { do: 'power-cut', nodes: [node] }),
    ...at(time + random.between(second, minute), { do: 'start', node }),
  ];
}
