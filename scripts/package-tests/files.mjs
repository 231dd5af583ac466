/**
 * The recipes that carry files, on their bad days. The leader and the site are behind two NATs, and no web
 * server has the files.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, watch } from 'node:fs';
import { join } from 'node:path';
import { writeExporter } from './listed-values.mjs';
import { Router, tryEach, until } from './machines.mjs';
import { readRecipe } from './recipes.mjs';
import { fillDisk } from './storage.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */
/** @typedef {{ readonly office: Machine, readonly hub: Machine, readonly kiosk: Machine }} Fleet */

const dataDir = '/var/lib/seedling';
const served = '/var/www/static-files';
const stepMsMax = 240_000;
const sign = 'seedling-ctl apps sign static-files.yaml node-exporter.yaml --key signing';
const publish = `${sign}; seedling-ctl apply settings.yaml`;
const settle = 'seedling-ctl rollout --wait --timeout 3m';
const askExporter = 'curl -sS http://127.0.0.1:9100/metrics';
const settings = `groups:
  sites:
    members: [kiosk]
    set:
      app-static-files: {kind: app, file: static-files.yaml}
      app-node-exporter: {kind: app, file: node-exporter.yaml}
`;

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 */
export async function tryFiles(site, image) {
  site.smallDisk('kiosk', 450);
  const [office, hub, kiosk] = await Promise.all([
    site.boot('office', 84, image, new Router(81)),
    site.boot('hub', 83, image),
    site.boot('kiosk', 85, image, new Router(82)),
  ]);
  const fleet = { office, hub, kiosk };
  await found(fleet);
  await tryEach(site, {
    'the example job brings 500 files, a program and a package through a hub': () => tryJob(fleet),
    'a bad program and its package are undone without the network': () => tryBadProgram(fleet),
    'a change of 500 files is finished after a power cut among them': () => tryPowerCut(fleet),
    'a site with a full disk says so, serves its earlier files, and follows when it has room': () =>
      tryFullDisk(fleet),
    'a healed site that has lost its blocks fetches them, and repairs its files': () => tryHealing(fleet),
    'a restored leader fetches its files from the hub': () => tryRestore(fleet),
    'after a takeover, a site that was off gets its files from the new leader': () => tryTakeover(fleet),
  });
}

/** @param {Fleet} fleet */
async function found({ office, hub, kiosk }) {
  for (const machine of [office, hub]) await machine.run('systemctl disable --now nginx');
  await office.run("seedling-ctl init --label office; ssh-keygen -q -t ed25519 -N '' -f signing");
  const { invite } = await office.ask(
    `invite ${await hub.run('seedling-ctl fingerprint')} hub --at ${hub.address}:7891`,
  );
  await hub.run(`seedling-ctl join ${invite}`);
  const invited = await office.ask(`invite ${await kiosk.run('seedling-ctl fingerprint')} kiosk`);
  await kiosk.run(
    `seedling-ctl apps trust '${office.read('signing.pub').trim()}'; seedling-ctl join ${invited.invite}`,
  );
  await office.run(`seedling-ctl group add sites kiosk; seedling-ctl standby add hub; ${settle} --all`);
  office.write('settings.yaml', settings);
  office.write('static-files.yaml', readRecipe('static-files.yaml'));
  office.write('node-exporter.yaml', `${readRecipe('node-exporter.yaml')}packages: [./vendor.deb]\n`);
}

/** @param {Fleet} fleet */
async function tryJob(fleet) {
  const { office, kiosk } = fleet;
  writePages(office, 'first');
  await writeRelease(office, '1.8.2', 1);
  await office.run(`${sign}
    seedling-ctl keys authorise "$(XDG_STATE_HOME=$PWD/ci seedling-ctl fingerprint --own)" ci --role publish
    SEEDLING_FINGERPRINT=$(seedling-ctl fingerprint) SEEDLING_HOST=${office.address}:7891 GROVE_KEY=$(base64 ci/seedling/client.key) \\
      BAKE=3s sh /usr/share/doc/grove-node/docs/example-repository/ci.sh publish`);
  assert.match(await kiosk.run(`${askExporter}; dpkg-query -W vendor`), /"1\.8\.2".*vendor\t1$/s);
  await serves(fleet, 'first');
}

/** @param {Fleet} fleet */
async function tryBadProgram({ office, kiosk }) {
  await writeRelease(office, 'broken', 2);
  await office.run(publish);
  await writeRelease(office, '1.8.2', 1);
  await kiosk.shows('cat /usr/local/bin/node_exporter; dpkg-query -W vendor', /false\nvendor\t2/);
  await kiosk.run('ip route delete default');
  try {
    await kiosk.shows(`${askExporter}; dpkg-query -W vendor`, /"1\.8\.2".*vendor\t1/s);
  } finally {
    await kiosk.run(`ip route add default via ${kiosk.router?.network}.1`);
  }
  // No git shows that this return to the job's release is meant.
  await office.run(`${publish} --wait --all --timeout 3m --accept stale-checkout`);
}

