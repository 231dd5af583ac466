/** A publish in a small grove, in several builds. They take turns, so that a busy machine slows all alike. */
import { join } from 'node:path';
import { formGrove, startDaemon } from '../../lib/daemon.mjs';
import { processorNs } from '../../lib/process-cost.mjs';
import { sleep } from '../../lib/time.mjs';

const gapMs = 30;

/**
 * For each build, the mean processor time of each node, in milliseconds. The leader comes first. `standing`:
 * the params of the grove.
 */
export async function measureSmallGrove(
  root,
  builds,
  publishes,
  { paramsCount = 1, size = 2, standing = 1 } = {},
) {
  const names = Array.from({ length: paramsCount }, (_, index) => `param-${index}`);
  const groves = builds.map(() => []);
  const usedMs = () => groves.map((nodes) => nodes.map(({ pid }) => processorNs(pid) / 1e6));
  const publish = async (count) => {
    for (let round = 0; round < count; round += 1)
      for (const [leader] of groves) {
        const set = names.map((name) => ({ name, kind: 'text', value: `${round}` }));
        if (paramsCount === 1) await leader.ask('/grove/params/set', { ...set[0], accept: ['holding'] });
        else await leader.ask('/grove/params/apply', { set, accept: ['holding'] });
        await sleep(gapMs);
      }
  };
  try {
    for (const [index, nodes] of groves.entries()) {
      for (let node = 0; node < size; node += 1)
        nodes.push(await startDaemon(join(root, `small-${paramsCount}-${index}-${node}`), [], builds[index]));
      await formGrove(nodes);
      for (let param = 1; param < standing; param += 1)
        await nodes[0].ask('/grove/params/set', {
          name: `param-${param}`,
          value: 'standing',
          accept: ['holding'],
        });
    }
    await publish(publishes / 5);
    const before = usedMs();
    await publish(publishes);
    return usedMs().map((nodes, grove) => nodes.map((ms, node) => (ms - before[grove][node]) / publishes));
  } finally {
    await Promise.all(groves.flat().map((node) => node.stop()));
  }
}
