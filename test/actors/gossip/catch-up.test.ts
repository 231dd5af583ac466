/** What a member that was off is sent when it is back; everything real but network and clock. */
import { expect, it, onTestFinished } from 'vitest';
import { historyVersionsMax } from '../../../src/node/protocol/limits.ts';
import { TestGrove, type TestNode } from '../test-grove.ts';

/**
 * Returns the bytes of each payload line that the member gets after it missed so many changes. Both nodes
 * restart meanwhile.
 */
async function linesAfterMissing(changes: number): Promise<readonly number[]> {
  const grove = new TestGrove({ isBare: true });
  onTestFinished(() => grove.close());
  const directories = [grove.directory(), grove.directory()] as const;
  const options = (number: number) => ({ directory: directories[number === 1 ? 0 : 1] });
  const [leader, member] = (await grove.formed(2, options)) as [TestNode, TestNode];
  await leader.set('large', 'x'.repeat(20_000));
  grove.advance(1_000);
  await member.stop();
  for (let count = 0; count < changes; count += 1) await leader.set(`short-${count % 5}`, `${count}`);
  await leader.stop();
  const hub = grove.node(1, options(1));
  const lines: number[] = [];
  hub.transport.onSend = (line) => {
    if (JSON.parse(Buffer.from(line).toString('utf8')).type === 'version') lines.push(line.length);
  };
  const back = grove.node(2, options(2));
  grove.advance(10_000);
  expect(back.hash).toBe(hub.hash);
  return lines;
}

// g[verify gossip.patch]
it('a member that missed twenty changes is sent one short patch', async () => {
  const lines = await linesAfterMissing(20);
  expect(lines).toHaveLength(1);
  expect(lines[0]).toBeLessThan(1_000);
});

// g[verify gossip.patch]
it('a member whose version has left the history is sent the whole payload', async () => {
  const lines = await linesAfterMissing(historyVersionsMax + 50);
  expect(lines).toHaveLength(1);
  expect(lines[0]).toBeGreaterThan(20_000);
});
