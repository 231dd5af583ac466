/** What a failed deploy of the web recipes prints. */
import assert from 'node:assert/strict';
import { tryEach } from './machines.mjs';
import { bare, php } from './web-programs.mjs';
import { appAt, hostOf, setUp, setUpAuthority } from './web-scene.mjs';

/** @typedef {import('./web-scene.mjs').Scene} Scene */

/** @type {import('./web-scene.mjs').Part} */
export async function tryFailures(site, image, repository) {
  const scene = await setUp(site, image, repository);
  await scene.type(
    'seedling-ctl apps new shop --from web-service; seedling-ctl apps new wiki --from web-site',
  );
  await tryEach(site, {
    'each failed release of a service shows only its own cause': () =>
      tryCauses(scene, 'shop', 8080, bare('1', "console.error('Error: no record of Mere Parata');"), [
        [{ 'server.js': "require('expres');" }, /Cannot find module 'expres'/],
        [bare('bad', "process.kill(process.pid, 'SIGSEGV');"), /SEGV/],
        [bare('bad', "console.error('no table orders'); response.statusCode = 500;"), /no table orders/],
        [
          { 'server.js': 'setTimeout(() => {}, 60_000);' },
          /no answer for 8 s \(the param start-seconds in shop.yaml/,
        ],
      ]),
    'each failed release of a PHP site shows only its own cause': () =>
      tryCauses(scene, 'wiki', 8090, php('1', 'error_log("Error: no record of\\nMere Parata");'), [
        [php('bad', 'missing();'), /undefined function missing\(\) in index.php/],
        [php('bad', 'posix_kill(getmypid(), 11);'), /SIGSEGV/],
        [php('bad', 'error_log("Failed:\\nno table orders"); http_response_code(500);'), /no table orders/],
        [php('bad', 'throw new Exception("long query" . str_repeat(" x", 2000));'), /long query/],
      ]),
    'a host name moves to another app, also if that app asks first': () => tryMovedName(scene),
    'a release that a power cut left unchecked does not replace the good one': () => tryCutChecks(scene),
    'a reload that nginx ignores fails with its reason, and later reloads work': () =>
      tryIgnoredReloads(scene),
    'a certificate that contains its key is refused': async () => {
      const set = 'cat third.crt third.key | seedling-ctl set https-certificate - --on site-1 --wait';
      assert.match((await scene.type(set, 4)).output, /contains a key/);
    },
    "a service's diagnosis has nginx's errors": async () => {
      await scene.member.run("systemctl stop 'shop@*'; curl -sS 127.0.0.1:8080");
      assert.match((await scene.type('seedling-ctl diagnose shop --on site-1')).output, /connect\(\) failed/);
    },
  });
}

/**
 * @param {Scene} scene
 * @param {string} app
 * @param {number} port
 * @param {Record<string, string>} running logs a name with each request
 * @param {[files: Record<string, string>, cause: RegExp][]} releases
 */
async function tryCauses(scene, app, port, running, releases) {
  const { edit, deploy, serves } = appAt(scene, app, port);
  edit('.yaml', /(?<=start-seconds, default_value: )"\d+"/, '"8"');
  await deploy(running);
  await serves(['1'], async () => {
    for (const [files, own] of releases) {
      const output = await deploy(files, 4);
      const shown = [/no record|Parata/, ...releases.map(([, cause]) => cause)].filter((cause) =>
        cause.test(output),
      );
      assert.deepEqual(shown, [own], output);
      // A deploy at a terminal adds an excerpt of this.
      const diagnosis = (await scene.type(`seedling-ctl diagnose ${app} --on site-1`)).output;
      for (const [, cause] of releases) assert.equal(cause.test(diagnosis), cause === own, diagnosis);
    }
  });
  await deploy(running);
}

/** @param {Scene} scene */
async function tryMovedName({ member, type }) {
  await type(`seedling-ctl set shop-names ${hostOf('moved')} --on site-1 --wait
    seedling-ctl set wiki-names ${hostOf('moved')} --on site-1`);
  await member.shows('seedling-ctl apps logs wiki', /is listed in/);
  await type('seedling-ctl unset shop-names --on site-1 --wait');
  await member.shows('cd /etc/nginx/conf.d; grep -l moved *', /^grove-wiki.conf\n$/);
}

/** @param {Scene} scene */
async function tryCutChecks(scene) {
  const { member } = scene;
  const { deploy, comesUp } = appAt(scene, 'shop', 8080);
  const snapshot = 'stat -c %y /srv/.shop/checked/environment';
  const good = await member.run(snapshot);
  const cut = async () => {
    await comesUp('bad');
    await member.cutPower();
    member.write('/srv/shop/data/broken', '');
    await member.boot();
  };
  const failing = bare('bad', "if (fs.existsSync('data/broken')) response.statusCode = 500;");
  await Promise.all([deploy(failing, 4, '--all --timeout 400'), cut()]);
  await comesUp('1');
  assert.equal(await member.run(snapshot), good);
  await deploy(bare('1'));
}

/** @param {Scene} scene */
async function tryIgnoredReloads(scene) {
  const { leader, member, type } = scene;
  const { issue, publish } = await setUpAuthority(scene, ['shop']);
  const [proxy, https] = [appAt(scene, 'proxy', 443), appAt(scene, 'https', 443)];
  await issue('first');
  await type(`seedling-ctl apps new proxy --from nginx
    seedling-ctl set site-name ${hostOf('shop')}; seedling-ctl set site-upstream 127.0.0.1:8080
    seedling-ctl set site-certificate --kind multiline --file first.crt
    seedling-ctl set site-key --kind password --file first.key --on site-1`);
  await proxy.deploy();
  for (const [app, port] of Object.entries({ shop: 8080, wiki: 8090, proxy: 443 })) {
    const { edit, deploy } = appAt(scene, app, port);
    edit(port === 443 ? '.yaml' : '.nginx.conf', /listen (443|\{\{.*\}\})/, `listen 127.0.0.1:${port}`);
    assert.match(await deploy({}, 4), new RegExp(`bind\\(\\) to 127.0.0.1:${port} failed`));
  }
  await publish('first');
  await https.deploy();
  assert.match(await leader.run(`curl -sSI ${hostOf('shop')}`), /^HTTP\S+ 308/);

  member.write('/etc/nginx/conf.d/by-hand.conf', 'server { listen 22; }\n');
  await issue('second');
  assert.match(await publish('second', { exitCode: 4 }), /bind\(\) to 0.0.0.0:22 failed/);
  await member.run('rm /etc/nginx/conf.d/by-hand.conf');
  await issue('third');
  await publish('third');
}
