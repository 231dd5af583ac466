/** A scenario in which members with apps are restored without their recovery files. */
import type { Scenario } from './scenario.ts';
import { at, boundApp, followers, second } from './steps.ts';

const window = 'quiet-hours';

export const restoredApps: Scenario = {
  name: 'apps-restored',
  about:
    'Members are restored from an old backup while the newest value is good, wrong or refused. Every other app has a window.',
  nodes: 4,
  write: (random, nodes) => {
    const publish = (time: number, name: string, value: string) => at(time, { do: 'publish', name, value });
    const plan = [...publish(0, 'greeting', 'first'), ...publish(0, window, 'always')];
    const members = followers(nodes);
    for (const node of members)
      plan.push(
        ...boundApp(node, { confirms: true, ...(node % 2 === 0 && { window }) }),
        ...at(20 * second, { do: 'backup', node }),
      );
    let time = 30 * second;
    for (const value of ['good', 'wrong', 'refused']) {
      plan.push(...publish(time, 'greeting', value), ...publish(time + 10 * second, window, 'never'));
      for (const node of members) {
        time += 20 * second;
        plan.push(
          ...at(time, { do: 'power-cut', nodes: [node] }, { do: 'restore', node, runsApps: true }),
          ...at(time + random.between(second, 3 * second), { do: 'start', node }),
        );
      }
      time += random.between(5 * second, 40 * second);
      plan.push(...publish(time, window, 'always'));
    }
    return [...plan, ...publish(time, 'greeting', 'last')];
  },
};
