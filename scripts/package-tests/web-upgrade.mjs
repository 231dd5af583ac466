/** The steps of docs/older-releases.md, from the web recipes of 0.9.0 and 0.10.0 to these, under load. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { home, say, tryEach } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';
import { bare, php } from './web-programs.mjs';
import { appAt, hostOf, setUp, setUpAuthority } from './web-scene.mjs';

/** @typedef {import('./web-scene.mjs').Scene} Scene */
/** @typedef {{ app: string, recipe: string, endings: string[] }} App */

const service = { app: 'shop', recipe: 'web-service', port: 8080, program: bare, endings: ['@.service'] };
const phpSite = { app: 'wiki', recipe: 'web-site', port: 8090, program: php, endings: [] };

/**
 * A site that needs two secret files, and keeps each order as an upload in a new directory. Its list of orders reads private copies.
 *
 * @param {string} release
 */
const uploading = (release) => ({
  ...php(
    release,
    `require __DIR__ . '/inner.php';
require '/etc/blog.php';
if ($order = file_get_contents('php://input')) {
  mkdir(__DIR__ . "/data/uploads/$order", 0755);
  file_put_contents(__DIR__ . "/data/uploads/$order/a.txt", $order);
  file_put_contents(tempnam(__DIR__ . '/data', 'order-'), "$order\\n");
}`,
  ),
  'orders/index.php': "<?php array_map('readfile', glob(__DIR__ . '/../data/order-*'));\n",
});

/** @type {import('./web-scene.mjs').Part} */
export async function tryUpgrade(site, image, repository) {
  const scene = await setUp(site, image, repository);
  const { issue, publish } = await setUpAuthority(scene, ['shop', 'wiki']);
  await issue('first');
  await publish('first');
  await appAt(scene, 'https', 443).deploy();
  await tryEach(site, {
    'a site of 0.10.0 moves to its own account, back and forth again, and loses no upload': () =>
      tryMove(scene),
    'a service of 0.10.0 takes the new script': () => tryScript(scene),
    'a service of 0.9.0 takes the new script, then host names, and goes back': () => trySteps(scene, service),
    'a site of 0.9.0 takes the new script, then host names, and goes back': () => trySteps(scene, phpSite),
  });
  say(`the upgrades failed 0 of ${scene.total.sent} requests`);
}

/** Gives the reader a released recipe. @param {Scene} scene @param {string} release @param {App} copy */
async function copyReleased({ leader }, release, { app, recipe, endings }) {
  const archive = fileURLToPath(new URL(`../../test/released/recipes-${release}.tar.gz`, import.meta.url));
  for (const ending of ['.yaml', '.switch.sh', '.nginx.conf', ...endings]) {
    const text = execFileSync('tar', ['-xOf', archive, '--wildcards', `*${recipe}${ending}`], {
      encoding: 'utf8',
    });
    leader.write(`${home}/${app}${ending}`, text.replaceAll(recipe, app));
  }
  await leader.run(`chown ana ${home}/${app}*`);
}

/** @param {Scene} scene @param {'script' | 'definition'} part @param {App} copy */
function takeNewer({ type }, part, { app, recipe }) {
  const block = new PageBlocks('docs/older-releases.md').take(`on your computer, for the newer ${part}`);
  return type(block.replaceAll('shop', app).replaceAll('web-service', recipe));
}

