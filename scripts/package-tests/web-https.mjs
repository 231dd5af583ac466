/**
 * The recipe https before a service and a PHP site, under load. The service has the guide's worker and timer.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:https';
import { home, say, tryEach } from './machines.mjs';
import { bare, php } from './web-programs.mjs';
import { appAt, fromGuide, fromReference, hostOf, ipv6Of, setUp, setUpAuthority } from './web-scene.mjs';

/** @typedef {Awaited<ReturnType<typeof setUpApps>>} Scene */

const status = "curl -sS -o /dev/null -w '%{http_code} %{redirect_url}'";
const servedCertificate = `openssl s_client -connect ${hostOf('shop')}:443 2>&1 | sed -n 's/^subject=CN *= *//p'`;
const processes = "systemctl show -P MainPID nginx 'shop@*' shop-worker";

/** @type {import('./web-scene.mjs').Part} */
export async function tryHttps(site, image, repository) {
  const scene = await setUpApps(await setUp(site, image, repository));
  await tryEach(site, {
    'port 443 serves only apps with names, and port 80 redirects only those names': () => tryNames(scene),
    'IPv6 and HTTP/2 are served, and no cipher without forward secrecy': () => tryProtocols(scene),
    'blanks among the names do no harm, and www is redirected': () => tryMoreNames(scene),
    "a certificate without an app's name is refused, until the app has given that name up": () =>
      tryDroppedName(scene),
    'an app sees its visitor, and uploads, cookies, events and WebSockets pass': () => tryPassing(scene),
    'no request fails in a good and a bad release, and the worker and the timer follow': () =>
      tryReleases(scene),
    'no request fails in a renewal and six bad certificates, and nothing restarts': () =>
      tryCertificates(scene),
    'a private authority takes over as the guide says, and without its root no abort brings it back': () =>
      tryAuthorities(scene),
    'only root reads the key': () => tryKey(scene),
    'the plain ports refuse other machines': () => tryLoopback(scene),
    'https works beside another default site': () => tryOtherDefault(scene),
    'a machine without IPv6 serves IPv4': () => tryWithoutIpv6(scene),
    'a certificate that ends in place blocks no boot, repair, release or successor': () => tryEnding(scene),
    'an app and https can each be retired before the other': () => tryRetiring(scene),
  });
  say(`the recipes failed 0 of ${scene.total.sent} requests over HTTPS`);
}

/** One app comes before https, and one after it. @param {import('./web-scene.mjs').Scene} scene */
async function setUpApps(scene) {
  const authority = await setUpAuthority(scene, ['shop', 'wiki', 'long'.repeat(15)]);
  const [shop, wiki, https] = [
    appAt(scene, 'shop', 443),
    appAt(scene, 'wiki', 443),
    appAt(scene, 'https', 443),
  ];
  await scene.type(`seedling-ctl apps new shop --from web-service; seedling-ctl apps new wiki --from web-site
    ${fromGuide('on your computer, for the host names')}`);
  shop.addToRender(fromReference('at the end of render, for a worker and a timer'));
  shop.edit('.yaml', 'within:', 'for: 5s, within:');
  shop.edit('.yaml', 'hourly', '*:*:0/2');
  shop.edit('.yaml', /(?<=start-seconds, default_value: )"30"/, '"10"');
  await shop.deploy(bare('1'));
  await authority.issue('first');
  await authority.publish('first');
  assert.doesNotMatch(await https.deploy(), /warning/);
  await wiki.deploy({
    ...php('1'),
    'seen.php': '<?php echo "$_SERVER[HTTPS] $_SERVER[HTTP_HOST] $_SERVER[REMOTE_ADDR]";',
  });
  return { ...scene, ...authority, shop, wiki, https };
}

