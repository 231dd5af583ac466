/** A scenario in which apps have a maintenance window. */
import type { PlanAction } from '../plan/index.ts';
import { storeDamages } from '../world/damaged-store.ts';
import { worldBeganAt } from '../world/node-clock.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import type { Scenario } from './scenario.ts';
import { at, boundApp, minute, second } from './steps.ts';

const minutes = 30;
const [app, window] = ['web', 'quiet-hours'];
const faults = ['clock', 'restart', 'healing', 'power-cut', 'restore', 'missed-restart'] as const;

export const maintenanceWindows: Scenario = {
  name: 'apps-windows',
  about:
    'Values, trials and restarts meet maintenance windows, while the hours change, clocks are set, the power fails, and members are restored or heal.',
  nodes: 4,
  write: (random, nodes) => {
    const someTime = () => random.between(minute, minutes * minute);
    const plan = at(
      0,
      { do: 'publish', name: 'greeting', value: 'first' },
      { do: 'publish', name: window, value: someHours(random) },
    );
    for (let node = 1; node < nodes; node += 1) {
      plan.push(...boundApp(node, { confirms: true, window }));
      plan.push(...at(random.between(minute, 5 * minute), { do: 'backup', node }));
      // Each node meets every fault, one in four minutes.
      const shift = random.below(faults.length);
      for (const [index, kind] of faults.entries()) {
        const from = (6 + 4 * ((index + shift) % faults.length)) * minute;
        plan.push(...faultOf(kind, random, node, random.between(from, from + 2 * minute)));
      }
    }
    for (let round = 1; round <= 8; round += 1) {
      const value = `${random.pick(['good', 'good', 'wrong', 'refused'])}-${round}`;
      plan.push(...at(someTime(), { do: 'publish', name: 'greeting', value }));
    }
    for (const from of [minute, 15 * minute]) {
      const set = [{ name: 'greeting', value: `${random.pick(['good', 'good', 'wrong'])}-tried-${from}` }];
      const trial = { nodes: [1 + random.below(nodes - 1)], bakeSeconds: 30, promotes: true };
      const time = random.between(from, from + 7 * minute);
      plan.push(
        ...at(time, { do: 'settings', set, try: trial }),
        ...at(time + 6 * minute, { do: 'trial', step: 'abort' }),
      );
    }
    plan.push(
      ...at(someTime(), { do: 'publish', name: window, value: random.chance(0.5) ? 'at night' : 'never' }),
      ...at(someTime(), { do: 'publish', name: window, value: someHours(random) }),
      ...at((minutes + 1) * minute, { do: 'publish', name: 'greeting', value: 'last' }),
      ...at((minutes + 2) * minute, { do: 'publish', name: window, value: 'always' }),
    );
    return plan;
  },
};

/** Three of every ten minutes. */
function someHours(random: SeededRandom): string {
  const timeAt = (after: number) => new Date(worldBeganAt + after * minute).toISOString().slice(11, 16);
  const starts = [0, 10, 20].map((from) => from + random.below(7));
  return starts.map((start) => `${timeAt(start)}-${timeAt(start + 3)}`).join();
}

/** Lasts for a minute at most. */
function faultOf(
  kind: (typeof faults)[number],
  random: SeededRandom,
  node: number,
  time: number,
): PlanAction[] {
  const startAfter = (msMax: number) => at(time + random.between(2 * second, msMax), { do: 'start', node });
  const cut = at(time, { do: 'power-cut', nodes: [node] });
  const restart = at(time + second, { do: 'restart-app', node, app });
  switch (kind) {
    case 'clock':
      return at(time, { do: 'clock', node, skewMs: random.between(0, 10 * minute) });
    case 'power-cut':
      return [...cut, ...startAfter(minute)];
    case 'restart':
      return restart;
    case 'missed-restart':
      return [...cut, ...restart, ...startAfter(minute)];
    case 'restore':
      return [
        ...cut,
        ...at(time, { do: 'restore', node, runsApps: true, keepsRecord: node % 2 === 0 }),
        ...startAfter(3 * second),
      ];
    case 'healing': {
      const how = random.pick(storeDamages) ?? 'gone';
      return [...at(time, { do: 'damage-store', node, how }), ...startAfter(3 * second)];
    }
  }
}
