/**
 * Runs the steps of docs/web-apps.md as they stand, with a key of the role publish. Pebble is the certificate
 * authority, and BIND the DNS provider. Both run on the leader's machine. A visitor who trusts only Pebble's
 * root judges the sites.
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { signing } from './dated-certificates.mjs';
import { setUpReader } from './deploying.mjs';
import { home, Router, tryEach } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';
import { foundGrove } from './recipes.mjs';
import { find, save } from './tutorial.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */
/** @typedef {import('./deploying.mjs').Reader} Reader */
/** @typedef {Awaited<ReturnType<typeof setUp>>} Scene */

export const livePackages = [
  'nodejs',
  'python3',
  'rsync',
  'acl',
  'php-fpm',
  'ca-certificates',
  'lego',
  'pebble',
  'bind9',
];

const directoryUrl = 'https://localhost:14000/dir';
const providerVariables = 'export LEGO_CA_CERTIFICATES=/etc/pebble.crt RFC2136_NAMESERVER=127.0.0.1\n';
const status = 'seedling-ctl --json status';

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository with `livePackages`
 */
export async function tryGoingLive(site, image, repository) {
  const scene = await setUp(site, image, repository);
  await tryEach(site, {
    'the guide leads from a directory to HTTPS on two sites behind NAT': () =>
      followWebApps(scene, new PageBlocks('docs/web-apps.md')),
    'a run without a renewal publishes nothing, and leaves a trial alone': () => tryOrdinaryDay(scene),
    'the job publishes no key that stands in the file of a certificate': () => tryKeyInCertificate(scene),
    'certificate-ends tells that renewals have stopped': () => tryStoppedRenewals(scene),
    'the next run heals a missed publish, although a site is off': () => tryMissedPublish(scene),
  });
}

/**
 * Makes the leader's nginx the mirror of all machines.
 *
 * @param {import('./machines.mjs').Site} site
 * @param {Machine} leader
 * @param {string} repository
 */
export function serveRepository(site, leader, repository) {
  cpSync(repository, join(leader.root, 'var/www/html'), { recursive: true });
  for (const machine of site.machines)
    machine.write('/etc/apt/sources.list', `deb [trusted=yes] http://${leader.address}/ ./\n`);
}

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository
 */
async function setUp(site, image, repository) {
  const router = new Router(191);
  const [leader, first, second] = await Promise.all([
    site.boot('leader', 1, image),
    site.boot('site-1', 3, image, router),
    site.boot('site-2', 4, image, router),
  ]);
  await foundGrove(leader, [first, second]);
  serveRepository(site, leader, repository);
  await startAuthority(leader, [first, second]);
  const reader = await setUpReader(leader, [first, second]);
  leader.write('/etc/sudoers.d/ana', 'ana ALL=(ALL) NOPASSWD: ALL\n');
  const renew = (exitCode = 0) => reader.type(`${providerVariables}sh renew.sh`, exitCode);
  return { ...reader, first, second, renew };
}

/**
 * @param {Machine} machine the reader's computer
 * @param {readonly Machine[]} sites get the root certificate as `root.crt`
 */
export async function startAuthority(machine, sites) {
  await machine.run('systemctl mask named; apt-get -qq update; apt-get -qq install lego pebble bind9');
  machine.write('/etc/resolv.conf', 'nameserver 127.0.0.1\n');
  machine.write(
    '/etc/bind/named.conf',
    `options { directory "/var/cache/bind"; recursion no; dnssec-validation no; notify no; };
    zone "example.org" { type primary; file "example.org"; allow-update { 127.0.0.1; }; };\n`,
  );
  machine.write(
    '/var/cache/bind/example.org',
    '$TTL 1\n@ SOA ns ops 1 3600 600 86400 1\n@ NS ns\nns A 127.0.0.1\n',
  );
  const pebble = {
    listenAddress: '127.0.0.1:14000',
    managementListenAddress: '127.0.0.1:15000',
    certificate: '/etc/pebble.crt',
    privateKey: '/etc/pebble.key',
  };
  machine.write('/etc/pebble.json', JSON.stringify({ pebble }));
  await machine.run(`systemctl unmask named; systemctl start named
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout /etc/pebble.key -out /etc/pebble.crt
    systemd-run -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 pebble -config /etc/pebble.json -dnsserver 127.0.0.1:53`);
  const fetchRoot = 'curl -fsS --cacert /etc/pebble.crt https://localhost:15000/roots/0';
  await machine.shows(fetchRoot, /END CERTIFICATE/);
  const root = await machine.run(fetchRoot);
  for (const member of sites) member.write('root.crt', root);
}

