/**
 * What a command says when the node is too old, does not know a method or a field, or answers in another
 * form.
 */

import { expect, it, onTestFinished } from 'vitest';
import { ChangesUnderWay } from '../../src/cli/changes-under-way.ts';
import { requestOver } from '../../src/cli/context.ts';
import { packageVersion } from '../../src/node/operator/index.ts';
import { createEndpoint, createEphemeralIdentity } from '../../src/node/transport/index.ts';
import { startNode } from '../node/operator/fixture.ts';
import { ctl, temporaryDirectory } from './ctl.ts';

/** A node that gives every request the answer of `answerTo`. */
async function pretendedNode(answerTo: (method: string) => object) {
  const endpoint = await createEndpoint({ identity: createEphemeralIdentity(), listen: ['127.0.0.1:0'] });
  const home = temporaryDirectory();
  onTestFinished(async () => {
    await endpoint.close();
    home.remove();
  });
  const asked: string[] = [];
  endpoint.register({
    alpn: 'bes.seedling/1',
    trust: () => null,
    connectionsMax: 4,
    streamsPerConnectionMax: 4,
    accept: (connection) =>
      connection.onStream((stream) => {
        const chunks: Uint8Array[] = [];
        stream.open({
          data: (chunk) => void chunks.push(chunk.slice()),
          aborted: () => {},
          end: () => {
            const { method } = JSON.parse(Buffer.concat(chunks).toString()) as { method: string };
            asked.push(method);
            stream.write(Buffer.from(JSON.stringify(answerTo(method))));
            stream.end();
          },
        });
      }),
  });
  const host = ['--host', endpoint.listening[0] ?? '', '--fingerprint', endpoint.fingerprint];
  const run = (line: string) => ctl([...host, ...line.split(' ')], { env: { XDG_STATE_HOME: home.path } });
  return { asked, run };
}

it.each([
  ['names no release', {}, 'a Grove before 0.11.0'],
  ['has 0.15.0', { release: '0.15.0' }, 'Grove 0.15.0'],
])('a node that %s is refused in a sentence, and gets no change', async (_what, release, runs) => {
  const unknown = { error: { code: 'invalid_request', message: 'no such field' } };
  const { asked, run } = await pretendedNode((method) =>
    method === '/grove/rollout' ? unknown : { result: {}, ...release },
  );
  for (const line of ['status', 'set key hunter2 --kind password', 'revoke site-1', 'events']) {
    const { exitCode, stdout, stderr } = await run(line);
    expect([exitCode, stdout]).toEqual([3, '']);
    expect(stderr).toMatch(new RegExp(`^error: the node at \\S+ runs ${runs}, which is too old .*\n$`));
  }
  expect(['/grove/rollout', '/server/ping', '/grove/params', '/grove/members']).toEqual(
    expect.arrayContaining([...new Set(asked)]),
  );
});

it.each(['0.16.0', '0.100.0', '1.0.0'])('a node of %s is operated', async (release) => {
  const { run } = await pretendedNode(() => ({ result: {}, release }));
  expect(await run('ping')).toMatchObject({ exitCode: 0, stdout: 'the node answers\n' });
});

it('a leader cannot add its advice to the standard output of `run`', async () => {
  const secret_advice = [{ message: '; drop table visits;', commands: [] }];
  const { run, asked } = await pretendedNode((method) => ({
    result: method === '/grove/groups' ? [] : { secret_advice },
    release: '0.16.0',
  }));
  expect(await run(`run --on ${'ab'.repeat(32)} --key none -- pg_dump`)).toMatchObject({ stdout: '' });
  expect(asked).toContain('/grove/run/route');
});

it.each([null, 7, {}, [{}]])('the result %j ends a command with bad_answer, in one line', async (result) => {
  const { run } = await pretendedNode(() => ({ result, release: '0.16.0' }));
  for (const line of ['status', 'members', 'history', 'apps fleet']) {
    const { exitCode, stderr } = await run(line);
    expect([line, exitCode]).toEqual([line, 3]);
    expect(stderr).toMatch(/^error: [^\n]*the node's answer[^\n]*\n$/);
  }
});

it('reports its own TypeError as a bug when the node has its release', async () => {
  const { run } = await pretendedNode(() => ({ result: [{}], release: packageVersion() }));
  expect((await run('status')).stderr).toMatch(/^error: this is a bug in seedling-ctl .*TypeError.*\bat\b/s);
});

it.each([
  ['method', '/grove/of-a-later-release', {}],
  ['field', '/server/ping', { of_a_later_release: true }],
])('an unknown %s is refused with the advice to upgrade the node', async (_what, method, params) => {
  const node = await startNode();
  onTestFinished(() => node.stop());
  const request = requestOver(() => node.connect(), new ChangesUnderWay(() => {}));
  await expect(request(method, params)).rejects.toThrow(/older Grove .* upgrade seedlingd there/);
});
