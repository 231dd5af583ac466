/** Puts the README's app on a site with the README's command, and asks nginx there. */
import assert from 'node:assert/strict';
import { home, say } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';
import { save } from './tutorial.mjs';

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 */
export async function tryReadme(site, image) {
  const page = new PageBlocks('README.md');
  const [laptop, leader, shop] = await Promise.all([
    site.boot('computer', 3, image),
    site.boot('leader', 4, image),
    site.boot('shop', 5, image),
  ]);
  await laptop.run(`systemctl stop seedlingd; useradd --create-home --home-dir ${home} ana
    echo ${leader.address} leader.example.org >>/etc/hosts`);
  await laptop.type(`mkdir .ssh site site/menu; printf Open >site/index.html; printf Tea >site/menu/today.txt
    ssh-keygen -q -t ed25519 -N '' -f .ssh/grove-apps`);
  await save(laptop, 'kiosk.yaml', page.take('kiosk.yaml'));

  const { stdout: operator } = await laptop.type('seedling-ctl fingerprint --own');
  await leader.run(`seedling-ctl init; seedling-ctl keys authorise ${operator} ana --role publish`);
  const { invite } = await leader.ask(`invite ${await shop.run('seedling-ctl fingerprint')} shop`);
  await shop.run(`systemctl stop nginx
    seedling-ctl apps trust '${laptop.read(`${home}/.ssh/grove-apps.pub`).trim()}'; seedling-ctl join ${invite}`);
  await leader.run('seedling-ctl group add sites shop; seedling-ctl rollout --wait --all --timeout 3m');

  // Without a terminal, nobody can confirm the leader's fingerprint.
  const trustLeader = `export SEEDLING_HOST=leader.example.org:7891 SEEDLING_FINGERPRINT=${await leader.run('seedling-ctl fingerprint')}\n`;
  const deploy = page.take('on your computer');
  await laptop.type(`${trustLeader}${deploy.trim()} --try-on shop --bake 5s --promote`);
  const get = (/** @type {string} */ path) => shop.run(`curl -fsS http://127.0.0.1/${path}`);
  const served = await Promise.all(['', 'menu/today.txt', 'greeting.txt'].map(get));
  assert.deepEqual(served, ['Open', 'Tea', 'Hello']);
  await leader.run('seedling-ctl set greeting Welcome --wait');
  assert.equal(await get('greeting.txt'), 'Welcome');

  await laptop.type(`${trustLeader}rm site/index.html\n${deploy}`, 4);
  await shop.shows('curl -fsS http://127.0.0.1/', /^Open$/);

  // The parts `real` and `tutorial` run the first two of these blocks, and `npm run test:npm-package` the
  // others.
  page.take('on your computer, for a first app');
  page.take('on the leader');
  page.take('in a clone, to start two nodes');
  page.take('in the same terminal');
  page.take('in a clone');
  page.take('in your project');
  page.take('in a clone, after npm ci');
  // `embedding.test.ts` runs the two programs.
  page.takeAfter('import { startNode }');
  page.takeAfter('import assert');
  // `following.test.ts` sends these lines.
  page.takeAfter('→ ');
  page.assertAllTaken();
  say("nginx on a site serves the README's app, and a release without its first page is undone");
}
