/**
 * The recipes web-service and web-site under load, through good and bad releases. The visitors judge, and all
 * apps share one machine.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { copyModules } from './deploying.mjs';
import { home, say, tryEach } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';
import { underLoad } from './web-load.mjs';
import { express, migration, php, plain, python } from './web-programs.mjs';
import { appAt, setUp } from './web-scene.mjs';

/** @typedef {import('./web-scene.mjs').Scene} Scene */

const password = 'k8$HOME `id` "Zq" \'Vw\' \\n%i';
const crash = "require('expres');";

/** @type {import('./web-scene.mjs').Part} */
export async function tryReleases(site, image, repository) {
  const scene = await setUp(site, image, repository);
  const { member } = scene;
  member.write('shop.sql', `CREATE USER shop PASSWORD $$${password}$$; CREATE DATABASE shop OWNER shop;`);
  await member.run('apt-get -qq install postgresql; runuser -u postgres psql <shop.sql');
  await tryEach(site, {
    'both recipes deploy as they are, and a taken port is refused': () => tryAsWritten(scene),
    'gunicorn fails no request in a good and a bad release, and its ports can change': () =>
      tryGunicorn(scene),
    'PHP fails no request in a good and a bad release': () => tryPhp(scene),
    'Express fails no request in a release with a migration, and its WebSockets are drained': () =>
      tryGoodRelease(scene),
    'Express fails no request in a crash, 500s, a hang and a wrong secret': () => tryBadReleases(scene),
    'Express fails no request in a trial, a repair and a rollback': () => tryOperations(scene),
    "the guide's three facts on migrations hold": () => tryMigrationFacts(scene),
    'a service can write only its data, and no shared account reads its secret': () => tryRights(scene),
    'restart and retry bring back an instance that was stopped by hand': () => tryStopped(scene),
    'one whole release serves after a power cut before and after the switch': () => tryPowerCuts(scene),
    'a plain restart fails requests, and its app moves to the recipe': () => tryPlainRestart(scene),
    'retiring leaves only the data': () => tryRetiring(scene),
  });
  say(`the recipes failed 0 of ${scene.total.sent} requests`);
}

/** @param {Scene} scene */
async function tryAsWritten(scene) {
  const { member, type } = scene;
  const [notes, wiki] = [appAt(scene, 'notes', 8080), appAt(scene, 'wiki', 8090)];
  await type('seedling-ctl apps new notes --from web-service; seedling-ctl apps new wiki --from web-site');
  for (const app of [notes, wiki]) assert.doesNotMatch(await app.deploy(), /warning/);

  const twin = appAt(scene, 'twin', 8070);
  await type('seedling-ctl apps new twin --from web-service');
  // Nothing listens on the second port of notes, and Debian's default site has port 80.
  twin.edit('.yaml', /808([01])/g, '807$1');
  assert.match(await twin.deploy({}, 4), /port 8082 is listed in .*notes/);
  twin.edit('.yaml', '8082', '8072');
  twin.edit('.yaml', '8070', '80');
  assert.match(await twin.deploy({}, 4), /duplicate default server/);
  await twin.retire();
  assert.match(await member.run(`curl -fsS ${notes.url} ${wiki.url}`), /Hello from notes.*Hello from wiki/s);
}

/** @param {Scene} scene */
async function tryGunicorn(scene) {
  const { edit, deploy, serves } = appAt(scene, 'notes', 8080);
  edit('.yaml', 'nodejs', 'gunicorn');
  edit('@.service', /For Python: (.*)\nExecStart=.*/, '\nExecStart=$1');
  await deploy(python('1'));
  await serves(['1', '2'], async () => {
    await deploy(python('2'));
    await deploy(python('bad', 'import missing'), 4);
    edit('@.service', '=/usr/bin/', '=venv/bin/');
    assert.match(await deploy({}, 4), /fatal error|bad unit file/);
  });
  edit('@.service', '=venv/bin/', '=/usr/bin/');
  edit('.yaml', /808([12])/g, '908$1');
  await deploy(python('3'));
  assert.equal(
    await scene.member.run("curl -fsS 127.0.0.1:8080; ss -Hltn 'sport = 8081 or sport = 8082'"),
    'code 3, file 3',
  );
}

/** @param {Scene} scene */
async function tryPhp(scene) {
  const { member, type } = scene;
  const { url, deploy, serves, comesUp } = appAt(scene, 'wiki', 8090);
  await deploy(php('1'));
  await serves(['1', '2'], async () => {
    await deploy(php('2'));
    assert.match(await deploy(php('bad', 'missing();'), 4), /undefined function missing/);
    await type('seedling-ctl apps rollback wiki --on sites');
  });
  await member.run(`cd /srv/wiki/data; runuser -u grove-wiki -- sh -ec "echo '<?php' >uploads/a.php"`);
  assert.equal(await member.run(`curl -fsS ${url}uploads/a.php`), '<?php');
  assert.match(await member.run(`curl -sS ${url}data/orders`), /404 Not Found/);

  await member.run("touch -d yesterday /srv/.wiki/release-*; systemctl stop 'wiki.php@*'");
  await type('seedling-ctl restart wiki --on site-1 --wait');
  await comesUp('2');
  assert.equal(await member.run('ls -d /srv/.wiki/release-* | wc -l'), '2');
}