/** @param {Scene} scene @param {string} release */
async function assertWorkers({ member }, release) {
  for (const file of ['/srv/shop/data/worker', '/srv/shop/data/job']) {
    assert.doesNotMatch(await member.run(`cat ${file}; : >${file}`), /bad/);
    await member.shows(`head -n 1 ${file}`, new RegExp(`^code ${release}, file ${release}\n$`));
  }
}

/** @param {Scene} scene */
async function tryNames({ leader, member, type, shop, wiki }) {
  for (const host of [hostOf('wiki'), 'wiki', 'site-1', '127.0.0.1:8090', '_'])
    assert.equal(await leader.run(`${status} -H 'Host: ${host}' ${shop.url}`), '404');
  assert.equal(await leader.run(`${status} ${hostOf('shop')}/a?b`), `308 ${shop.url}a?b`);
  assert.match(await leader.run(`curl -fsS ${member.address}`), /Welcome to nginx/);
  const { output } = await type(`seedling-ctl set wiki-names ${hostOf('SHOP')} --on site-1 --wait`, 4);
  assert.match(output, /is listed in .*shop/);
  await type(`seedling-ctl set wiki-names ${hostOf('wiki')} --on site-1 --wait`);
  assert.equal(await leader.run(`curl -fsS ${wiki.url}seen.php`), `on ${hostOf('wiki')} ${leader.address}`);
}

/** @param {Scene} scene */
async function tryProtocols({ leader, member, type, shop, publish }) {
  const host = hostOf('shop');
  for (const address of [member.address, `[${ipv6Of(member)}]`]) {
    const route = `--connect-to ::${address}:`;
    assert.equal(await leader.run(`${status} ${route} ${host}/a`), `308 ${shop.url}a`);
    assert.equal(
      await leader.run(`curl -fsS -w '%{http_version}' ${route} ${shop.url}`),
      'code 1, file 1\n2',
    );
    assert.equal(await leader.run(`${status} -k ${route} https://unknown.example.org`), '404');
  }
  // Only a key of RSA has ciphers without forward secrecy.
  await type(
    `openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=rsa -addext subjectAltName=DNS:${hostOf('*')} -keyout rsa.key -out rsa.crt`,
  );
  await publish('rsa', { chain: '' });
  for (const name of [host, 'unknown.example.org']) {
    const hello = `openssl s_client -connect ${member.address}:443 -servername ${name} -tls1_2 -cipher`;
    assert.match(await leader.run(`${hello} ALL`), /Cipher is ECDHE-RSA/);
    assert.match((await leader.attempt(`${hello} kRSA`)).output, /handshake failure/);
  }
  await publish('first');
}

/** @param {Scene} scene */
async function tryMoreNames({ leader, member, type, shop, issue, publish }) {
  const [host, www] = [hostOf('shop'), hostOf('www.shop')];
  await issue('www', { hosts: [hostOf('*'), www] });
  await publish('www');
  await type(`printf '\n %s \n\n%s\t\n' ${host} ${www} | seedling-ctl set https-names - --on site-1 --wait
    printf '%s\n' ${host} ${www} | seedling-ctl set shop-names - --on site-1 --wait`);
  shop.edit('.nginx.conf', /^ {2}client_max_body_size/m, `${fromReference('in NAME.nginx.conf, for www')}$&`);
  await shop.deploy();
  const visit = `curl -fsSL -w '%{url_effective}' --connect-to ::${member.address}:`;
  for (const name of [host, www])
    assert.equal(await leader.run(`${visit} ${name}/a?b`), `code 1, file 1\n${shop.url}a?b`);
  const { output } = await type(`seedling-ctl set https-names ${host}. --on site-1 --wait`, 1);
  assert.match(output, /does not match the pattern/);
}

