/** The guard for members whose program would not run an app, in a grove that has programs of several releases. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { guardsOf } from '../../src/protocol/index.ts';
import { makeSigningKey } from '../apps/signing-key.ts';
import { startNode } from '../operator/fixture.ts';

// i[verify guards.listed]
it('names the members without signed apps and those that refuse the definition, because one --accept lifts both', async () => {
  const node = await startNode();
  onTestFinished(node.stop);
  await node.own.found();
  const named = async (label: string) => ({ label, fingerprint: (await node.addMember(label)).fingerprint });
  const [oldest, older] = [await named('oldest'), await named('older')];
  const lacking = {
    levels: [],
    capacity: [],
    site: [],
    declare: [],
    deploy: [],
    migrate: [],
    'app-kind': [oldest],
    records: [oldest, older],
  };
  vi.spyOn(node.control, 'olderMembers').mockImplementation(async (feature = 'levels') => lacking[feature]);

  const value = makeSigningKey(node.directory).sign(
    'app: shop\nuser: root\nparams: [{name: port, default_value: 80}]\n',
  );
  const client = await node.connect();
  const answer = await client.request('/grove/params/set', { name: 'app-shop', kind: 'app', value });
  expect(answer.ok ? [] : guardsOf(answer.reason).map(({ message }) => message)).toEqual([
    expect.stringContaining('the program on oldest knows no signed apps'),
    expect.stringContaining('the program on older is older'),
  ]);
});
