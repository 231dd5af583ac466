/** Scenarios in which the apps of a machine have an order. */
import { paramOfApp } from '../../node/protocol/index.ts';
import { orderedSignedApps, signedValue } from '../world/simulated-signers.ts';
import type { Scenario } from './scenario.ts';
import { at, everybody, second } from './steps.ts';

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
        plan.push(...at(time, { do: 'create-app', node, app, params: ['greeting'], confirms: true, after }));
        // On every other node, the order has to hold through an app that gets no value.
        if (index === 1 && node % 2 === 0) continue;
        plan.push(...at(time + second, { do: 'map', node, app, param: 'greeting', to: 'greeting' }));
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
    return plan;
  },
};

export const orderedReleases: Scenario = {
  name: 'apps-order-releases',
  about:
    'Three signed apps in a row get good and bad releases, each in a version of its own, while members are off.',
  nodes: 3,
  write: (random, nodes) => {
    const plan = at(0, ...everybody(nodes).map((node) => ({ do: 'signers' as const, node, keys: ['old'] })));
    for (let round = 0; round <= rounds; round += 1) {
      const time = second + round * roundMs;
      const isCalm = round === 0 || round === rounds;
      const node = 1 + random.below(nodes - 1);
      if (!isCalm)
        plan.push(...at(time, { do: 'stop', node }), ...at(time + 5 * second, { do: 'start', node }));
      for (const [index, app] of orderedSignedApps.entries()) {
        if (!isCalm && index === 1 && random.chance(0.6)) continue;
        const quality = isCalm ? 'good' : random.pick(['good', 'good', 'wrong', 'unpackaged']);
        const set = [{ name: paramOfApp(app), value: signedValue(`old ${quality} ${round} ${app}`) }];
        plan.push(...at(time + second + index * 100, { do: 'settings', set }));
      }
    }
    return plan;
  },
};