/** The shop still lists www, which the certificate `first` lacks. @param {Scene} scene */
async function tryDroppedName({ leader, member, type, shop, publish }) {
  await shop.serves(['1'], async () => {
    assert.match(await publish('first', { exitCode: 4 }), /lacks www\.shop\.\S+ which the app shop lists/);
    await leader.run(`curl -fsS --connect-to ::${member.address}: https://${hostOf('www.shop')}`);
    await type(`seedling-ctl set shop-names ${hostOf('shop')} --on site-1`);
    await leader.shows(servedCertificate, /^first\n$/);
    await type('seedling-ctl rollout --wait');
  });
}

/** @param {Scene} scene */
async function tryPassing({ leader, member, shop }) {
  const sent = `-H 'X-Forwarded-For: 10.0.0.1' -H 'Cookie: a=${'x'.repeat(9_000)}' --data-binary @-`;
  const seen = JSON.parse(await leader.run(`head -c 5000000 /dev/zero | curl -fsS ${sent} ${shop.url}seen`));
  assert.deepEqual(
    [seen['x-forwarded-proto'], seen.host, seen['x-forwarded-for'], seen.bytes],
    ['https', hostOf('shop'), leader.address, 5_000_000],
  );
  const options = {
    host: member.address,
    ca: leader.read(`${home}/authority.crt`),
    signal: AbortSignal.timeout(30_000),
  };
  const headers = { host: hostOf('shop') };
  const [events] = await once(get({ ...options, headers, path: '/events' }), 'response');
  assert.equal(String(await once(events, 'data')), 'data: first\n\n');
  events.destroy();
  const upgrade = get({ ...options, headers: { ...headers, connection: 'upgrade', upgrade: 'websocket' } });
  const [, socket] = await once(upgrade, 'upgrade', options);
  socket.write('echo');
  assert.equal(String(await once(socket, 'data', options)), 'echo');
  socket.destroy();
}

/** @param {Scene} scene */
async function tryReleases(scene) {
  const { member, shop, wiki } = scene;
  await member.run('touch /srv/shop/data/hold');
  await member.shows('cd /srv/shop/data; ls held && : >job', /^held/);
  await shop.serves(['1', '2'], () =>
    wiki.serves(['1', '2'], async () => {
      await shop.deploy(bare('2'));
      await member.run('rm /srv/shop/data/hold');
      // The long job has outlived its release, and still has its files.
      await member.shows('cat /srv/shop/data/job', /^code 1, file 1\ncode 2/);
      await assertWorkers(scene, '2');
      await wiki.deploy(php('2'));
      await shop.deploy(bare('bad', 'response.statusCode = 500;'), 4);
      await wiki.deploy(php('bad', 'missing();'), 4);
      await assertWorkers(scene, '2');
    }),
  );
  // This release fails only its last check, after it has had the visitors for some seconds.
  const late = 'global.checks = (global.checks ?? 0) + 1; if (checks > 9) response.statusCode = 500;';
  assert.match(await shop.deploy(bare('bad', late), 4), /port 8080 gave 500/);
  await assertWorkers(scene, '2');
  await shop.deploy({ ...bare('2'), 'worker.js': 'missing();' }, 4);
  await shop.deploy(bare('2'));
  await wiki.deploy(php('2'));
}

