/** A replaced machine that still runs. The members are real nodes, whose time passes when a test says so. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { problemsOf, rollout, type TestNode } from '../actors/test-grove.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

let node: OperatorNode;
let hub: TestNode;
let old: TestNode;
let directory: string;

async function run(words: string): Promise<string> {
  const { stdout, stderr, exitCode } = await ctl(['--data-dir', node.directory, ...words.split(' ')]);
  expect(words === 'status' || exitCode === 0, stderr).toBe(true);
  node.grove.advance(10_000);
  return stdout + stderr;
}

const messagesOf = (member: TestNode) =>
  problemsOf(member).flatMap(({ code, message }) => (code === 'replaced-runs' ? message : []));

/** The old machine comes back, and can dial only the hub. */
function comeBack(): TestNode {
  const back = node.grove.node(7, {
    directory,
    wrapTransport: (transport) =>
      new Proxy(transport, {
        get: (target, name: keyof typeof transport) => {
          if (name !== 'dial') return target[name].bind(target);
          const dial: typeof transport.dial = (wanted, ...rest) =>
            target.dial(
              wanted.fingerprint === hub.fingerprint ? wanted : { ...wanted, address: '192.0.2.1:1' },
              ...rest,
            );
          return dial;
        },
      }),
  });
  node.grove.advance(minuteMs);
  return back;
}

beforeEach(async () => {
  node = await startNode();
  await run('init --label office');
  hub = await node.addMember('hub');
  directory = node.grove.directory();
  old = node.grove.node(7, { directory });
  await run(`invite ${old.fingerprint} clinic-7`);
  await old.join(hub);
  node.grove.advance(2 * minuteMs);
  await old.crash();
});
afterEach(() => node.stop());

// g[verify report.returned]
it('the leader names a replaced machine that a hub has refused, until a day after its last attempt', async () => {
  await run(`invite ${node.grove.node(8).fingerprint} clinic-7 --replace`);
  node.grove.advance(2 * minuteMs);
  expect([messagesOf(node.own), messagesOf(hub)]).toEqual([[], []]);
  const back = comeBack();
  const hour = new Date(hub.clock.now() - minuteMs).toISOString().slice(0, 13);
  expect(messagesOf(node.own)).toEqual([
    expect.stringMatching(`was clinic-7 .*${old.fingerprint.slice(0, 12)}.* hub refused its key at ${hour}`),
  ]);
  expect(messagesOf(hub)).toEqual([expect.stringContaining('this node refused')]);
  expect(await run('status')).toContain('clinic-7 before it was replaced');
  expect(rollout(node.own).members.find(({ label }) => label === 'hub')?.state).toBe('up-to-date');

  await back.stop();
  // A hub that is off cannot withdraw its report.
  await hub.stop();
  node.grove.advance(23 * hourMs);
  expect(messagesOf(node.own)).toHaveLength(1);
  node.grove.advance(hourMs);
  expect(messagesOf(node.own)).toEqual([]);
});

it('a revoked machine is no problem until another has its label, and ceases to be one when it is invited again', async () => {
  await run('revoke clinic-7');
  const back = comeBack();
  expect(messagesOf(node.own)).toEqual([]);
  await back.stop();
  await run(`invite ${node.grove.node(8).fingerprint} clinic-7`);
  comeBack();
  expect(messagesOf(node.own)).toHaveLength(1);
  await run(`invite ${old.fingerprint} clinic-7-old`);
  expect(messagesOf(node.own)).toEqual([]);
});

it('the leader names a machine that was replaced while it ran', async () => {
  const running = node.grove.node(7, { directory });
  node.grove.advance(2 * minuteMs);
  await run(`invite ${node.grove.node(8).fingerprint} clinic-7 --replace`);
  node.grove.advance(10 * minuteMs);
  expect(messagesOf(node.own)).toHaveLength(1);
  await running.stop();
});

it('the problem follows a site that was renamed after the replacement', async () => {
  await run(`invite ${node.grove.node(8).fingerprint} clinic-7 --replace`);
  await run('rename clinic-7 harbour');
  await run(`invite ${node.grove.node(9).fingerprint} clinic-7`);
  comeBack();
  expect(messagesOf(node.own)).toEqual([expect.stringContaining('was harbour before')]);
});
