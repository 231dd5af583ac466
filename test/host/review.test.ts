/**
 * The review of a change in the situations that `guards-every-way.test.ts` does not make: changes at once, an
 * abort to come, a mistake in force.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createEphemeralIdentity } from '../../src/node/transport/index.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';
import { operatedNode, payloadOf } from '../daemon/secret-nodes.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';

/**
 * A leader, and the member `van`, which never joins. `deploy` publishes an app whose one param follows
 * `town`.
 */
async function setScene() {
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  const leader = await operatedNode();
  await leader.run('init', '--label', 'office');
  const invite = (label: string, ...more: string[]) =>
    leader.attempt('invite', createEphemeralIdentity().fingerprint, label, ...more);
  await invite('van');
  await leader.run('set', 'town', 'Nelson');
  const key = makeSigningKey(path, 'signer');
  async function deploy(param: object, ...more: string[]) {
    const file = join(path, 'till.json');
    const render = [{ target: join(path, 'till.conf'), template: '{{town}}' }];
    const params = [{ name: 'town', ...param }];
    writeFileSync(
      file,
      JSON.stringify({ app: 'till', user: 'root', confirm: false, params, follow: { town: 'town' }, render }),
    );
    const env = { PATH: process.env.PATH ?? '' };
    expect(await ctl(['apps', 'sign', file, '--key', key.file], { env })).toMatchObject({ exitCode: 0 });
    await leader.run('set', 'app-till', '--kind', 'app', '--file', file, ...more);
  }
  return { leader, invite, deploy };
}

// g[verify leader.reviews-again]
it('refuses the second of two unsets at once that together take a required value away', async () => {
  const { leader, deploy } = await setScene();
  await leader.run('set', 'town', 'Picton', '--on', 'van');
  await deploy({ required: true }, '--on', 'van');
  const answers = await Promise.all(
    [{}, { on: 'van' }].map((place) => leader.request('/grove/params/unset', { name: 'town', ...place })),
  );
  expect(answers.filter(({ ok }) => !ok)).toMatchObject([
    { reason: { details: { guards: [{ code: 'required-value' }] } } },
  ]);
});

it('publishes many changes at once in their order, and reports no refusal', async () => {
  const { leader } = await setScene();
  const { seq } = payloadOf(leader);
  const values = Array.from({ length: 60 }, (_, index) => `town ${index}`);
  const answers = await Promise.all(
    values.map((value) => leader.request('/grove/params/set', { name: 'town', value })),
  );
  expect(answers.filter(({ ok }) => !ok)).toEqual([]);
  expect(answers).toMatchObject(values.map((_, index) => ({ ok: true, value: { seq: seq + index + 1 } })));
  const events = await leader.run('events');
  expect(events).toContain('grove.payload-');
  expect(events).not.toContain('grove.publish-rejected');
});

it('judges a value for a member of a trial against the release to which an abort returns', async () => {
  const { leader, deploy } = await setScene();
  await deploy({ pattern: '[A-Za-z]+' }, '--on', 'van');
  await deploy({}, '--on', 'van', '--try-on', 'van', '--accept', 'untried');
  const { stderr } = await leader.attempt('set', 'town', '7010', '--on', 'van');
  expect(stderr).toMatch(/if trial \d+ is aborted: .*--accept refused-value/s);
});

it('lets a machine into a group although the whole grove has a mistake', async () => {
  const { leader, invite, deploy } = await setScene();
  await deploy({ pattern: '\\d+' }, '--accept', 'refused-value');
  expect(await invite('kiosk', '--group', 'north')).toMatchObject({ exitCode: 0 });
  await leader.run('token', 'create', '--group', 'north');
});

it('says that an invite of a member has published its groups, with the warnings', async () => {
  const { leader, deploy } = await setScene();
  await leader.run('group', 'add', 'north');
  await deploy({ pattern: '\\d+' }, '--on', 'north');
  const said = await leader.run('invite', 'van', '--group', 'north', '--accept', 'refused-value');
  expect(said).toContain(`its groups are published as version ${payloadOf(leader).seq}`);
  expect(said).toMatch(/warning: .*town/);
});
