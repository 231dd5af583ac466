/**
 * A Django service and a Knex service with accounts of their own. Release N adds the column `cN` to their
 * table, and writes into it. Like real frameworks, they fall back to a development database unless the
 * environment names another.
 */
import assert from 'node:assert/strict';
import { PageBlocks } from './page-blocks.mjs';
import { service } from './real-programs.mjs';
import { save } from './tutorial.mjs';

/**
 * The service reads the file `release` at its start. It stores a row for each POST, and answers with its
 * release and the number of rows.
 *
 * @typedef {object} Program
 * @property {string} app
 * @property {string} packages
 * @property {number} port
 * @property {string} start
 * @property {string} migrate its line in the definition
 * @property {{ readonly [path: string]: string }} files
 * @property {(release: number, sql: string) => readonly [path: string, text: string]} migration
 */

/** The service finds its tables only if the migration got the same characters. */
const database = 'data/db $HOME `id` "a" \'b\'';

/** Each migration runs this script. It hangs once after the test has made the file `pause`. */
const pauseOnRequest = 'test ! -e data/pause || { mv data/pause data/paused; sleep 600; }';

/** @type {Program} */
export const django = {
  app: 'orders',
  packages: 'python3-django',
  port: 8003,
  start: '/usr/bin/python3 manage.py runserver --noreload 8003',
  migrate: new PageBlocks('docs/deploying.md').take('for Django').replaceAll('shop', 'orders'),
  files: {
    'manage.py': `import os
from django.conf import settings
from django.core.management import execute_from_command_line

database = {"ENGINE": "django.db.backends.sqlite3", "NAME": os.environ.get("DATABASE", "data/development")}
settings.configure(SECRET_KEY="test", ALLOWED_HOSTS=["*"], ROOT_URLCONF="shop.urls", INSTALLED_APPS=["shop"], DATABASES={"default": database})
execute_from_command_line()
`,
    'shop/__init__.py': '',
    'shop/migrations/__init__.py': '',
    'shop/urls.py': `from django.db import connection
from django.http import HttpResponse
from django.urls import path

release = open("release").read().strip()

def orders(request):
    with connection.cursor() as cursor:
        if request.method == "POST":
            cursor.execute(f"INSERT INTO orders (c{release}) VALUES (1)")
        cursor.execute(f"SELECT count(*), max(c{release}) FROM orders")
        return HttpResponse(f"release {release}, rows {cursor.fetchone()[0]}")

urlpatterns = [path("", orders)]
`,
  },
  migration: (release, sql) => [
    `shop/migrations/m${release}.py`,
    `import os
from django.db import migrations

class Migration(migrations.Migration):
    dependencies = [${release === 1 ? '' : `("shop", "m${release - 1}")`}]
    operations = [migrations.RunSQL("${sql}"), migrations.RunPython(lambda *_: os.system("${pauseOnRequest}"))]
`,
  ],
};

/** @type {Program} */
export const knex = {
  app: 'stock',
  packages: 'nodejs, node-sqlite3',
  port: 8004,
  start: '/usr/bin/node server.js',
  migrate: new PageBlocks('docs/deploying.md').take('for Knex').replaceAll('shop', 'stock'),
  files: {
    'knexfile.js':
      "module.exports = { client: 'sqlite3', connection: { filename: process.env.DATABASE ?? 'data/development' }, useNullAsDefault: true };\n",
    'server.js': `const knex = require('knex')(require('./knexfile'));
const release = require('node:fs').readFileSync('release', 'utf8').trim();

async function orders({ method }) {
  if (method === 'POST') await knex('orders').insert({ ['c' + release]: 1 });
  return 'release ' + release + ', rows ' + (await knex('orders').select('c' + release)).length;
}

require('node:http').createServer((request, response) => {
  orders(request).then((text) => response.end(text), (error) => response.writeHead(500).end(error.message));
}).listen(8004, '127.0.0.1');
`,
  },
  migration: (release, sql) => [
    `migrations/m${release}.js`,
    `exports.up = async (knex) => {
  await knex.raw('${sql}');
  require('node:child_process').execSync('${pauseOnRequest}');
};
exports.down = async () => {};
`,
  ],
};

/**
 * @param {import('./deploying.mjs').Reader} reader
 * @param {import('./machines.mjs').Machine} site
 * @param {Program} program
 */
