/**
 * Runs docs/deploying.md and the README's first two commands as they stand. A user on the leader's machine
 * stands for the reader's computer.
 */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { home } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';
import { save } from './tutorial.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */
/** @typedef {Awaited<ReturnType<typeof setUpReader>>} Reader */

/**
 * @param {Machine} leader
 * @param {readonly Machine[]} sites
 */
export async function setUpReader(leader, sites) {
  await leader.run(`useradd --create-home --home-dir ${home} ana`);
  await leader.type("mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/grove-apps");
  const { stdout: operator } = await leader.type('seedling-ctl fingerprint --own');
  await leader.run(`seedling-ctl keys authorise ${operator} ana --role publish
    seedling-ctl group add sites ${sites.map(({ name }) => name).join(' ')}`);
  for (const site of sites)
    await site.run(`seedling-ctl apps trust '${leader.read(`${home}/.ssh/grove-apps.pub`).trim()}'`);
  const variables = `export SEEDLING_HOST=${leader.address}:7891 SEEDLING_FINGERPRINT=${await leader.run('seedling-ctl fingerprint')}\n`;
  const type = (/** @type {string} */ script, exitCode = 0) => leader.type(variables + script, exitCode);
  return { leader, computer: leader, sites, type };
}

/**
 * @param {Reader} reader
 * @param {Machine} site
 */
export async function tryFirstApp({ type }, site) {
  await type(new PageBlocks('README.md').take('on your computer, for a first app'));
  assert.match(await site.run('curl -fsS http://127.0.0.1:8000/'), /Hello from hello/);
  // The first app answers this one's health check, which must not make it pass.
  await type('seedling-ctl apps new second');
  await type(`seedling-ctl apps deploy second.yaml --key .ssh/grove-apps --on ${site.name}`, 4);
  await type(`seedling-ctl unset app-second --on ${site.name} --wait`);
  await type('seedling-ctl apps new proxy --from nginx; seedling-ctl check proxy.yaml');
}

/**
 * @param {Machine} leader
 * @param {string} installed a directory in which npm has installed modules
 * @param {string} name of the reader's new directory
 */
export function copyModules(leader, installed, name) {
  cpSync(installed, join(leader.root, home, name), { recursive: true, verbatimSymlinks: true });
  return leader.run(`chown -R ana ${home}/${name}`);
}

/**
 * @param {Reader} reader
 * @param {string} express a directory in which npm has installed it
 */
export async function tryGuide({ computer, sites, type }, express) {
  const page = new PageBlocks('docs/deploying.md');
  const next = (exitCode = 0) => type(page.take('on your computer'), exitCode);
  const orders = 'http://127.0.0.1:3000/orders';
  const assertSecondRelease = async () => {
    for (const site of sites)
      await site.shows(`curl -fsS ${orders}`, new RegExp(`^Shop 2: for-${site.name}\n$`));
  };
  await copyModules(computer, express, 'shop');
  await type(
    'mkdir shop/data; touch shop/data/orders.txt; echo PASSWORD=test >shop/.env; echo k8Zq-Vw3x >~/password.txt',
  );
  await save(computer, 'shop/server.js', page.takeScript());
  await next();
  await save(computer, 'shop.yaml', page.take('shop.yaml'));
  await next();
  await next();
  for (const site of sites) {
    await site.run(`curl -fsS -X POST -H 'password: k8Zq-Vw3x' ${orders}/for-${site.name}`);
    assert.equal(await site.run(`curl -fsS ${orders}`), `Shop 1: for-${site.name}`);
    assert.equal(
      await site.run('test ! -e /srv/shop/.env; /srv/shop/node_modules/.bin/mime a.css'),
      'text/css',
    );
  }
  await next();
  await assertSecondRelease();
  await next(4);
  await assertSecondRelease();
  assert.match((await next()).stdout, /Cannot find module 'expres'/);
  for (const site of sites.slice(1)) assert.doesNotMatch(await site.run('journalctl -u shop'), /expres'/);
  await type(`sed -i "s/'expres'/'express'/" shop/server.js; seedling-ctl apps deploy shop.yaml`);
  await assertSecondRelease();
  // real-migrations.mjs and web-releases.mjs run these.
  for (const comment of ['for Django', 'for Knex', 'for Knex with PostgreSQL']) page.take(comment);
  // order.mjs runs this one.
  page.take('for a database on the same machine');
  page.assertAllTaken();
}