/** @param {Scene} scene @param {string} value */
function setPassword({ leader, type }, value, exitCode = 0) {
  leader.write(`${home}/password`, value);
  return type('seedling-ctl set shop-password --kind password --file password --on sites --wait', exitCode);
}

/** @param {Scene} scene @param {string} sql */
function query({ member }, sql) {
  return member.run(`runuser -u postgres -- psql -At shop -c "${sql}"`);
}

/** @param {Scene} scene */
async function openSocket({ place, member }) {
  const WebSocket = createRequire(join(place, 'web/'))('ws');
  const socket = new WebSocket(`ws://${member.address}:8180/`);
  await once(socket, 'open');
  const release = async () => {
    socket.send('');
    return String((await once(socket, 'message', { signal: AbortSignal.timeout(30_000) }))[0]);
  };
  return { socket, release };
}

/** @param {Scene} scene */
async function tryGoodRelease(scene) {
  const { edit, deploy, serves, comesUp } = appAt(scene, 'shop', 8180);
  await copyModules(scene.leader, join(scene.place, 'web'), 'shop');
  await scene.type('seedling-ctl apps new shop --from web-service');
  edit('.yaml', /808(\d)/g, '818$1');
  edit('.yaml', /^ +(?=NODE_ENV)/m, '$&PGHOST="127.0.0.1"\n$&PGUSER="shop"\n$&');
  edit('.yaml', /# (migrate: .*)migrate\.js/, '$1node_modules/.bin/knex migrate:latest');
  await setPassword(scene, password);
  await deploy({ ...express('1'), ...migration(1, 'CREATE TABLE orders (id text)') });
  const { socket, release } = await openSocket(scene);
  await serves(['1', '2'], () =>
    Promise.all([
      deploy({ ...express('2'), ...migration(2, 'ALTER TABLE orders ADD second text') }),
      comesUp('2').then(async () => assert.equal(await release(), '1')),
    ]),
  );
  assert.equal(socket.readyState, socket.CLOSED);
  await query(scene, 'SELECT second FROM orders');
}

/** @param {Scene} scene */
async function tryBadReleases(scene) {
  const { deploy, serves } = appAt(scene, 'shop', 8180);
  const { socket, release } = await openSocket(scene);
  await serves(['2'], async () => {
    assert.match(await deploy(express('crash', crash), 4), /Cannot find module 'expres'/);
    assert.match(
      await deploy(express('errors', 'app.use((_, response) => response.sendStatus(500));'), 4),
      /gave 500/,
    );
    assert.match(await deploy(express('hang', 'app.use(() => {});'), 4), /gave no answer/);
    assert.equal(await release(), '2', 'an undo leaves the running instance alone');
    socket.close();
    await scene.type('seedling-ctl apps rollback shop --on sites');
    await setPassword(scene, 'Wr0ng-k8Zq-Vw3x', 4);
    await setPassword(scene, password);
  });
}

/** @param {Scene} scene */
async function tryOperations(scene) {
  const { member, type } = scene;
  const { deploy, serves } = appAt(scene, 'shop', 8180);
  await serves(['2', '3'], async () => {
    const trial = '--try-on site-1 --bake 5s --promote';
    await deploy(express('tried', crash), 4, trial);
    await deploy(express('3'), 0, trial);
    const snapshot = await member.run('echo edited >/srv/shop/release; realpath /srv/.shop/live');
    await member.shows(`test -e ${snapshot} || cat /srv/shop/release`, /^3\n$/, 420_000);
  });
  await serves(['3', '2'], () => type('seedling-ctl apps rollback shop --on sites'));
}

/** @param {Scene} scene */
async function tryMigrationFacts(scene) {
  const { leader, member } = scene;
  const { edit, deploy, comesUp } = appAt(scene, 'shop', 8180);
  edit('.yaml', /^migrate: .*\n/m, new PageBlocks('docs/deploying.md').take('for Knex with PostgreSQL'));
  await leader.run(`mv ${home}/shop/migrations/2.js .`);
  assert.match(await deploy(express('reverted'), 4), /files are missing: 2\.js/);
  await leader.run(`mv 2.js ${home}/shop/migrations`);

  // A long report holds its lock until the database stops.
  const report = assert.rejects(query(scene, 'SELECT count(*), pg_sleep(600) FROM orders'));
  const third = migration(3, 'ALTER TABLE orders ADD third text');
  const blocked = await deploy({ ...express('blocked'), ...third }, 4);
  await member.run("systemctl stop 'postgresql*'");
  await report;

  const startLate = async () => {
    await member.shows('seedling-ctl apps logs shop', /migrate exited with 75/);
    await member.run('systemctl start postgresql');
  };
  // On a busy machine, the undo and the back-off outlast the default wait.
  await Promise.all([deploy(express('4'), 0, '--timeout 400'), startLate()]);
  await comesUp('4');
  await query(scene, 'SELECT third FROM orders');
  assert.match(blocked, /lock timeout/);
}

/** @param {Scene} scene */
async function tryRights({ member }) {
  const places = '/srv/{.,}{shop,notes,wiki} /usr/local/sbin/*-switch /etc/default/{shop,notes}';
  const writable = '! -type s \\( ! -user root -o ! -type l -perm /022 \\)';
  assert.equal(await member.run("stat -c '%U %a' /srv/.wiki/live/.php-fpm.sock"), 'www-data 600');
  assert.equal(
    await member.run(`find ${places} ${writable} -printf '%p %u\\n' -prune`),
    '/srv/shop/data grove-shop\n/srv/notes/data grove-notes\n/srv/wiki/data grove-wiki',
  );
  assert.equal(await member.run('find /srv/.notes /srv/.wiki -type f -name orders'), '');
  for (const user of ['www-data', 'grove-notes'])
    for (const file of ['/etc/default/shop', '/srv/.shop/live/environment'])
      await member.run(`grep -q PASSWORD ${file}; runuser -u ${user} -- test ! -r ${file}`);
}

/** @param {Scene} scene */
async function tryStopped(scene) {
  const { leader, member, type } = scene;
  const { comesUp } = appAt(scene, 'notes', 8080);
  await member.run("systemctl stop 'notes@*'");
  await type('seedling-ctl restart notes --on site-1 --wait');
  await comesUp('3');
  await member.run("systemctl stop 'notes@*'");
  await leader.shows('seedling-ctl apps fleet notes', /unhealthy/, 300_000);
  await type('seedling-ctl retry notes --on site-1 --wait');
  await comesUp('3');
}

/** @param {Scene} scene */
async function tryPowerCuts(scene) {
  const { member, type } = scene;
  const { edit, deploy, comesUp } = appAt(scene, 'shop', 8180);
  const running = "systemctl list-units --no-legend --state active,activating 'shop@*' | wc -l";
  /** The release must serve before the node is back to mend anything. @param {string} release */
  const cutPower = async (release) => {
    await member.cutPower();
    member.write(
      '/etc/systemd/system/seedlingd.service.d/late.conf',
      '[Unit]\nConditionPathExists=/run/late\n',
    );
    await member.boot();
    await comesUp(release);
    await member.run('touch /run/late; systemctl start seedlingd');
  };

  edit('@.service', 'server.js', 'missing.js');
  await type(
    'seedling-ctl apps sign shop.yaml; seedling-ctl set app-shop --kind app --file shop.yaml --on sites',
  );
  await member.shows(running, /^2/);
  await cutPower('4');

  edit('@.service', 'missing.js', 'server.js');
  await Promise.all([deploy(express('5'), 0, '--all --timeout 400'), comesUp('5').then(() => cutPower('5'))]);
  await member.shows(running, /^1/);
  await comesUp('5');
  await appAt(scene, 'notes', 8080).comesUp('3');
  await appAt(scene, 'wiki', 8090).comesUp('2');
}

/** @param {Scene} scene */
async function tryPlainRestart(scene) {
  const { leader, member, type } = scene;
  const { url, edit, deploy, serves, comesUp, retire } = appAt(scene, 'till', 3000);
  const page = new PageBlocks('docs/deploying.md');
  await copyModules(leader, join(scene.place, 'express'), 'till');
  leader.write(`${home}/till.yaml`, page.take('shop.yaml').replace(/shop(?!-password)/g, 'till'));
  await deploy(plain('1'));
  for (const [kind, release] of Object.entries({
    good: () => deploy(plain('2')),
    bad: () => deploy(plain('bad', crash), 4).then(() => comesUp('2')),
  })) {
    const { sent, failures } = await underLoad(url, release);
    assert.notEqual(failures.length, 0);
    say(`a ${kind} release with a plain restart failed ${failures.length} of ${sent} requests`);
  }

  const orders = await member.run(`curl -fsS ${url}orders`);
  await retire();
  await type('rm -f till.yaml*; seedling-ctl apps new till --from web-service');
  edit('.yaml', /808(\d)/g, '300$1');
  const handOver = new PageBlocks('docs/reference/web-apps.md')
    .take('at the end of prepare')
    .replaceAll('shop', 'till');
  edit('.yaml', /^render:/m, `${handOver.replace(/^(?=.)/gm, '    ')}$&`);
  await deploy(plain('3'));
  assert.equal(await member.run(`curl -fsS ${url}orders`), orders);
  await serves(['3', '4'], () => deploy(plain('4')));
}

/** @param {Scene} scene */
async function tryRetiring(scene) {
  for (const app of [appAt(scene, 'notes', 8080), appAt(scene, 'wiki', 8090)]) await app.retire();
  assert.equal(
    await scene.member.run(`ss -Hltn 'sport = 8080 or sport = 8090'; systemctl list-units --all --no-legend 'notes*' 'wiki*'
      find /etc /srv /usr/local -name node_modules -prune -o ! -type d -print | grep -E 'notes|wiki|twin' | sort`),
    '/srv/notes/data/orders\n/srv/wiki/data/orders\n/srv/wiki/data/uploads/a.php',
  );
  await appAt(scene, 'shop', 8180).comesUp('5');
}
