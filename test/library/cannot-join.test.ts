/** What a program hears, and what `/readyz` answers, while its node has no values. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { AnyActorRef } from 'xstate';
import { systemClock } from '../../src/daemon/system-ports.ts';
import { actorsBelow, recordOf } from '../../src/inspector/feed/actors.ts';
import { codesOf, groveOf, type OperatedNode, operatedNode, restarted } from '../daemon/secret-nodes.ts';

const metrics = '127.0.0.1:0';
const chartOf = ({ system }: OperatedNode): AnyActorRef => system.supervisor.system.get('tokenJoin');
const readiness = async ({ metricsUrl }: OperatedNode) =>
  (await fetch(new URL('/readyz', metricsUrl ?? ''))).status;
const failedTries = (node: OperatedNode, count: number) =>
  expect.poll(() => chartOf(node).getSnapshot().context.failures).toBeGreaterThanOrEqual(count);
const passMinute = (node: OperatedNode) =>
  chartOf(node).send({ type: 'xstate.after.overdue.tokenJoin.trying' });

function processWarnings(): readonly string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((text) => void warnings.push(String(text)));
  onTestFinished(() => spy.mockRestore());
  return warnings;
}

function recordingLog() {
  const lines: string[] = [];
  const skip = () => {};
  const warn = (_fields: object, message: string) => void lines.push(message);
  return { lines, log: { debug: skip, info: skip, warn, error: skip } };
}

async function leaderWithToken() {
  const [leader] = (await groveOf()) as [OperatedNode];
  const { token, id } = await leader.json('token', 'create');
  return { leader, token, id };
}

it('an unreadable token goes to the log, and is a process warning only without `log` and `joinRefused`', async () => {
  const warnings = processWarnings();
  const { lines, log } = recordingLog();
  const joinRefused = vi.fn();
  await operatedNode({ join: 'grovetoken1:cut', log });
  await operatedNode({ join: 'grovetoken1:cut', joinRefused });
  expect([lines, joinRefused.mock.calls.length, warnings]).toEqual([
    [expect.stringContaining('token')],
    1,
    [],
  ]);
  const node = await operatedNode({ join: 'grovetoken1:cut', metrics });
  expect(warnings).toEqual([expect.stringMatching(/token cannot be read: ./)]);
  expect(await readiness(node)).toBe(503);
});

it('a refused node warns once, and is ready only when an operator has made it a member', async () => {
  const { leader, token, id } = await leaderWithToken();
  await leader.run('token', 'withdraw', id);
  const warnings = processWarnings();
  const node = await operatedNode({ join: token, metrics });
  expect(await readiness(node)).toBe(503);
  await failedTries(node, 2);
  expect(warnings).toEqual([expect.stringMatching(/could not join with its token yet: ./)]);
  expect([await readiness(node), codesOf(node).includes('not-enrolled')]).toEqual([503, true]);
  await node.run('grove', 'join', (await leader.json('grove', 'invite', node.fingerprint, 'late')).invite);
  passMinute(node);
  expect([await readiness(node), warnings.length, codesOf(node).includes('not-enrolled')]).toEqual([
    200,
    1,
    false,
  ]);
});

it('a leader that is late causes a process warning only after a minute', async () => {
  const { leader, token } = await leaderWithToken();
  await leader.close();
  const warnings = processWarnings();
  const node = await operatedNode({ join: token, quic: false });
  await failedTries(node, 1);
  expect(warnings).toEqual([]);
  passMinute(node);
  expect(warnings).toEqual([expect.stringContaining('has not joined for a minute')]);
});

/** Begins two lists, and returns the function that lets their first minute pass. */
async function waitingLists(node: OperatedNode): Promise<() => void> {
  const set = vi.spyOn(systemClock, 'setTimeout');
  for (const name of ['host', 'port']) node.watch([name], () => {});
  await Promise.resolve();
  const minutes = set.mock.calls.filter(([, delayMs]) => delayMs === 60_000);
  set.mockRestore();
  return () => {
    for (const [pass] of minutes) pass();
  };
}

it('lists that wait a minute for a grove give one warning, unless the join with a token gives its own', async () => {
  const { leader, token } = await leaderWithToken();
  await leader.close();
  const warnings = processWarnings();
  (await waitingLists(await operatedNode({ join: token })))();
  const pass = await waitingLists(await operatedNode());
  expect(warnings).toEqual([]);
  pass();
  expect(warnings).toEqual([expect.stringMatching(/no grove for a minute.*`join`/)]);
});

it('a node that joins shows its states without the token, and stays ready after it has left', async () => {
  const { token } = await leaderWithToken();
  const warnings = processWarnings();
  let seen = '';
  const node = await operatedNode({
    join: token,
    metrics,
    inspect: (event) => {
      if (event.type === '@xstate.snapshot' && (event.actorRef as AnyActorRef).id === 'tokenJoin')
        seen += JSON.stringify([event.event, event.snapshot]);
    },
  });
  await expect
    .poll(() => actorsBelow(node.system.supervisor).map(recordOf))
    .toContainEqual(expect.objectContaining({ machine: 'tokenJoin', value: 'joined' }));
  expect(seen).toMatch(/asking.*joining.*joined/);
  expect(seen).not.toContain(token.slice('grovetoken1:'.length, 40));
  expect(await readiness(node)).toBe(200);
  await node.run('grove', 'leave');
  expect(await readiness(node)).toBe(200);
  await node.close();
  const again = await operatedNode({ dataDir: node.dataDir, join: token, metrics });
  expect([await readiness(again), await readiness(await operatedNode({ metrics })), warnings]).toEqual([
    200,
    200,
    [],
  ]);
});

it('a node warns of its revocation, and again at its next start', async () => {
  const [leader, member] = (await groveOf('clinic')) as [OperatedNode, OperatedNode];
  const warnings = processWarnings();
  await leader.run('grove', 'revoke', 'clinic');
  await expect.poll(() => warnings).toEqual([expect.stringContaining('was revoked')]);
  await restarted(member);
  expect(warnings).toHaveLength(2);
});
