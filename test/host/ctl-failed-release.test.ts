/**
 * The warning that a failed release will run again. The members are real nodes, whose time passes when the
 * test says so.
 */
import { expect, it, onTestFinished } from 'vitest';
import { NodeClock } from '../actors/test-grove.ts';
import { ctl } from '../cli/ctl.ts';
import { trustingVerifier } from '../daemon/going-back/release-grove.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { startNode } from '../node/operator/fixture.ts';

it('warns of each change that makes a member run its failed release again, and of no other', async () => {
  const node = await startNode();
  onTestFinished(() => node.stop());
  const key = makeSigningKey(node.directory, 'signer');
  async function warns(words: string, stdin = '', settleMs = 60_000): Promise<boolean> {
    const { exitCode, stderr } = await ctl(['--data-dir', node.directory, ...words.split(' ')], {
      stdin,
      terminal: true,
    });
    expect(exitCode, stderr).toBe(0);
    node.grove.advance(settleMs);
    return /will run again on site\. .*`seedling-ctl apps rollback shop --on sites`/.test(stderr);
  }
  const deploy = (title: string) => {
    const following = {
      params: [{ name: 'port' }, { name: 'door', kind: 'password' }],
      follow: { port: 'port', door: 'door' },
    };
    const shop = { app: 'shop', user: 'root', on_change: ['/bin/start', title], confirm: true, ...following };
    return warns('set app-shop - --kind app --on sites', key.sign(`${JSON.stringify(shop)}\n`));
  };
  await warns('init --label office');
  const site = node.grove.node(2, { verifier: trustingVerifier(new NodeClock(node.grove.manual)) });
  await node.own.change({ kind: 'invite', member: { fp: site.fingerprint, label: 'site' } });
  await site.join(node.own);
  site.hooks.manner = ({ command }) => ({ exitCode: command[1] === 'broken' ? 3 : 0 });
  for (const words of [
    'group add sites site',
    'group add north office',
    'set port 1',
    'set door made-up-1 --kind password --for-all',
  ])
    await warns(words);
  expect([await deploy('good'), await warns('set port 2'), await deploy('broken')]).toEqual([
    false,
    false,
    false,
  ]);

  for (const words of ['set motd hello', 'set port 3 --on north'])
    expect(await warns(words), words).toBe(false);
  for (const words of [
    'set port 4 --dry-run',
    'set door made-up-2',
    'set port 5 --on site',
    'unset port --on site',
    'apply -',
    'undo',
    'group add north site',
  ])
    expect(await warns(words, 'port: 6'), words).toBe(true);

  // The member is still running the release again when the next value comes.
  site.hooks.manner = () => ({ ms: 20_000 });
  expect([
    await warns('set door made-up-3', '', 10_000),
    await warns('set door made-up-4', '', 120_000),
  ]).toEqual([true, true]);
  // That value was the fix.
  expect(await warns('set door made-up-5')).toBe(false);
});
