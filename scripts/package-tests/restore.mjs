/**
 * A clinic behind NAT backs up PostgreSQL with the recipe of 0.16.0, takes today's, fails a night, dies and
 * is replaced. The steps of docs/operating/members.md bring its rows and files back without a login, and
 * change its password while it is off.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { Router, say } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';
import { copyRecipe, crash, readRecipe } from './recipes.mjs';
import { reachS3, serveS3 } from './s3.mjs';

/** Its migration makes the table that the dump has too. */
const shop = `app: shop
user: root
after: [postgresql]
prepare: [sh, -ec, 'id shop || useradd --system shop; install -d -o shop /srv/shop/data']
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
    // A replacement may give its accounts other numbers.
    if (name === 'spare') await machine.run('useradd --uid 4321 shop');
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
  const released = join(import.meta.dirname, '../../test/released/recipes-0.16.0.tar.gz');
  const earlier = execFileSync('tar', ['-xzOf', released, 'recipes/backup.yaml'], { encoding: 'utf8' });
  office.write('backup.yaml', earlier.replace('# ExecStartPre=', 'ExecStartPre='));
  for (const app of ['allow-run', 'postgresql', 'shop', 'backup'])
    await office.run(`seedling-ctl apps deploy ${app}.yaml --on clinics --timeout 9m`);
  const unchecked = await snapshots();
  await office.run('rm backup.yaml backup.restic.sh; seedling-ctl apps new backup --from backup');
  office.write(
    'backup.yaml',
    office
      .read('backup.yaml')
      .replace('# ExecStartPre=', 'ExecStartPre=')
      .replace('/etc /home /srv', '$& /srv/app.sql /srv/shop/data'),
  );
  await office.run('seedling-ctl apps deploy backup.yaml --timeout 9m');
  assert.match(await onSite('-- backup-restic list'), /^\w{8} .* unchecked\n\w{8} .* \/srv\/app\.sql=\d+.*$/);
  await office.shows('seedling-ctl apps fleet backup', /last good \d+ \w{3} \d\d:\d\d, [\d.]+ [kM]B/);
  say("a site behind NAT takes today's recipe, and the leader shows its last good backup");

  await query("insert into visits select id, 'tēnā koe ' || id from generate_series(1, 20000) id");
  const before = await query(rows);
  assert.match(before, /^20000\|/);
  await crash(old.machine, 'postgresql@*');
  await old.machine.shows(`runuser -u postgres -- psql -At app -c "${rows}"`, /^20000\|/m);
  await office.shows('seedling-ctl apps fleet postgresql', /PostgreSQL \d+\.\d+, (\d\.\d|\d\d?) MB/);
  say('a crashed PostgreSQL comes back');

  const writeScan = (/** @type {string} */ text) =>
    old.machine.run(`runuser -u shop -- sh -c 'umask 077; echo ${text} >/srv/shop/data/scan'
      systemctl start nightly-backup`);
  const loseScan = () => old.machine.run('rm /srv/shop/data/scan; ! systemctl start nightly-backup');
  await writeScan('draft');
  await loseScan();
  const advice = /lost all of its files.*`(seedling-ctl set backup-accept [^`]*)`/s;
  await office.shows('seedling-ctl apps fleet backup', advice, installMsMax);
  await office.run(
    `${advice.exec((await office.attempt('seedling-ctl apps fleet backup')).output)?.[1]} --wait --timeout 9m`,
  );
  await writeScan('x-ray');
  await loseScan();
  say('the printed command accepts one loss, and the next loss fails a night again');

  // Like a prune, `key passwd` has the repository to itself. It waits for the pipe.
  await old.machine.run(`mkfifo /run/pipe; systemd-run sh -c 'sleep infinity >/run/pipe'
    systemd-run /usr/local/sbin/backup-restic key passwd --new-password-file /run/pipe`);
  await office.shows('ls /srv/s3/backups/clinic-7/locks', /^\w{64}$/m);
  const ofOld = await snapshots();
  const oldOwner = await old.machine.run('id -u shop');
  await old.machine.cutPower();
  const { machine: spare, fingerprint } = await install('spare', 195, '--replace');
  await office.shows('seedling-ctl apps fleet backup', /already locked exclusively/, installMsMax);
  await office.shows('seedling-ctl apps fleet shop', /clinic-7 +healthy/, installMsMax);
  assert.notEqual((await office.attempt('seedling-ctl run --on clinic-7 -- true')).status, 0);
  const page = new PageBlocks('docs/operating/members.md');
  await spare.shows('test ! -e /etc/systemd/system/nightly-backup.service && ls /usr/local/sbin', /restic/);
  const listed = await office.run(page.take('to choose a backup').replace('FINGERPRINT', fingerprint));
  const id = listed.split('\n').findLast((line) => line.includes(' clinic-7-')) ?? assert.fail(listed);
  say("the dead machine's prune has left a lock, and its replacement can list the backups meanwhile");

  // restic would take that lock for stale after 30 minutes.
  await onSite('-- backup-restic unlock --remove-all');
  await office.shows('seedling-ctl apps fleet backup', /last good .*not restored\?/s, installMsMax);
  await office.run(page.take('to restore').replaceAll(' ID ', ` ${id.slice(0, 8)} `));
  assert.equal(await query(rows), before);
  assert.notEqual(await spare.run('id -u shop'), oldOwner);
  assert.equal(await onSite('--user shop -- cat /srv/shop/data/scan'), 'x-ray');
  await onSite('-- systemctl is-active shop');
  await spare.shows('/usr/local/sbin/backup-restic health', /^status: last good [^;]*$/, installMsMax);
  await office.run('seedling-ctl rollout --wait');
  const ofBoth = await snapshots();
  assert.ok(
    [...unchecked, ...ofOld].every((one) => ofBoth.includes(one)),
    ofBoth.join(),
  );
  say("the guide's steps bring the rows and files back, and the dead machine's snapshots stay");

  const exposed = /could read [^:]*backup-password/;
  const status = async () => (await office.attempt('seedling-ctl status')).output;
  assert.match(await status(), exposed);
  const early = await office.attempt('echo N0t-added-to-it | seedling-ctl set backup-password - --wait');
  assert.match(early.output, /failed on clinic-7, and was undone/);
  assert.match(await status(), exposed);
  await office.run(page.take('to change the password'));
  assert.doesNotMatch(await status(), exposed);
  say('the advice to change the password stays until the site has taken a new one');

  await spare.cutPower();
  await office.run('seedling-ctl apps new backup-rekey --from one-off');
  const command = page.take('the command of backup-rekey').replaceAll(/^(?=.)/gm, '      ');
  office.write(
    'backup-rekey.yaml',
    office
      .read('backup-rekey.yaml')
      .replace('service=shop', 'service=')
      .replace('YYYY-MM-DD', '2999-12-31')
      .replace(/^ *id; pwd\n/m, command) + page.take('backup-rekey.yaml'),
  );
  office.write('backup.yaml', office.read('backup.yaml').replace('after: [', '$&backup-rekey, '));
  await office.run('echo Set-wh1le-it-was-off | seedling-ctl set backup-password -');
  for (const words of ['backup-rekey.yaml --on clinics', 'backup.yaml'])
    await office.run(`seedling-ctl apps deploy ${words} --timeout 5 || test $? = 4`);
  await spare.boot();
  await spare.shows('cat /usr/local/etc/backup-restic', /Set-wh1le-it-was-off/, installMsMax);
  await office.run('seedling-ctl rollout --wait --timeout 9m');
  await spare.run('grep Set-wh1le-it-was-off /usr/local/etc/backup-restic; systemctl start nightly-backup');
  say('a site that was off takes a new password through the recipe one-off');
}
