/**
 * Clinics behind NAT, run from an operator's computer without a login: a look at a group, a dump, its
 * restore, and restarts of Grove.
 */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { Router, say } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';

const rows = "select count(*), md5(string_agg(visits::text, ',' order by id)) from visits";

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository has PostgreSQL
 */
export async function tryRun(site, image, repository) {
  const office = await site.boot('office', 183, image);
  cpSync(repository, join(office.root, 'var/www/html'), { recursive: true });
  const laptop = await site.boot('laptop', 184, image, new Router(180));
  const [first, second] = [new Router(181), new Router(182)];
  await laptop.run(
    `systemctl stop seedlingd; mkdir -p .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/grove-apps`,
  );
  await office.run(`seedling-ctl init --label office
    seedling-ctl keys authorise ${await laptop.run('seedling-ctl fingerprint --own')} laptop`);
  const host = `export SEEDLING_HOST=${office.address}:7891 SEEDLING_FINGERPRINT=${await office.run('seedling-ctl fingerprint')}`;
  const typed = (/** @type {string} */ script) => laptop.run(`${host}\n${script}`);
  const tried = (/** @type {string} */ script) => laptop.attempt(`${host}\n${script}`);
  /**
   * @param {string} name
   * @param {number} number
   * @param {Router} router
   */
  async function enrol(name, number, router) {
    const clinic = await site.boot(name, number, image, router);
    const { invite } = await office.ask(`invite ${await clinic.run('seedling-ctl fingerprint')} ${name}`);
    await clinic.run(
      `seedling-ctl apps trust '${laptop.read('.ssh/grove-apps.pub').trim()}'; seedling-ctl join ${invite}`,
    );
    await office.run(`seedling-ctl group add clinics ${name} --wait`);
    return clinic;
  }
  /** @param {import('./machines.mjs').Machine} clinic */
  async function installDatabase(clinic) {
    clinic.write('/etc/apt/sources.list', `deb [trusted=yes] http://${office.address}/ ./\n`);
    await typed(`seedling-ctl run --on ${clinic.name} -- sh -c 'apt-get update && apt-get install -y postgresql'
      seedling-ctl run --on ${clinic.name} --user postgres -- createdb records`);
  }
  const [old, other] = [await enrol('clinic-1', 185, first), await enrol('clinic-2', 186, second)];

  const page = new PageBlocks('docs/operating/fleet.md');
  const [look = '', dump = '', restore = ''] = page.take('on your computer').split('\n');
  assert.match((await tried(look)).output, /clinic-1! the command did not run.*--from allow-run/);
  await typed(page.take('once'));
  assert.match(await typed(look), /^clinic-2: Filesystem/m);
  say('run is off until the recipe allows it for the group');

  await installDatabase(old);
  await old.run(`runuser -u postgres -- psql records -c "create table visits as
    select id, md5(id::text) as patient, 'tēnā koe ' || id as note from generate_series(1, 200000) id"`);
  const query = `runuser -u postgres -- psql -At records -c "${rows}" 2>/dev/null`;
  const before = await old.run(query);
  await typed(dump);
  await old.run('systemctl stop seedlingd');
  await old.cutPower();
  await office.shows('seedling-ctl members clinic-1', /off since/);
  const group = await tried('seedling-ctl run --on clinics -- hostname');
  assert.deepEqual([group.status, group.stdout], [4, 'clinic-2: clinic-2']);
  assert.match(group.output, /clinic-1! the command did not run: it is off/);
  say('a command runs on a group, and names the site that is off');

  await office.run('seedling-ctl rename clinic-1 broken');
  const replacement = await enrol('spare', 187, first);
  await installDatabase(replacement);
  await office.run('seedling-ctl rename spare clinic-1');
  const refused = await tried(restore);
  assert.equal(refused.status, 255);
  await typed(/`(seedling-ctl .*)`/.exec(refused.output)?.[1] ?? 'false');
  await typed(restore);
  assert.match(before, /^200000\|/);
  assert.equal(await replacement.run(query), before);
  say("a site's dump is restored on its replacement, once its key is accepted, with equal rows");

  const onOther = `seedling-ctl run --on ${await other.run('seedling-ctl fingerprint')}`;
  const asUser = `echo in | ${onOther} --user www-data -- sh -c 'cat /dev/stdin /proc/self/cgroup; id -un >/dev/stderr; echo "$0"' '$HOME %n' 2>&1 | sort`;
  for (const line of [/^in$/m, /grove-run-\w+\.scope$/m, /^www-data$/m, /^\$HOME %n$/m])
    assert.match(await typed(asUser), line);
  const restart = 'systemctl restart seedlingd; seq 500000 && touch /srv/whole; exit 9';
  const restarted = await tried(`${onOther} -- sh -c '${restart}'`);
  assert.equal(restarted.status, 255);
  assert.match(restarted.output, /result unknown/);
  await other.shows('ls /srv; journalctl -t seedling-helper', /whole.*starts with.*exited with 9/s);
  say(
    'a command outlives the restart of Grove that it causes: its result is unknown, and the journal has it',
  );

  const stubborn = 'setsid sh -c "trap : TERM; while :; do sleep 1; done" & echo up; sleep 600';
  await typed(`set -m; ${onOther} -n -- sh -c '${stubborn}' >up &
    for try in $(seq 300); do [ -s up ] || sleep 0.2; done; kill -INT $!; wait $! || [ $? = 130 ]`);
  await other.shows("systemctl list-units --all 'grove-run-*'", /^0 loaded units/m);
  say('Ctrl-C ends the whole unit, also a process that has left the group and ignores TERM');

  assert.equal((await tried(`${onOther} -n --timeout 2s -- sh -c '${stubborn}'`)).status, 124);
  await other.shows("systemctl list-units --all 'grove-run-*'", /^0 loaded units/m);
  say('--timeout ends the whole unit too');

  const service = 'while echo tick; do [ ! -e /srv/asked ] || touch /srv/answered; sleep 0.2; done';
  const started = await tried(`${onOther} -n --timeout 2s -- sh -c '(${service}) & exit 3'`);
  assert.equal(started.status, 3);
  assert.match(started.output, /left a process running/);
  await other.run('systemctl restart seedlingd; touch /srv/asked');
  await other.shows('ls /srv', /answered/);
  say('a service that a command leaves outlives run, its time-out and a restart of Grove, and can write');
}
