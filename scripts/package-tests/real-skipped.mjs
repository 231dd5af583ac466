/**
 * A site is off during release 2 of a Knex service, takes release 3, and goes back to 2, whose Knex refuses
 * the newer database.
 */
import assert from 'node:assert/strict';
import { copyModules } from './deploying.mjs';
import { knex } from './real-migrations.mjs';
import { service } from './real-programs.mjs';
import { save } from './tutorial.mjs';

const app = 'depot';
const address = `http://127.0.0.1:${knex.port}/`;
const definition = `app: ${app}
user: root
packages: [${knex.packages}]
migrate: {command: [/usr/bin/node, node_modules/.bin/knex, "migrate:latest"], working_directory: /srv/${app}, user: www-data}
render:
  - {source: ${app}/, target: /srv/${app}/, owner: www-data, keep: [/data/]}
${service(app, address, [`ExecStart=${knex.start}`, `WorkingDirectory=/srv/${app}`])}`;

/**
 * @param {import('./deploying.mjs').Reader} reader
 * @param {import('./machines.mjs').Machine} steady runs every release
 * @param {import('./machines.mjs').Machine} site
 * @param {string} modules a directory in which npm has installed Knex
 */
export async function trySkippedRelease({ leader, type }, steady, site, modules) {
  const deploy = async (/** @type {number} */ release, sql = `ALTER TABLE orders ADD c${release}`) => {
    const [path, text] = knex.migration(release, sql);
    await save(leader, `${app}/${path}`, text);
    await type(
      `echo ${release} >${app}/release; seedling-ctl apps deploy ${app}.yaml --key .ssh/grove-apps --on depots`,
    );
  };
  const write = () => site.run(`curl -fsS -X POST ${address}`);
  await leader.run(`seedling-ctl group add depots ${steady.name} ${site.name}`);
  await copyModules(leader, modules, app);
  await type(`mkdir ${app}/data ${app}/migrations; touch ${app}/data/.keep`);
  await save(leader, `${app}.yaml`, definition);
  for (const [path, text] of Object.entries(knex.files)) await save(leader, `${app}/${path}`, text);
  await deploy(1, 'CREATE TABLE orders (c1)');
  assert.equal(await write(), 'release 1, rows 1');

  await site.run('systemctl stop seedlingd');
  await site.cutPower();
  await deploy(2);
  await deploy(3);
  await site.boot();
  await site.shows(`curl -fsS ${address}`, /^release 3,/);
  await site.shows(`seedling-ctl --json apps show ${app}`, /"state": ?"idle"/);
  assert.equal(await write(), 'release 3, rows 2');

  await type(`seedling-ctl apps rollback ${app}`);
  assert.equal(await write(), 'release 2, rows 3');
  assert.match(await site.run(`seedling-ctl --json apps show ${app}`), /migrate exited with 1/);
}
