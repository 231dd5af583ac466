/** The recipe web-site with a static site, and with Slim and WordPress from Debian. */
import assert from 'node:assert/strict';
import { home, tryEach } from './machines.mjs';
import { appAt, fromGuide, hostOf, setUp, setUpAuthority } from './web-scene.mjs';

/** @typedef {import('./web-scene.mjs').Scene} Scene */

const status = "curl -sS -o /dev/null -w '%{http_code} %{redirect_url}'";
const slim = `<?php
error_reporting(E_ERROR);
require 'Slim/autoload.php';
$app = new Slim\\App();
$app->get('/', fn ($request, $response) => $response->write('home'));
$app->get('/hello/{name}', fn ($request, $response, $path) => $response->write("$path[name] $_GET[from]"));
$app->get('/away', fn ($request, $response) => $response->withRedirect("http://$_SERVER[HTTP_HOST]/"));
$app->run();
`;

/** @type {import('./web-scene.mjs').Part} */
export async function tryFrameworks(site, image, repository) {
  const scene = await setUp(site, image, repository);
  await tryEach(site, {
    'a static site answers 404, Slim gets its routes, and redirects keep the port': () => tryRoutes(scene),
    'WordPress takes a login, a pretty link and an upload of 5 MB, and runs no upload': () =>
      tryWordPress(scene),
  });
}

/** @param {Scene} scene */
async function tryRoutes(scene) {
  const { leader, type } = scene;
  const { url, edit, deploy } = appAt(scene, 'wiki', 8190);
  await type('seedling-ctl apps new wiki --from web-site');
  edit('.yaml', /809(\d)/g, '819$1');
  edit('.yaml', 'php-fpm, ', '');
  await deploy({ 'help/index.html': 'help' });
  assert.equal(await leader.run(`${status} ${url}missing`), '404');
  assert.equal(await leader.run(`${status} ${url}help`), `301 ${url}help/`);

  edit('.yaml', 'packages: [', '$&php-fpm, php-slim, ');
  edit('.nginx.conf', '$release;', '$release/public;');
  await deploy({ 'public/index.php': slim });
  assert.equal(await leader.run(`curl -fsS ${url}hello/ana?from=ben`), 'ana ben');
  assert.equal(await leader.run(`${status} ${url}away`), `302 ${url}`);
}

/** @param {Scene} scene */
async function deployWordPress(scene) {
  const { leader, member, type } = scene;
  const blog = appAt(scene, 'blog', 443);
  const password = "k8$Zq 'Vw%41+";
  leader.write('/etc/apt/sources.list', member.read('/etc/apt/sources.list'));
  leader.write(`${home}/password`, password);
  member.write(
    'blog.sql',
    `CREATE DATABASE blog; GRANT ALL ON blog.* TO blog@localhost IDENTIFIED BY "${password}";`,
  );
  await Promise.all([
    leader.run(
      'apt-get -qq update; apt-get -qq install php-fpm php wordpress wordpress-theme-twentytwentythree',
    ),
    member.run('apt-get -qq install mariadb-server; mariadb <blog.sql'),
  ]);
  const { issue, publish } = await setUpAuthority(scene, ['blog']);
  await issue('first');
  await publish('first');
  await appAt(scene, 'https', 443).deploy();
  await type(`${fromGuide('on your computer, for WordPress')}
    seedling-ctl set blog-password --kind password --file password --on sites
    seedling-ctl set blog-names ${hostOf('blog')} --on site-1`);
  blog.addToRender(fromGuide('at the end of render, for WordPress'));
  await blog.deploy();
  return blog;
}

/** @param {Scene} scene */
async function tryWordPress(scene) {
  const { leader, member } = scene;
  const { url, edit, deploy } = await deployWordPress(scene);
  const visit = (/** @type {string} */ path, options = '') =>
    leader.run(`curl -fsSL -b jar -c jar ${options} '${url}${path}'`);
  await visit(
    'wp-admin/install.php?step=2',
    "-d 'weblog_title=Blog&user_name=ana&admin_password=Vw3x&admin_password2=Vw3x&admin_email=ana@example.org'",
  );
  assert.match(await visit('wp-login.php', "-d 'log=ana&pwd=Vw3x'"), /<h1>Dashboard/);

  const form = /name="_wpnonce" value="(\w+)"/.exec(await visit('wp-admin/options-permalink.php'))?.[1];
  await visit(
    'wp-admin/options-permalink.php',
    `-d _wpnonce=${form} -d permalink_structure=/%25postname%25/`,
  );
  assert.match(await visit('hello-world/'), /<title>Hello world!/);

  await leader.run('yes notes | head -c 5000000 >notes.txt');
  const nonce = await visit('wp-admin/admin-ajax.php?action=rest-nonce');
  const upload = JSON.parse(
    await visit('wp-json/wp/v2/media', `-H 'X-WP-Nonce: ${nonce}' -F file=@notes.txt`),
  );
  edit('.yaml', '/wp-admin/install.php', '"/?rest_route=/"');
  await deploy({ 'release.txt': '2' });
  assert.equal(await visit('release.txt'), '2');
  assert.match(
    await leader.run(`curl -fsS -D - -o fetched ${upload.source_url}; cmp fetched notes.txt`),
    /Content-Security-Policy: sandbox/,
  );

  // WordPress itself refuses these files, but a plugin may not.
  await member.run(`cd /srv/.blog/live/wp-content/uploads
    runuser -u www-data -- sh -ec "echo '<?php echo 42;' | tee a.php index.php .hidden; ln -s /srv/blog/wp-config.php link.txt"`);
  for (const path of [
    'uploads/a.php',
    'wp-content/uploads/a.php',
    'wp-content//%75ploads/a.php',
    'wp-content/uploads/',
  ])
    assert.equal(await visit(path), '<?php echo 42;');
  for (const path of ['a.php/b.php', '.hidden', 'link.txt'])
    assert.match(await leader.run(`${status} ${url}wp-content/uploads/${path}`), /^40[34]$/);
}