export async function tryMigrations({ leader, type }, site, program) {
  const { app, port } = program;
  const ask = `curl -fsS http://127.0.0.1:${port}/`;
  const put = async (/** @type {string} */ path, /** @type {string} */ text) => {
    await type(`mkdir -p $(dirname ${app}/${path})`);
    await save(leader, `${app}/${path}`, text);
  };
  const deploy = async (
    /** @type {number} */ release,
    { sql = `ALTER TABLE orders ADD c${release}`, exitCode = 0 } = {},
  ) => {
    await put(...program.migration(release, sql));
    return type(
      `echo ${release} >${app}/release; rm -f ${app}/assets/*; echo chunk >${app}/assets/${release}.js
      seedling-ctl apps deploy ${app}.yaml --on ${site.name}`,
      exitCode,
    );
  };
  const undo = async () => type(`seedling-ctl undo ${(await leader.ask('rollout')).seq} --wait`);
  let rows = 0;
  const assertWrites = async (/** @type {number} */ release) => {
    await site.shows(ask, new RegExp(`^release ${release},`));
    rows += 1;
    assert.equal(await site.run(`${ask} -X POST`), `release ${release}, rows ${rows}`);
    await site.shows(`cat /srv/${app}/data/worker`, new RegExp(`^${release}\n$`));
  };

  await save(leader, `${app}.yaml`, definitionOf(program));
  for (const [path, text] of Object.entries({ ...program.files, 'data/.keep': '', 'assets/0.js': '' }))
    await put(path, text);
  await deploy(1, { sql: 'CREATE TABLE orders (c1)' });
  await assertWrites(1);
  await deploy(2);
  await assertWrites(2);
  assert.equal(await site.run(`ls /srv/${app}/assets`), '1.js\n2.js');

  // The migration succeeds, and the service answers with 500 because it lacks its column.
  await deploy(3, { sql: 'ALTER TABLE orders ADD misspelt', exitCode: 4 });
  await assertWrites(2);
  await site.run(`grep -q misspelt /srv/${app}/data/db*; test ! -e /srv/${app}/data/development`);
  await undo();

  const { output } = await deploy(4, { sql: 'ALTER TABLE missing ADD c4', exitCode: 4 });
  assert.match(output, /migrate exited with 1/);
  await assertWrites(2);
  await undo();

  await deploy(4);
  await assertWrites(4);
  await undo();
  await assertWrites(2);

  // This release also changes the owner. The power fails in the middle of its migration.
  const chown = `prepare: [sh, -c, "test ! -e /srv/${app} || chown -R daemon: /srv/${app}"]`;
  await save(
    leader,
    `${app}.yaml`,
    definitionOf(program)
      .replaceAll(`grove-${app}`, 'daemon')
      .replace(/^prepare: .*/m, chown),
  );
  await site.run(`touch /srv/${app}/data/pause`);
  const interrupt = async () => {
    await site.shows(`ls /srv/${app}/data`, /paused/);
    await site.cutPower();
    await site.boot();
  };
  await Promise.all([deploy(5), interrupt()]);
  await assertWrites(5);
  assert.equal(await site.run(`find /srv/${app} ! -user daemon`), '');
}

/**
 * Follows the guide's advice for an empty directory, old chunks and a worker. The worker notes the release
 * with which it has started.
 *
 * @param {Program} program
 */
function definitionOf({ app, packages, port, start, migrate }) {
  const account = `grove-${app}`;
  const directory = `WorkingDirectory=/srv/${app}`;
  const worker = [
    '[Unit]',
    `PartOf=${app}.service`,
    '[Service]',
    `User=${account}`,
    directory,
    'ExecStart=/bin/sh -c "cp release data/worker; exec sleep infinity"',
    '',
  ];
  return `app: ${app}
user: root
packages: [${packages}]
prepare: [systemd-sysusers, --inline, u ${account}]
params: [{name: database, default_value: ${JSON.stringify(database)}}]
${migrate}render:
  - {target: /etc/default/${app}, group: ${account}, mode: "0640", template: "DATABASE={{database | env}}\\n"}
  - {source: ${app}/, target: /srv/${app}/, owner: ${account}, exclude: [__pycache__], keep: [/data/, /assets/]}
  - {target: /etc/systemd/system/${app}-worker.service, template: ${JSON.stringify(worker.join('\n'))}}
${service(app, `http://127.0.0.1:${port}/`, [`ExecStart=${start}`, `EnvironmentFile=/etc/default/${app}`, directory, '[Unit]', `Wants=${app}-worker.service`], account)}`;
}
