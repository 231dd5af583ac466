/** The recipe web-site with a static site, and with Slim and WordPress from Debian. */
import assert from 'node:assert/strict';
import { home, say, tryEach } from './machines.mjs';
import { appAt, fromGuide, fromReference, hostOf, setUp, setUpAuthority } from './web-scene.mjs';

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
    "no file of data/ runs by any link, and the release's own links work": () => tryLinks(scene),
    "PHP gets nginx's forwarding headers in place of the visitor's": () => tryHeaders(scene),
    'WordPress takes a login, a pretty link and an upload of 5 MB, and runs no upload': () =>
      tryWordPress(scene),
    "a site reads neither another's data and configuration, nor what nginx has": () => tryNeighbour(scene),
    "WordPress's tenth release is served from the opcode cache": () => tryTenthRelease(scene),
    "the guide's command brings an updated PHP to a site": () => tryUpdate(scene),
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
async function tryLinks(scene) {
  const { leader, member } = scene;
  const { url, deploy } = appAt(scene, 'wiki', 8190);
  await member.run(`cd /srv/wiki/data
    runuser -u grove-wiki -- sh -ec "mkdir files; echo '<?php echo 42;' | tee files/a.php files/index.php files/a.txt"
    mkdir restored; cp files/a.php restored`);
  await leader.run(`cd ${home}/wiki/public; ln -s ../data/files storage; ln -s ../data/files/a.txt direct.php
    ln -s /srv/wiki/data/restored restored; ln -s ../tools tools; ln -s ../tools/a.php alias.php`);
  await deploy({ 'tools/a.php': "<?php require __DIR__ . '/../data/files/a.php';", 'tools/a.txt': 'text' });
  const visit = async () => {
    const refused = ['storage/a.php', 'storage/index.php', 'storage/', 'direct.php', 'restored/a.php'];
    for (const path of [...refused, 'storage/a.php/b', 'storage/a.txt/b.php'])
      assert.equal(await leader.run(`${status} ${url}${path}`), '404', path);
    assert.equal(
      await leader.run(`curl -fsS ${url}tools/a.php ${url}alias.php ${url}tools/a.txt`),
      '4242text',
    );
    assert.match(await leader.run(`curl -fsSi ${url}storage/a.txt`), /Policy: sandbox.*<\?php echo 42;$/s);
  };
  await visit();
  // data/ may itself be a link to another disk.
  await member.run('mv /srv/wiki/data /mnt/wiki; ln -s /mnt/wiki /srv/wiki/data');
  await visit();
  await member.run('rm /srv/wiki/data; mv /mnt/wiki /srv/wiki/data');
}

/** @param {Scene} scene */
async function tryHeaders(scene) {
  const { leader, member } = scene;
  const { url, deploy } = appAt(scene, 'wiki', 8190);
  await deploy({ 'public/seen.php': '<?php echo json_encode(getallheaders());' });
  const names = ['Forwarded', 'X-Real-Ip', 'X-Forwarded-For', 'X-Forwarded-Host', 'X-Forwarded-Proto'];
  const sent = [...names, 'X_Forwarded_For'].map((name) => `-H '${name}: forged'`).join(' ');
  const seen = JSON.parse(await leader.run(`curl -fsS ${sent} ${url}seen.php`));
  assert.deepEqual(
    names.map((name) => seen[name]),
    [undefined, leader.address, leader.address, `${member.address}:8190`, 'http'],
  );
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
  await type(`${fromReference('on your computer, for WordPress')}
    seedling-ctl set blog-password --kind password --file password --on sites
    seedling-ctl set blog-names ${hostOf('blog')} --on site-1`);
  blog.addToRender(fromReference('at the end of render, for WordPress'));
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
    /content-security-policy: sandbox/i,
  );

  // WordPress itself refuses these files, but a plugin may not.
  await member.run(`cd /srv/.blog/live/wp-content/uploads
    runuser -u grove-blog -- sh -ec "echo '<?php echo 42;' | tee a.php index.php .hidden; ln -s /srv/blog/wp-config.php link.txt"`);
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

