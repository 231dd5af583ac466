/**
 * A public server that gets its own certificate. Pebble on the leader's machine is the authority, and that
 * machine's /etc/hosts is the DNS. The machines have a network of their own, so certbot can reach no other
 * server.
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { home, say, tryEach } from './machines.mjs';
import { bare } from './web-programs.mjs';
import { appAt, fromGuide, fromReference, hostOf, ipv6Of, setUp, setUpAuthority } from './web-scene.mjs';

/** @typedef {Awaited<ReturnType<typeof setUpServer>>} Scene */

const work = '/srv/.https.certbot';
const lineage = '/etc/letsencrypt/live/grove-https';
const health = 'seedling-ctl apps fleet https';
const byHand = (/** @type {string} */ step, names = hostOf('shop')) =>
  `APP=https PARAM_NAMES='${names}' /usr/local/sbin/grove-https ${step}`;

/** @type {import('./web-scene.mjs').Part} */
export async function tryCertbot(site, image, repository) {
  const scene = await setUpServer(await setUp(site, image, repository));
  await tryEach(site, {
    'the guide gives a public server its own certificate, once its name is in the DNS': () => tryFirst(scene),
    'no request fails while a new name is late, and certbot tries within the limits': () =>
      tryLateName(scene),
    "a list without an app's name is refused, and both lists can drop a name together": () =>
      tryDroppedName(scene),
    'a certificate of a staging server replaces no working one, and retry gets a real one': () =>
      tryStaging(scene),
    'a wildcard is refused, and a certificate of the site wins until it is unset': () => tryBothWays(scene),
    "https is unhealthy when renewals have stopped, until certbot's timer renews": () => tryTimer(scene),
    'a placeholder is unhealthy, and an app on port 80 lets the challenge pass': () => tryPlaceholder(scene),
    'retiring https ends the renewals': () => tryRetiring(scene),
  });
  say(`certbot's certificates failed 0 of ${scene.total.sent} requests`);
}

/** @param {import('./web-scene.mjs').Scene} scene */
async function setUpServer(scene) {
  const { leader, member, type } = scene;
  const authority = await setUpAuthority(scene, ['shop']);
  const pebble = {
    listenAddress: `${leader.address}:14000`,
    managementListenAddress: `${leader.address}:15000`,
    certificate: '/etc/pebble.crt',
    privateKey: '/etc/pebble.key',
    httpPort: 80,
    tlsPort: 443,
  };
  leader.write('/etc/pebble.json', JSON.stringify({ pebble }));
  leader.write('/etc/apt/sources.list', member.read('/etc/apt/sources.list'));
  // Go's own resolver keeps /etc/hosts for five seconds, and would miss a name that a scene has just added.
  // GODEBUG gives Pebble the C library's resolver, which reads /etc/hosts at each look-up.
  await leader.run(`apt-get -qq update; apt-get -qq install pebble
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pebble -addext subjectAltName=IP:${leader.address} -keyout /etc/pebble.key -out /etc/pebble.crt
    systemd-run -u pebble -E GODEBUG=netdns=cgo -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 -E PEBBLE_AUTHZREUSE=0 pebble -config /etc/pebble.json`);
  const fetchRoot = `curl -fsS --cacert /etc/pebble.crt https://${pebble.managementListenAddress}/roots/0`;
  await leader.shows(fetchRoot, /END CERTIFICATE/);
  await leader.run(`${fetchRoot} >>${home}/authority.crt`);
  member.write('/usr/local/share/ca-certificates/pebble.crt', leader.read('/etc/pebble.crt'));
  member.write('/etc/letsencrypt/cli.ini', `server = https://${pebble.listenAddress}/dir\n`);

  await type(`rm https.yaml; seedling-ctl apps new shop --from web-service
    ${fromGuide('on your computer, for the host names')}`);
  const shop = appAt(scene, 'shop', 443);
  await shop.deploy(bare('1'));
  return {
    ...scene,
    ...authority,
    shop,
    /** The certificate that a visitor gets. */
    served: async () =>
      new X509Certificate(
        await leader.run(`openssl s_client -connect ${member.address}:443 -servername ${hostOf('shop')}`),
      ),
    orders: async () => Number(await leader.run("journalctl -u pebble | grep -c 'Added order'")),
    setNames: (/** @type {string[]} */ apps, exitCode = 0) =>
      type(
        `printf '%s\\n' '${apps.map(hostOf).join("' '")}' | seedling-ctl set https-names - --kind multiline --on site-1 --wait`,
        exitCode,
      ),
    retry: (exitCode = 0) => type('seedling-ctl retry https --on site-1 --wait', exitCode),
  };
}

