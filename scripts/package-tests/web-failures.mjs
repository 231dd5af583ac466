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
    'a last dot in a name is refused, and blanks do no harm': () => tryNames(scene),
    'with a closed plain port, a release on all addresses is refused, but no undo or repair': () =>
      tryLoopback(scene),
    'a diagnosis names only a disk that is nearly full': () => tryDisks(scene),
    'a host name moves to another app, also if that app asks first': () => tryMovedName(scene),
    'a release that a power cut left unchecked does not replace the good one': () => tryCutChecks(scene),
    'a reload that nginx ignores fails with its reason, and later reloads work': () =>
      tryIgnoredReloads(scene),
    'a certificate that contains its key is refused': async () => {
      const set =
        'cat third.crt third.key | seedling-ctl set https-certificate - --on site-1 --accept private-key --wait';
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
async function tryNames({ member, type }) {
  /** @param {string} app @param {string} names for printf */
  const set = async (app, names, exitCode = 0) =>
    (
      await type(
        `printf '${names}' | seedling-ctl set ${app}-names - --kind multiline --on site-1 --accept refused-value --wait`,
        exitCode,
      )
    ).output;
  for (const app of ['shop', 'wiki']) {
    assert.match(await set(app, `${hostOf(app)}.`, 4), /does not match the pattern/);
    await set(app, `\\n ${hostOf(app)} \\n\\n\\t${hostOf(`www.${app}`)}\\t\\n \\n`);
  }
  // The default site of this port answers each name that no server has.
  member.write('/etc/nginx/grove-https.conf', 'listen 80;\n');
  await member.run('systemctl restart nginx; rm /etc/nginx/grove-https.conf');
  for (const host of ['shop', 'www.shop', 'wiki', 'www.wiki'])
    assert.equal(await member.run(`curl -fsS -H 'Host: ${hostOf(host)}' 127.0.0.1`), 'code 1, file 1');
  assert.match(await set('wiki', `${hostOf('shop')}  `, 4), /is listed in .*shop/);
  await type('seedling-ctl unset wiki-names --on site-1 --wait');
}

/** @param {Scene} scene */
async function tryLoopback(scene) {
  const { leader, member, type } = scene;
  const { deploy, comesUp } = appAt(scene, 'shop', 8080);
  /**
   * The program listens on all addresses while `data/open` exists. It asks the leader's nginx for each
   * answer.
   */
  const program = (/** @type {string} */ release) => {
    const files = bare(release, `await fetch('http://${leader.address}/');`);
    const address = "fs.existsSync('data/open') ? undefined : '127.0.0.1'";
    return { ...files, 'server.js': files['server.js'].replace("'127.0.0.1'", address) };
  };
  const instance = 'cd /srv/.shop; readlink live; stat -c %y live/environment';
  await type('seedling-ctl set shop-loopback yes --on site-1 --wait');
  const withSocket = (/** @type {string} */ statement) => ({
    'server.js': `${program('2')['server.js']}${statement}`,
  });
  const editor = withSocket("require('node:net').createServer().listen(1880, '::');");
  assert.match(await deploy({ ...program('2'), ...editor }, 4), /can reach the program on \S+:1880/);
  await deploy(withSocket(`require('node:dgram').createSocket('udp4').send('', 8125, '${leader.address}');`));
  await deploy(program('2'));
  await member.run("touch /srv/shop/data/open; systemctl stop 'shop@*'");
  assert.match(await deploy(program('3'), 4), /other machines can reach the program on \S+:808[12]/);
  await member.shows('curl -fsS 127.0.0.1:8080', /^code 2/);
  await deploy(program('2'));
  const undone = await member.run(instance);
  await type('seedling-ctl restart shop --on site-1 --wait');
  assert.notEqual(await member.run(instance), undone);
  await member.run("systemctl stop 'shop@*'");
  await leader.shows('seedling-ctl apps fleet shop', /unhealthy/, 300_000);
  await type('seedling-ctl retry shop --on site-1 --wait');
  assert.match(await member.run('curl -fsS 127.0.0.1:8080'), /^code 2/);
  await member.run('rm /srv/shop/data/open');
  await type('seedling-ctl unset shop-loopback --on site-1 --wait');
  await deploy(bare('1'));
  await comesUp('1');
}

/** @param {Scene} scene */
async function tryDisks({ member, type }) {
  await member.run('mount -t tmpfs -o size=1M none /mnt; head -c 1000000 /dev/zero >/mnt/ballast');
  for (const app of ['shop', 'wiki']) {
    const { output } = await type(`seedling-ctl diagnose ${app} --on site-1`);
    assert.match(output, /the disk of \/mnt is 9\d% full/);
    assert.doesNotMatch(output, /\/dev\/shm/);
  }
  await member.run('umount /mnt');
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