/** @param {Scene} scene */
async function tryMove(scene) {
  const { member, type } = scene;
  const blog = { ...phpSite, app: 'blog' };
  const { url, deploy, serves, retire, addToRender } = appAt(scene, 'blog', 8090);
  /** @param {string} inner @param {string} outer who may read the secret files */
  const addSecrets = (inner, outer) =>
    addToRender(`  - {target: /srv/blog/inner.php, ${inner}, mode: "0640", template: "<?php"}
  - {target: /etc/blog.php, ${outer}, mode: "0640", template: "<?php"}\n`);
  const owners = () => member.run("find /srv/blog/data -printf '%u\\n' | sort -u");
  await copyReleased(scene, '0.10.0', blog);
  addSecrets('group: www-data', 'group: www-data');
  await deploy(uploading('1'));
  await serves(['1', '2', '3'], async () => {
    await takeNewer(scene, 'script', blog);
    await takeNewer(scene, 'definition', blog);
    addSecrets('group: grove-blog', 'owner: grove-blog, group: www-data');
    await deploy(uploading('2'));
    assert.equal(await owners(), 'grove-blog');
    await type('seedling-ctl apps rollback blog --on sites');
    assert.equal(await owners(), 'www-data');
    await member.shows("systemctl list-units --no-legend 'blog.php@*'", /^$/);
    await deploy(php('bad', 'missing();'), 4);
    await deploy(uploading('3'));
  });
  assert.equal(await owners(), 'grove-blog');
  // The script of 0.10.0 does not move the data back, so its site writes as www-data among the account's files.
  await type('mkdir newer; cp blog.* newer');
  await copyReleased(scene, '0.10.0', blog);
  addSecrets('group: www-data', 'group: www-data');
  await deploy(uploading('4'));
  await serves(['4', '5'], async () => {
    await type('cp newer/* .');
    await deploy(uploading('5'));
  });
  assert.equal(await owners(), 'grove-blog');
  // That site cannot write into a folder of the account. The first step of the move gives the data back.
  const closed = () =>
    member.run('cd /; runuser -u www-data -- find /srv/blog/data/uploads -type d ! -writable');
  await copyReleased(scene, '0.10.0', blog);
  addSecrets('group: www-data', 'group: www-data');
  await deploy(uploading('6'));
  assert.notEqual(await closed(), '');
  await serves(['6', '7'], async () => {
    await takeNewer(scene, 'script', blog);
    assert.deepEqual([await owners(), await closed()], ['www-data', '']);
    await member.shows("systemctl list-units --no-legend 'blog.php@*'", /^$/);
    await type('cp newer/* .');
    await deploy(uploading('7'));
  });
  assert.equal(await owners(), 'grove-blog');
  await member.shows("systemctl list-units --no-legend 'blog.php@*' | wc -l", /^1\n$/);
  await member.run(`for order in $(cat /srv/blog/data/orders); do
    test "$(curl -fsS ${url}uploads/$order/a.txt)" = $order
  done`);
  await retire();
}

/** @param {Scene} scene */
async function tryScript(scene) {
  const till = { ...service, app: 'till' };
  const { deploy, serves, retire } = appAt(scene, 'till', 8080);
  await copyReleased(scene, '0.10.0', till);
  await deploy(bare('1'));
  await serves(['1'], () => takeNewer(scene, 'script', till));
  await retire();
}

/** @param {Scene} scene @param {typeof service | typeof phpSite} released */
async function trySteps(scene, released) {
  const { leader, member, type } = scene;
  const { app, port, program } = released;
  const { deploy, serves, retire } = appAt(scene, app, port);
  const overHttps = () => leader.run(`curl -sS https://${hostOf(app)}`);
  await copyReleased(scene, '0.9.0', released);
  await deploy(program('1'));
  await serves(['1', '2'], async () => {
    await takeNewer(scene, 'script', released);
    await member.run(`grep -q PARAM_START_SECONDS /srv/.${app}/switch`);
    await deploy(program('2'));
    await type(`seedling-ctl set ${app}-names ${hostOf(app)} --on site-1 --wait`);
    assert.match(await overHttps(), /404 Not Found/);
    await takeNewer(scene, 'definition', released);
    await deploy();
    assert.equal(await overHttps(), 'code 2, file 2');
    await type(`seedling-ctl apps rollback ${app} --on sites`);
    assert.match(await overHttps(), /404 Not Found/);
  });
  await retire();
  assert.equal(await member.run(`ss -Hltn 'sport = ${port}'; find /etc /srv/.[!.]* -name '*${app}*'`), '');
}