/** @param {Scene} scene */
async function tryFirst({ leader, type, shop, retry }) {
  await leader.run(`cp /etc/hosts hosts; sed -i /${hostOf('shop')}/d /etc/hosts`);
  await type(fromGuide('on your computer, for a public server'));
  const { output } = await type(fromGuide('on your computer, to turn on HTTPS'), 4);
  assert.match(output, /certbot failed, and tries again after .*shop\.site-1/);
  await leader.run('cp hosts /etc/hosts');
  await retry();
  assert.equal(await leader.run(`curl -fsS ${shop.url}`), 'code 1, file 1');
  const https = `${home}/https.yaml`;
  leader.write(https, leader.read(https).replace('every: 1m', 'every: 3s'));
  await type('seedling-ctl apps deploy https.yaml');
}

/** @param {Scene} scene */
async function tryLateName({ leader, member, shop, served, orders, setNames, retry }) {
  const [first, before] = [await served(), await orders()];
  await shop.serves(['1'], async () => {
    // Four tries have just failed, so the next is the last of this hour.
    await member.run(`yes $EPOCHSECONDS | head -n 4 >${work}/failed-times`);
    assert.match((await setNames(['shop', 'LATE'], 4)).output, /certbot failed.*late\.site-1/);
    const worker = await member.run('pgrep -n nginx');
    assert.match((await retry(4)).output, /certbot failed.*late\.site-1/);
    assert.equal(await member.run('pgrep -n nginx'), worker, 'a pause reloads nothing');
    assert.equal(await orders(), before + 1);
    assert.equal((await served()).fingerprint, first.fingerprint);

    // Two hours after the sixth failure for the same names, only "retry" ends the pause.
    const names = `${hostOf('late')},${hostOf('shop')}`;
    await member.run(
      `cd ${work}; yes ${names} | head -n 6 >failed-names; perl -lpi -e '$_ -= 7200' failed-times`,
    );
    assert.equal((await member.attempt(byHand('check', names.replace(',', ' ')))).status, 75);
    await leader.run(`echo ${ipv6Of(member)} ${hostOf('late')} >>/etc/hosts`);
    await retry();
    assert.equal(
      await leader.run(`curl -sS -o /dev/null -w '%{http_code}' https://${hostOf('late')}`),
      '404',
    );
    await setNames(['shop']);
    assert.equal((await served()).subjectAltName, `DNS:${hostOf('shop')}`);
  });
}

/** @param {Scene} scene */
async function tryDroppedName({ leader, member, type, shop, served, orders, setNames }) {
  const [host, wiki] = [hostOf('shop'), hostOf('wiki')];
  const adding = fromGuide('on your computer, to add a name');
  const [first, before] = [await served(), await orders()];
  await leader.run(`cp /etc/hosts hosts; echo ${member.address} ${wiki} >>/etc/hosts`);
  await shop.serves(['1'], async () => {
    assert.match((await setNames(['wiki'], 4)).output, /lacks shop\.site-1\S+ which the app shop lists/);
    assert.deepEqual([(await served()).fingerprint, await orders()], [first.fingerprint, before]);

    await type(adding + adding.replace('https-names', 'shop-names'));
    assert.equal(await leader.run(`curl -fsS https://${wiki}`), 'code 1, file 1');
    leader.write(`${home}/fewer-names.yaml`, fromReference('fewer-names.yaml'));
    await type('seedling-ctl apply fewer-names.yaml --wait');
    assert.equal((await served()).subjectAltName, `DNS:${host}`);
  });
  await leader.run('cp hosts /etc/hosts');
}

/**
 * A second Pebble stands in for the staging server. Its issuer's name is fixed in the program, so a copy gets
 * another. @param {Scene} scene
 */
async function tryStaging({ leader, member, shop, served, setNames, retry }) {
  const ini = '/etc/letsencrypt/cli.ini';
  const real = member.read(ini);
  await leader.run(`sed 's/Pebble Intermediate CA/(STAGING) Intermediate/' /usr/bin/pebble >/usr/local/bin/staging
    chmod +x /usr/local/bin/staging; sed 's/000"/001"/g' /etc/pebble.json >/etc/staging.json
    systemd-run -E PEBBLE_VA_ALWAYS_VALID=1 -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 staging -config /etc/staging.json`);
  await leader.shows(`curl -fsS --cacert /etc/pebble.crt https://${leader.address}:14001/dir`, /newOrder/);
  const first = await served();
  await shop.serves(['1'], async () => {
    member.write(ini, real.replace('14000', '14001'));
    const { output } = await setNames(['shop', 'test'], 4);
    assert.match(output, /a staging server has issued a test certificate.*cli\.ini/);
    await member.run(`openssl x509 -in ${lineage}/cert.pem -noout -issuer | grep -F '(STAGING)'`);
    assert.equal((await served()).fingerprint, first.fingerprint);

    member.write(ini, real);
    await leader.run(`echo ${member.address} ${hostOf('test')} >>/etc/hosts`);
    await retry();
    assert.equal(
      await leader.run(`curl -sS -o /dev/null -w '%{http_code}' https://${hostOf('test')}`),
      '404',
    );
    assert.match(member.read('/etc/letsencrypt/renewal/grove-https.conf'), /^server = .*:14000/m);
    await setNames(['shop']);
  });
}