/** @param {Scene} scene */
async function tryCertificates(scene) {
  const { leader, member, type, shop, wiki, issue, publish } = scene;
  await member.run(
    `echo '${leader.read(`${home}/authority.crt`)}' >/usr/local/share/ca-certificates/public.crt; update-ca-certificates`,
  );
  await type(
    'openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=intermediate -keyout private.key -out private.crt',
  );
  await issue('unknown', { issuer: 'private' });
  await issue('renewed', { hosts: [hostOf('*')] });
  await issue('ended', { to: 'yesterday' });
  await issue('narrow', { hosts: [hostOf('shop')] });
  const before = await member.run(processes);
  await shop.serves(['2'], () =>
    wiki.serves(['2'], async () => {
      for (const { name, said, ...options } of [
        { name: 'renewed', said: /site-1/ },
        { name: 'ended', exitCode: 4, said: /ended on .*this machine's time is \w+ +\d+ \d\d:/ },
        { name: 'first', key: 'narrow', exitCode: 4, said: /the key does not fit/ },
        { name: 'narrow', exitCode: 4, said: /lacks the name wiki/ },
        { name: 'renewed', chain: '', exitCode: 4, said: /the chain lacks/ },
        { name: 'first', chain: 'private.crt', exitCode: 4, said: /the chain lacks/ },
        {
          name: 'unknown',
          chain: 'private.crt',
          exitCode: 4,
          said: /roots trust the served.*update-ca-certificates/,
        },
      ]) {
        assert.match(await publish(name, options), said);
        assert.equal(await leader.run(servedCertificate), 'renewed');
        await assertWorkers(scene, '2');
      }
    }),
  );
  assert.equal(await member.run(processes), before);
  await publish('renewed');
}

/** @param {Scene} scene */
async function tryAuthorities({ leader, member, type, publish }) {
  leader.write(`${home}/roots.yaml`, fromReference('roots.yaml'));
  await type('cp private.crt root.crt; seedling-ctl apps deploy roots.yaml --on sites');
  await publish('unknown', { chain: 'private.crt' });
  assert.equal(await leader.run(servedCertificate), 'unknown');

  await type('seedling-ctl unset app-roots --on sites --wait');
  await member.run(
    'cd /usr/local/share/ca-certificates; find -type f ! -name public.crt -delete; update-ca-certificates --fresh',
  );
  await publish('first', { options: '--try-on site-1 --bake 1h' });
  await member.shows('openssl x509 -in /etc/nginx/grove-https-served.pem -noout -subject', /first/);
  await type('seedling-ctl trial abort');
  await leader.shows('seedling-ctl apps fleet https', /roots trust the served/);
  assert.equal(await leader.run(servedCertificate), 'first');
  await publish('renewed');
  assert.equal(await leader.run(servedCertificate), 'renewed');
}

/** @param {Scene} scene */
async function tryOtherDefault({ leader, member, shop, publish }) {
  const file = '/etc/nginx/sites-enabled/other';
  member.write(
    '/etc/nginx/other.pem',
    leader.read(`${home}/private.crt`) + leader.read(`${home}/private.key`),
  );
  member.write(
    file,
    `server { listen 443 ssl default_server; listen [::]:443 ssl default_server;
      ssl_certificate other.pem; ssl_certificate_key other.pem; return 410; }`,
  );
  await publish('first');
  assert.equal(await leader.run(`${status} ${shop.url}`), '200');
  assert.equal(await leader.run(`${status} -k https://${member.address}`), '410');
  await member.run(`rm ${file}`);
  await publish('renewed');
}

/** @param {Scene} scene */
async function tryWithoutIpv6({ leader, member, shop, publish }) {
  const renewsAndServes = async (/** @type {string} */ name) => {
    await member.run('systemctl restart nginx');
    await publish(name);
    assert.equal(await leader.run(`${servedCertificate}; ${status} ${shop.url}`), `${name}\n200`);
  };
  await member.run('sysctl net.ipv6.conf.all.disable_ipv6=1');
  await renewsAndServes('first');

  // The machines share one kernel. One without IPv6 refuses such sockets, and has no options for them.
  const units = '/run/systemd/system';
  for (const unit of ['nginx', 'seedling-helper'])
    member.write(
      `/root/${unit}.service.d/no-ipv6.conf`,
      '[Service]\nRestrictAddressFamilies=~AF_INET6\nTemporaryFileSystem=/proc/sys/net\n',
    );
  await member.run(
    `mv *.service.d ${units}; systemctl daemon-reload; systemctl stop seedling-helper.service`,
  );
  assert.match(
    (await member.attempt('systemctl restart nginx || journalctl -n 20 -u nginx')).output,
    /Address family not supported/,
  );
  await member.run("sed -i '/listen .::/d' /etc/nginx/sites-available/default");
  await renewsAndServes('renewed');
}

/** @param {Scene} scene */
async function tryKey({ leader, member }) {
  const lines = ['first', 'renewed', 'narrow'].map(
    (name) => leader.read(`${home}/${name}.key`).split('\n')[2] ?? '',
  );
  const search = `grep -rlsF -D skip -e ${lines.join(' -e ')} /etc /run /srv /tmp /usr/local /var/{lib,log,tmp}`;
  const files = (await member.attempt(search)).stdout.split('\n');
  assert.ok(files.includes('/etc/nginx/grove-https.pem'));
  // The journal for the undo has the key encoded.
  files.push(await member.run('ls /var/lib/seedling-helper/users/root/journal/https.json'));
  for (const user of ['www-data', 'grove-shop', 'seedling'])
    for (const file of files) await member.run(`runuser -u ${user} -- test ! -r ${file}`);
  const logs =
    (await member.run('journalctl -a; seedling-ctl apps logs https')) +
    (await leader.run('seedling-ctl diagnose https --on site-1'));
  assert.ok(!lines.some((line) => logs.includes(line)));
}

/** @param {Scene} scene */
async function tryLoopback({ leader, member, type }) {
  const master = await member.run('cat /run/nginx.pid');
  for (const [app, port] of Object.entries({ shop: 8080, wiki: 8090 })) {
    assert.equal(await leader.run(`${status} ${hostOf(app)}:${port}`), '200');
    await type(fromGuide('on your computer, to close the plain port').replace('shop', app));
    assert.equal(await leader.run(`${status} ${hostOf(app)}:${port}`), '403');
    assert.equal(await member.run(`${status} 127.0.0.1:${port}`), '200');
    assert.equal(await leader.run(`${status} https://${hostOf(app)}`), '200');
  }
  assert.equal(await member.run('cat /run/nginx.pid'), master);
}

/** @param {Scene} scene */
async function tryEnding(scene) {
  const { leader, member, type, shop, wiki, issue, publish } = scene;
  await issue('short', { to: '30 seconds' });
  await publish('short');
  await leader.shows(`curl -sS ${shop.url}`, /certificate has expired/);
  await member.reboot();
  await assertWorkers(scene, '2');
  await member.run('rm /etc/nginx/grove-https.pem');
  await type('seedling-ctl restart https --on site-1 --wait');
  wiki.edit('.nginx.conf', '100m', '99m');
  await wiki.deploy(php('3'));
  assert.equal(await leader.run(`curl -kfsS ${wiki.url}`), 'code 3, file 3');

  // As for a machine whose clock is behind: the refusal ends by itself.
  await issue('early', { from: '25 seconds' });
  await publish('early', { options: '' });
  await member.shows('seedling-ctl apps logs https', /not valid before .*this machine's time/);
  await leader.shows(`curl -fsS ${shop.url}`, /^code 2/);
}

/** @param {Scene} scene */
async function tryRetiring({ leader, member, type, shop, wiki, https }) {
  await shop.retire();
  assert.equal(await leader.run(`${status} ${shop.url}`), '404');
  assert.equal(await member.run("systemctl list-units --no-legend --state active,activating 'shop*'"), '');

  await member.run('rm /etc/nginx/sites-enabled/default');
  await type('seedling-ctl unset wiki-loopback --on sites --wait');
  assert.equal(await leader.run(`${status} ${member.address}`), '404');
  wiki.edit('.yaml', '8090', '80');
  await wiki.deploy();
  assert.equal(await leader.run(`${status} ${hostOf('wiki')}`), `308 ${wiki.url}`);

  await https.retire();
  await member.shows(
    "nginx -qt; ss -Hltn 'sport = 443'; find /etc/nginx /srv /usr/local -name '*https*'",
    /^$/,
  );
  assert.equal(await leader.run(`${status} ${hostOf('wiki')}`), '200');
}