/** @param {Scene} scene */
async function tryNeighbour(scene) {
  const { leader, member } = scene;
  const { url, deploy } = appAt(scene, 'wiki', 8190);
  const [note, worker] = ['/srv/blog/data/note.txt', await member.run('pgrep -nu www-data nginx')];
  await member.run(`runuser -u grove-blog -- sh -c 'echo private >${note}'`);
  const guarded = [
    note,
    '/srv/blog/wp-config.php',
    '/srv/.blog/live/wp-config.php',
    '/var/log/nginx/access.log',
    `/proc/${worker}/mem`,
    '/run/php/php-fpm.sock',
    '/srv/.blog/live/.php-fpm.sock',
  ];
  const own = '/srv/wiki/data/files/a.txt';
  const paths = [own, ...guarded, '/srv/.blog/live/index.php'];
  await member.run(`ls ${paths.join(' ')}`);
  await deploy({
    'public/read.php': `<?php echo implode(' ', array_filter(${JSON.stringify(paths)}, 'is_readable'));
      symlink('${note}', '/srv/wiki/data/files/link.txt');`,
  });
  assert.equal(await leader.run(`curl -fsS ${url}read.php`), own);
  await member.run('test -L /srv/wiki/data/files/link.txt');
  assert.equal(await leader.run(`${status} ${url}storage/link.txt`), '403');
  // A one-off command has the account without PHP's narrow view of /srv.
  for (const path of guarded) await member.run(`runuser -u grove-wiki -- test ! -r ${path}`);
}

/** @param {Scene} scene */
async function tryTenthRelease(scene) {
  const { leader, member, type } = scene;
  const { url, deploy } = appAt(scene, 'blog', 443);
  const pages = 20;
  const cache = async () => JSON.parse(await leader.run(`curl -fsS ${url}cache.php`));
  const ticks = async () =>
    Number(
      await member.run(
        "for id in $(pgrep -u grove-blog); do cat /proc/$id/stat; done | awk '{ sum += $14 + $15 } END { print sum }'",
      ),
    );
  const visit = () => leader.run(`curl -fsS '${url}hello-world/?[1-${pages}]' >/dev/null`);
  /** @param {string} release */
  const measure = async (release) => {
    await visit();
    const before = { ...(await cache()), ticks: await ticks() };
    await visit();
    say(
      `a page of the ${release} release took ${(((await ticks()) - before.ticks) * 10) / pages} ms of the processor`,
    );
    const after = await cache();
    const [hits, misses] = [after.hits - before.hits, after.misses - before.misses];
    // WordPress's cron and the health check may load a few files for the first time.
    assert.ok(misses < hits / 10, `the ${release} release has ${hits} hits and ${misses} misses`);
  };
  await deploy({ 'cache.php': "<?php echo json_encode(opcache_get_status(false)['opcache_statistics']);" });
  await measure('first');
  // A restart takes a new snapshot, as a deploy does.
  for (let release = 2; release <= 10; release += 1) {
    await type('seedling-ctl restart blog --on site-1 --wait');
    await leader.run(`curl -fsS -b jar ${url}hello-world/ ${url}wp-admin/ >/dev/null`);
  }
  await measure('tenth');
  await member.shows("systemctl list-units --no-legend 'blog.php@*' | wc -l", /^1\n$/);
}

/** @param {Scene} scene */
async function tryUpdate({ member, type }) {
  const program = "readlink /proc/$(systemctl show -P MainPID 'blog.php@*')/exe";
  await member.run("apt-get -qq reinstall $(dpkg-query -S '/usr/sbin/php-fpm*' | cut -d: -f1)");
  assert.match(await member.run(program), /deleted/);
  await type(fromGuide('on your computer, after an update of PHP'));
  await member.shows(program, /^\/usr\/sbin\/php-fpm[\d.]+\n$/);
}