/** The path of a site's certificate and key, without the ending. @param {Machine} member */
function filesOf(member) {
  return `${home}/.lego/certificates/_.${member.name}.example.org`;
}

/**
 * Waits until the site serves the app with the certificate that lego has now. @param {Reader} reader @param
 * {Machine} member
 */
export async function servesNewest({ computer }, member) {
  const name = `forum.${member.name}.example.org`;
  const { fingerprint } = new X509Certificate(computer.read(`${filesOf(member)}.crt`));
  await member.shows(
    `curl -fsS --cacert root.crt --resolve ${name}:443:${member.address} https://${name}/
    openssl s_client -connect ${member.address}:443 -servername ${name} | openssl x509 -noout -fingerprint`,
    new RegExp(`^Hello from forum\n.*${fingerprint}`),
  );
}

/**
 * Runs the page's steps for sites behind NAT, until HTTPS answers.
 *
 * @param {Reader} reader
 * @param {PageBlocks} page
 */
export async function followWebApps(reader, page) {
  const { leader, computer, sites, type } = reader;
  const next = () => type(providerVariables + page.take('on your computer'));
  await next();
  const naming = page.take('on your computer, for the host names');
  for (const { name } of sites) await type(naming.replaceAll('site-1', name));
  await save(computer, 'certificates.yaml', page.take('certificates.yaml'));
  await save(computer, 'renew.sh', page.take('renew.sh').replace(/(?<=--server )\S+/, directoryUrl));
  const confirming = page.take('on the leader, for each site');
  for (const { name } of sites) {
    const [show = '', rename = ''] = confirming.replaceAll('site-1', name).split('\n');
    await leader.type(rename.replace('FINGERPRINT', find(/\b[0-9a-f]{64}\b/, await leader.type(show))));
  }
  await next();
  await type(page.take('on your computer, to turn on HTTPS').replace(/^.*# only for a public server\n/m, ''));
  for (const member of sites) await servesNewest(reader, member);
}

/** @param {Scene} scene */
async function tryOrdinaryDay({ leader, type, renew }) {
  await type('seedling-ctl set greeting hello --try-on site-1 --bake 1h');
  const before = await leader.ask('history');
  await renew();
  assert.deepEqual(await leader.ask('history'), before);
  assert.doesNotMatch((await leader.attempt(status)).output, /certificate-ends/);
}

/** @param {Scene} scene */
async function tryKeyInCertificate({ leader, first, type, renew }) {
  const files = filesOf(first);
  const before = await leader.ask('history');
  await type(`cp ${files}.crt good; cat ${files}.key >>${files}.crt`);
  assert.match((await renew(1)).output, /private key/);
  assert.deepEqual(await leader.ask('history'), before);
  await type(`mv good ${files}.crt`);
}

/** @param {Scene} scene */
async function tryStoppedRenewals({ leader, sites, type, renew }) {
  // The machines share the real clock, so older certificates take the place of lego's.
  for (const member of sites) {
    const [files, name] = [filesOf(member), `*.${member.name}.example.org`];
    await type(`openssl req -new -key ${files}.key -subj '/CN=${name}' -addext 'subjectAltName=DNS:${name}' -out request
      ${signing('77 days ago', '13 days')} -selfsign -keyfile ${files}.key -in request -out ${files}.crt`);
  }
  await leader.run('chmod 600 /etc/pebble.crt');
  await renew(1);
  await leader.run('chmod 644 /etc/pebble.crt');
  await leader.shows(status, /certificate-ends/);
}

/** @param {Scene} scene */
async function tryMissedPublish(scene) {
  const { leader, first, second, renew } = scene;
  const instance = "systemctl show -P InvocationID 'forum@*'";
  const before = await first.run(instance);
  await leader.run('systemctl stop seedlingd');
  await renew(1);
  const renewed = leader.read(`${filesOf(first)}.crt`);
  await second.cutPower();
  await leader.run('systemctl start seedlingd');
  await renew();
  assert.equal(leader.read(`${filesOf(first)}.crt`), renewed);
  await servesNewest(scene, first);
  assert.equal(await first.run(instance), before);
  assert.doesNotMatch((await leader.attempt(status)).output, /certificate-ends/);
  await second.boot();
  await servesNewest(scene, second);
  // The trial has outlasted the renewals.
  await leader.run('seedling-ctl trial promote --accept not-passed');
}
