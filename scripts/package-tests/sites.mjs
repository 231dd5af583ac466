/**
 * Two shops behind NAT, run from the leader and from git alone: the inventory, a hand edit, a forgotten hold,
 * a pinned site, a disk that fills.
 */
import assert from 'node:assert/strict';
import { Router, say } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';

const stock = `app: stock
user: root
params: [{ name: town, required: true }]
follow: { town: town }
render:
  - { target: /etc/stock.conf, template: 'town={{town}}' }
  - { source: stock/, target: /srv/stock/ }
confirm: { command: [test, -s, /srv/stock/release], for: 1s }
`;
const settings = `groups:
  shops:
    set:
      app-stock: { kind: app, file: apps/stock.yaml }
`;

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 */
export async function trySites(site, image) {
  site.smallDisk('shop-1', 450);
  const office = await site.boot('office', 163, image);
  const first = await site.boot('shop-1', 164, image, new Router(161));
  const third = await site.boot('shop-3', 165, image, new Router(162));
  await office.run(`seedling-ctl init --label office; ssh-keygen -q -t ed25519 -N '' -f signing; mkdir -p apps/stock
    seedling-ctl keys authorise "$(XDG_STATE_HOME=$PWD/ci seedling-ctl fingerprint --own)" ci --role publish`);
  for (const shop of [first, third]) {
    const { invite } = await office.ask(`invite ${await shop.run('seedling-ctl fingerprint')} ${shop.name}`);
    await shop.run(
      `seedling-ctl apps trust '${office.read('signing.pub').trim()}'; seedling-ctl join ${invite}`,
    );
  }
  office.write('apps/stock.yaml', stock);
  office.write('sites.csv', 'label,groups,town\nshop-1,shops,Nelson\nshop-3,shops,Picton\n');
  office.write('settings.yaml', `${settings}members: sites.csv\n`);
  /** @param {number} release */
  const sign = (release) =>
    office.run(`echo ${release} >apps/stock/release; seedling-ctl apps sign apps/ --key signing </dev/null`);
  const job = () =>
    office.run(`SEEDLING_FINGERPRINT=$(seedling-ctl fingerprint) SEEDLING_HOST=${office.address}:7891 GROVE_KEY=$(base64 ci/seedling/client.key) \\
      BAKE=3s sh /usr/share/doc/grove-node/docs/example-repository/ci.sh publish`);
  const releases = () => Promise.all([first, third].map((shop) => shop.run('cat /srv/stock/release')));
  await sign(14);
  await office.run('seedling-ctl rollout --wait --all');
  await job();
  const page = new PageBlocks('docs/reference/releases.md');
  await office.run(page.take('in the repository'));
  office.write('settings.yaml', settings + page.take('in settings.yaml'));
  for (const release of [15, 16]) {
    await sign(release);
    await job();
    assert.deepEqual(await releases(), [`${release}`, '14']);
  }
  say('the job leaves a pinned site on its release, whose carried files the repository no longer has');

  await first.run('echo town=Gore >/etc/stock.conf');
  await third.run('echo 99 >/srv/stock/release');
  await office.shows('seedling-ctl members shop-1', /a hand edit of \/etc\/stock.conf was repaired/);
  await office.shows('seedling-ctl apps fleet', /shop-3: a hand edit of \/srv\/stock\/release was repaired/);
  assert.deepEqual([await first.run('cat /etc/stock.conf'), await releases()], ['town=Nelson', ['16', '14']]);
  say('a hand edit of a template and of a carried file is repaired, and the leader names it');

  await first.run('seedling-ctl apps hold stock');
  await sign(17);
  await office.run('seedling-ctl apply settings.yaml');
  await office.shows('seedling-ctl members shop-1', /apps resume stock --on shop-1/);
  await office.run('seedling-ctl apps resume stock --on shop-1 --wait');
  assert.deepEqual(await releases(), ['17', '14']);
  say('the leader ends a hold, and the site takes the release that waited');

  const free = Number(await first.run('df --output=avail -BM /var/lib/seedling | tr -dc 0-9'));
  await first.run(`fallocate --length ${free - 40}M /var/lib/seedling/filling`);
  await office.shows('seedling-ctl status', /a disk is nearly full on shop-1/);
  await office.run('seedling-ctl set motd hello --wait --all');
  await first.run('rm /var/lib/seedling/filling');
  await office.shows('seedling-ctl status', /^(?!.*nearly full)/s);
  say('a disk that fills up is told on the leader, and fails no wait');

  await third.run('systemctl stop seedlingd');
  await third.cutPower();
  await office.run('systemctl restart seedlingd');
  await office.shows('seedling-ctl members shop-3', /off since/);
  const table = await office.run('seedling-ctl members --machines');
  for (const { name, address } of [office, first, third])
    assert.match(table, new RegExp(`^${name} +Debian .* GiB .* ${address}:7891`, 'm'));
  say(`the inventory has the leader and a site that is off, also after the leader's restart:\n${table}`);
}