/** @param {Fleet} fleet */
async function tryPowerCut(fleet) {
  const { office, kiosk } = fleet;
  writePages(office, 'second');
  const watcher = watch(join(kiosk.root, served, '200.html'));
  const replaced = once(watcher, 'change', { signal: AbortSignal.timeout(stepMsMax) });
  await Promise.all([replaced.then(() => kiosk.cutPower()), office.run(publish)]).finally(() =>
    watcher.close(),
  );
  const atCut = ['100.html', '598.html'].map((name) => kiosk.read(`${served}/${name}`));
  await kiosk.boot();
  assert.deepEqual(atCut, ['second 100', 'first 598']);
  await serves(fleet, 'second');
}

/** @param {Fleet} fleet */
async function tryFullDisk(fleet) {
  const { office, kiosk } = fleet;
  await fillDisk(kiosk, '/var/log/filler');
  try {
    await office.run(`printf third >site/index.html; head -c 12M /dev/urandom >site/film; ${publish}`);
    await office.shows('sleep 5; seedling-ctl members kiosk', /of disk space is missing/);
    assert.equal(await kiosk.run('curl -sS http://127.0.0.1:8088/'), 'second');
  } finally {
    await kiosk.run('rm /var/log/filler');
  }
  await serves(fleet, 'third');
}

/** @param {Fleet} fleet */
async function tryHealing(fleet) {
  const { kiosk } = fleet;
  await kiosk.run(`systemctl kill -s KILL seedlingd; systemctl stop seedlingd; cd ${dataDir}
    rm -rf grove.db-* files ../seedling-helper/users/root/copies ${served}/index.html; head -c 65536 /dev/urandom >grove.db
    systemctl start seedlingd`);
  await serves(fleet, 'third');
  await kiosk.run(`test -e ${dataDir}/damaged`);
}

/** @param {Fleet} fleet */
async function tryRestore({ office }) {
  await office.run(`seedling-ctl backup office.backup; test $(stat -c %s office.backup) -lt 4000000
    systemctl stop seedlingd; find ${dataDir} -mindepth 1 -delete; seedling-ctl restore office.backup; systemctl start seedlingd`);
  const blocks = await office.run(
    '{ sha256sum site/*.html; split -b 256K --filter=sha256sum site/film; } | cut -c-64',
  );
  const hasAll = async () =>
    blocks.split('\n').every((hash) => existsSync(join(office.root, dataDir, 'files', hash)));
  await until('the leader has every block of the site', hasAll, stepMsMax);
}

/** @param {Fleet} fleet */
async function tryTakeover(fleet) {
  const { office, hub, kiosk } = fleet;
  await kiosk.cutPower();
  await office.run(`printf fourth >site/index.html; ${publish}`);
  await hub.shows(`cat ${dataDir}/files/$(printf fourth | sha256sum | cut -c-64)`, /^fourth$/);
  await office.run('systemctl stop seedlingd');
  await hub.run('seedling-ctl take-over --yes');
  await kiosk.boot();
  await serves(fleet, 'fourth', hub);
}

/**
 * Waits until nginx on the site has this first page. The site then has exactly the signed files, and the
 * leader calls it up to date.
 *
 * @param {Fleet} fleet
 * @param {string} page
 */
async function serves({ office, kiosk }, page, leader = office) {
  await kiosk.shows('curl -sS http://127.0.0.1:8088/', new RegExp(`^${page}$`), stepMsMax);
  await leader.run(settle);
  const sums = 'find . -type f | sort | xargs sha256sum';
  assert.equal(await kiosk.run(`cd ${served}; ${sums}`), await office.run(`cd site; ${sums}`));
}

/**
 * @param {Machine} office
 * @param {string} text
 */
function writePages(office, text) {
  office.write('site/index.html', text);
  for (let number = 100; number < 599; number += 1) office.write(`site/${number}.html`, `${text} ${number}`);
}

/**
 * @param {Machine} office
 * @param {string} exporterVersion
 * @param {number} packageVersion
 */
function writeRelease(office, exporterVersion, packageVersion) {
  writeExporter(office, exporterVersion);
  office.write(
    'vendor/DEBIAN/control',
    `Package: vendor\nVersion: ${packageVersion}\nArchitecture: all\nMaintainer: nobody\nDescription: empty\n`,
  );
  return office.run('SOURCE_DATE_EPOCH=1 dpkg-deb -Znone --build vendor vendor.deb');
}
