/** Trials from the command line, in a grove whose sites go by their numbers. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

let node: OperatorNode;

async function run(words: string) {
  const ended = await ctl(['--data-dir', node.directory, ...words.split(' ')]);
  node.grove.advance(20_000);
  return ended;
}

async function canaries(): Promise<readonly string[]> {
  const { trial } = JSON.parse((await run('--json trial')).stdout);
  return trial.members.map(({ label }: { label: string }) => label).sort();
}

const ambiguous = (name: string) => ({ exitCode: 2, stderr: expect.stringContaining(`name:${name}`) });

beforeEach(async () => {
  node = await startNode();
  await run('grove init --label office');
  for (const label of ['2', '1041', '1042']) await node.addMember(label);
  await run('set price 100');
});
afterEach(() => node.stop());

it('refuses the number of a site for every wave, and takes it with the advised mark', async () => {
  const { seq } = node.own;
  expect(await run('set price 200 --try-on 1041')).toMatchObject(ambiguous('1041'));
  expect(await run('set price 200 --try-on 1 --then 1042')).toMatchObject(ambiguous('1042'));
  expect(node.own.seq).toBe(seq);
  await run('set price 200 --try-on name:1042');
  expect(await run('trial widen 1041')).toMatchObject(ambiguous('1041'));
  expect(await canaries()).toEqual(['1042']);
  await run('trial widen name:2');
  expect(await canaries()).toEqual(['1042', '2']);
  await run('trial widen count:1');
  expect(await canaries()).toEqual(['1041', '1042', '2']);
});

it("takes a marked name for the label, although another member's fingerprint begins with it", async () => {
  const label = (await node.addMember('other')).fingerprint.slice(0, 4);
  await node.addMember(label);
  expect(await run(`set price 200 --try-on name:${label}`)).toMatchObject({ exitCode: 0 });
  expect(await canaries()).toEqual([label]);
});

it("takes the manual's `--try-on 2` for two members, although a site is called 2", async () => {
  await run('set price 200 --try-on 2');
  expect(await canaries()).toEqual(['1041', '1042']);
});
