/** A clinic behind NAT backs up PostgreSQL, dies and is replaced. The steps of docs/operating/members.md bring its rows back, without a login. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { Router, say } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';
import { copyRecipe, readRecipe } from './recipes.mjs';
import { reachS3, serveS3 } from './s3.mjs';

/** Its migration makes the table that the dump has too. */
const shop = `app: shop
user: root
after: [postgresql]
render:
  - target: /etc/systemd/system/shop.service
    template: |
      [Service]
      ExecStart=/usr/bin/sleep infinity
      [Install]
      WantedBy=multi-user.target
migrate: [runuser, -u, postgres, --, psql, app, -c, 'create table if not exists visits (id int primary key, note text)']
restart: {unit: shop.service, enable: true}
confirm: {command: [systemctl, is-active, shop.service], for: 1s, every: 1m}
`;
const rows = "select count(*), md5(string_agg(visits::text, ',' order by id)) from visits";
const installMsMax = 540_000;

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository has PostgreSQL and restic
 */
export async function tryRestore(site, image, repository) {
  const office = await site.boot('office', 193, image);
  const router = new Router(191);
  cpSync(repository, join(office.root, 'var/www/html'), { recursive: true });
  await serveS3(office, 'clinic-7');
  await office.run(`seedling-ctl init --label office
    mkdir -p .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/grove-apps`);
  /**
   * All that happens at the site itself.
   *
   * @param {string} name
   * @param {number} number
   * @param {string} flags of `invite`
   */
  async function install(name, number, flags) {
    const machine = await site.boot(name, number, image, router);
    machine.write('/etc/apt/sources.list', `deb [trusted=yes] http://${office.address}/ ./\n`);
    reachS3(machine, office);
    const fingerprint = await machine.run('seedling-ctl fingerprint');
    const { invite } = await office.ask(`invite ${fingerprint} clinic-7 ${flags}`);
    await machine.run(`systemctl mask --now ssh.service ssh.socket
      seedling-ctl apps trust '${office.read('.ssh/grove-apps.pub').trim()}'; seedling-ctl join ${invite}`);
    return { machine, fingerprint };
  }
  /** @param {string} words */
  const onSite = (words) => office.run(`seedling-ctl run --on clinic-7 ${words}`);
  /** @param {string} sql */
  const query = (sql) => onSite(`--user postgres -- psql -At app -c "${sql}"`);
  const snapshots = async () => (await office.run('ls /srv/s3/backups/clinic-7/snapshots')).split('\n');

  const old = await install('clinic-7', 194, '--group clinics');
  office.write('password.txt', `it's $ecret \\ "1"\n`);
  office.write('new-password.txt', 'Another-l0ng-phrase\n');
  for (const recipe of ['postgresql.yaml', 'backup.yaml'])
    await office.run(copyRecipe(office, recipe).onLeader.replaceAll('clinic-3', 'clinic-7'));
  office.write('allow-run.yaml', readRecipe('allow-run.yaml'));
  office.write('shop.yaml', shop);
  office.write('backup.yaml', readRecipe('backup.yaml').replace('# ExecStartPre=', 'ExecStartPre='));
  for (const app of ['allow-run', 'postgresql', 'shop', 'backup'])
    await office.run(`seedling-ctl apps deploy ${app}.yaml --on clinics --timeout 9m`);
  await query("insert into visits select id, 'tēnā koe ' || id from generate_series(1, 20000) id");
  const before = await query(rows);
  assert.match(before, /^20000\|/);
  await onSite('-- systemctl start nightly-backup');
  const ofOld = await snapshots();
  say('a site behind NAT backs up its database to S3');

  await old.machine.cutPower();
  const { fingerprint } = await install('spare', 195, '--replace');
  await office.shows(
    'seedling-ctl rollout',
    /another machine's snapshots.*backup-found go-on/s,
    installMsMax,
  );
  await office.shows('seedling-ctl apps fleet shop', /clinic-7 +healthy/, installMsMax);
  assert.equal((await office.attempt('seedling-ctl rollout --wait --timeout 5')).status, 4);
  assert.deepEqual(await snapshots(), ofOld);
  assert.notEqual((await office.attempt('seedling-ctl run --on clinic-7 -- true')).status, 0);
  say('its replacement neither backs up nor prunes, and the leader says how to go on');

  const page = new PageBlocks('docs/operating/members.md');
  await office.run(page.take('to restore').replace('FINGERPRINT', fingerprint));
  assert.equal(await query(rows), before);
  await onSite('-- systemctl is-active shop');
  await office.run('seedling-ctl rollout --wait');
  await onSite('-- systemctl start nightly-backup');
  const ofBoth = await snapshots();
  assert.ok(ofBoth.length > ofOld.length && ofOld.every((id) => ofBoth.includes(id)), ofBoth.join());
  say("the guide's steps bring the rows back, and the dead machine's snapshots outlive new backups");

  const exposed = /could read [^:]*backup-password/;
  const status = async () => (await office.attempt('seedling-ctl status')).output;
  assert.match(await status(), exposed);
  const early = await office.attempt('echo N0t-added-to-it | seedling-ctl set backup-password - --wait');
  assert.match(early.output, /failed on clinic-7, and was undone/);
  assert.match(await status(), exposed);
  await office.run(page.take('to change the password'));
  assert.doesNotMatch(await status(), exposed);
  say('the advice to change the password stays until the site has taken a new one');
}