/** @param {Scene} scene */
async function tryBothWays({ leader, member, type, shop, issue, publish, served, orders, setNames, retry }) {
  const unset = (/** @type {number} */ exitCode) => {
    leader.write(`${home}/own.yaml`, 'members: {site-1: {unset: [https-certificate, https-key]}}\n');
    return type('seedling-ctl apply own.yaml --wait', exitCode);
  };
  const [own, before] = [await served(), await orders()];
  await issue('given', { hosts: [hostOf('*')] });
  await shop.serves(['1'], async () => {
    assert.match((await setNames(['*'], 4)).output, /cannot prove a wildcard/);
    await publish('given');
    await member.run('certbot renew --force-renewal --no-random-sleep-on-renew');
    assert.equal((await served()).subject, 'CN=given');
    await unset(0);
    assert.equal((await served()).fingerprint, own.fingerprint);
    assert.equal(await orders(), before);

    await publish('given');
    await setNames(['shop', 'wiki']);
    assert.match((await unset(4)).output, /certbot failed.*wiki\.site-1/);
    assert.equal((await served()).subject, 'CN=given');
    await leader.run(`echo ${member.address} ${hostOf('wiki')} >>/etc/hosts`);
    await retry();
    assert.match((await served()).issuer, /Pebble/);
    await setNames(['shop']);
  });
}

/** @param {Scene} scene */
async function tryTimer({ leader, member, type, shop, issue, served }) {
  /** The machines share the real clock, so an older certificate takes the place of certbot's. */
  const age = async (/** @type {string} */ from, /** @type {string} */ to) => {
    // certbot also renews the name in the subject.
    const name = hostOf('shop');
    await issue(name, { from, to });
    const [certificate, key, chain] = [`${name}.crt`, `${name}.key`, 'intermediate.crt'].map((file) =>
      leader.read(`${home}/${file}`),
    );
    for (const [file, text] of Object.entries({
      cert: certificate,
      privkey: key,
      chain,
      fullchain: `${certificate}${chain}`,
    }))
      await member.run(`echo '${text}' >${lineage}/${file}.pem`);
    await member.run(byHand('renewed'));
    return member.attempt(byHand('probe'));
  };
  const instance = "systemctl show -P MainPID nginx 'shop@*'";
  const before = await member.run(instance);
  await shop.serves(['1'], async () => {
    assert.equal((await age('4 days ago', '2 days')).status, 0);
    assert.equal((await age('75 days ago', '15 days')).status, 0);
    assert.equal((await age('77 days ago', '13 days')).status, 1);
    await leader.shows(health, /certbot has not renewed/);
    assert.equal(await member.run('systemctl is-active certbot.timer'), 'active');
    member.write(
      '/etc/systemd/system/certbot.timer.d/soon.conf',
      '[Timer]\nOnActiveSec=1\nRandomizedDelaySec=0\nAccuracySec=1\n',
    );
    await member.run('systemctl daemon-reload; systemctl restart certbot.timer');
    await member.shows('seedling-ctl apps list', /^https +idle(?!.*unhealthy)/m);
    assert.match((await served()).issuer, /Pebble/);
  });
  assert.equal(await member.run(instance), before);
  assert.match((await type('seedling-ctl diagnose https --on site-1')).output, /certbot\.service/);
  await member.run('rm -r /etc/systemd/system/certbot.timer.d');
  await member.reboot();
  await leader.shows(`curl -fsS ${shop.url}`, /^code 1/);
}

/** @param {Scene} scene */
async function tryPlaceholder({ leader, member, type, shop, served, retry }) {
  await member.run('rm /etc/nginx/sites-enabled/default');
  shop.edit('.yaml', '8080', '80');
  await shop.deploy();
  await type(fromGuide('on your computer, to close the plain port'));
  await member.run('certbot delete -n --cert-name grove-https; rm /etc/nginx/grove-https-served.pem');
  await leader.run(`cp /etc/hosts hosts; sed -i /${hostOf('shop')}/d /etc/hosts`);
  await type('seedling-ctl restart https --on site-1 --wait', 4);
  assert.equal((await served()).subject, 'CN=placeholder');
  await leader.shows(health, /certbot/);
  const probe = await member.attempt(byHand('probe'));
  assert.match(probe.output, /no certificate for https-names yet/);
  await leader.run('cp hosts /etc/hosts');
  await retry();
  assert.equal(await leader.run(`curl -fsSL ${hostOf('shop')}`), 'code 1, file 1');
}

/** @param {Scene} scene */
async function tryRetiring(scene) {
  await appAt(scene, 'https', 443).retire();
  await scene.member.shows("nginx -qt; find /etc/nginx /srv /usr/local -name '*https*'", /^$/);
  assert.match(await scene.member.run('certbot renew --force-renewal'), /No renewals were attempted/);
}
