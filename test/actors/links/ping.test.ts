/** A leader that pings a site through a hub. */
import { expect, it, onTestFinished } from 'vitest';
import { parseMessage } from '../../../src/node/protocol/index.ts';
import { TestGrove, type TestNode, until } from '../test-grove.ts';

// g[verify terms.sign-of-life]
it.each([
  ['that deploy', false],
  ['without deploying', true],
])('nodes %s answer a ping with the steps of a diagnosis, until they are cut off', async (_title, isBare) => {
  const grove = new TestGrove({ isBare });
  onTestFinished(() => grove.close());
  const [leader, hub, site] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
  grove.network.cut(leader.transport, site.transport);
  grove.advance(60_000);
  const passed: string[] = [];
  hub.transport.onSend = (line) => {
    const read = parseMessage(line);
    if (read.ok && read.value.type === 'diagnosis') passed.push(`${read.value.step} ${read.value.app}`);
  };
  const ping = () =>
    until(grove, leader.system.ping([leader.fingerprint, hub.fingerprint, site.fingerprint]));

  expect(await ping()).toBe(true);
  grove.advance(1_000);
  const steps = ['open', 'challenge', 'run', 'answer'];
  expect(passed).toEqual(steps.map((step) => `${step} grove-sign-of-life-of-the-node`));

  grove.network.cut(hub.transport, site.transport);
  expect(await ping()).toBe(false);
});
