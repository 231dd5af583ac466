/**
 * A leader and a site behind two NATs, with a hub between them: services are diagnosed and restarted from the
 * leader.
 */
import assert from 'node:assert/strict';
import { Router, say } from './machines.mjs';
import { openPage } from './open-page.mjs';
import { assign } from './storage.mjs';

const password = 'k8Zq-Vw3x-T7pL-9sRd';
const unit = `[Service]
EnvironmentFile=/etc/default/shop
ExecStart=/bin/sh -c 'echo "login with $PASSWORD"; exec sleep infinity'
[Install]
WantedBy=multi-user.target
`;
const shop = `app: shop
user: root
params: [{ name: password, secret: true, required: true }]
follow: { password: shop-password }
render: [{ target: /etc/default/shop, mode: '0600', template: 'PASSWORD={{password}}' }]
on_change: [sh, -c, 'echo $REASON >>/srv/runs']
restart: { unit: shop }
confirm: { command: [systemctl, is-active, shop], for: 2s }
diagnose: [sh, -c, 'journalctl -u shop -n 200; df -h']
`;

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 */
export async function tryOneSite(site, image) {
  const office = await site.boot('office', 74, image, new Router(71));
  const hub = await site.boot('hub', 73, image);
  const clinic = await site.boot('clinic-7', 75, image, new Router(72));
  await office.run("seedling-ctl init --label office; ssh-keygen -q -t ed25519 -N '' -f signing");
  const { invite } = await office.ask(
    `invite ${await hub.run('seedling-ctl fingerprint')} hub --at ${hub.address}:7891`,
  );
  await hub.run(`seedling-ctl join ${invite}`);
  const token = await office.run('seedling-ctl token create --uses 1');
  clinic.write('signing.pub', office.read('signing.pub'));
  clinic.write('/etc/systemd/system/shop.service', unit);
  await clinic.run(`seedling-ctl apps trust signing.pub; systemctl enable shop
    echo SEEDLING_JOIN=${token} >/etc/default/seedlingd; systemctl restart seedlingd`);
  await office.shows('seedling-ctl --json members clinic-7', /"heard_through": *"hub"/);
  await office.run(`seedling-ctl set shop-password ${password} --kind password --on clinic-7`);
  await assign(office, clinic, 'shop', shop, '--wait');

  const diagnose = 'seedling-ctl diagnose shop --on clinic-7';
  await clinic.shows('journalctl -u shop', new RegExp(password));
  assert.match(await office.run(diagnose), /login with \[secret\]\n.*Filesystem/s);
  for (const machine of [office, hub, clinic])
    assert.doesNotMatch(
      await machine.run("journalctl -u 'seedling*'; grep -rah 'login with' /var/lib/seedling* || true"),
      /login with/,
    );
  say("a signed app's journal comes through the hub without its secret, and is in no log or file of Grove");

  for (const [app, field, user] of [
    ['system', 'user: www-data', 'www-data'],
    ['local', '', 'seedling'],
  ]) {
    clinic.write('app.yaml', `app: ${app}\ndiagnose: [id, -un]\n${field}\n`);
    await clinic.run('seedling-ctl apps apply app.yaml');
    assert.equal(await office.run(`seedling-ctl diagnose ${app} --on clinic-7`), user);
  }
  say('a system app and a local app are diagnosed as their users');

  const program = await clinic.run('find /usr/lib/grove -name seedling-helper.js');
  await clinic.run(`mv ${program} helper.js; echo 'throw new Error("a flipped bit")' >${program}
    systemctl stop seedling-helper.service`);
  await office.shows(diagnose, /journalctl -u seedling-helper/);
  await office.shows('seedling-ctl members clinic-7', /root helper does not answer/);
  await clinic.shows('seedling-ctl doctor', /root helper does not answer/);
  await clinic.shows('journalctl -u seedling-helper', /Error: a flipped bit/);
  assert.match(await office.run('seedling-ctl diagnose --on clinic-7'), /Debian.*helper-silent/s);
  await clinic.run(`mv helper.js ${program}`);
  await office.shows('seedling-ctl members clinic-7', /up to date/);
  say('a helper that crashes is named on the leader and by doctor, and its error is in the journal');

  const invocation = () => clinic.run('systemctl show --value -p InvocationID shop');
  const restarts = () => clinic.run('grep -cx run /srv/runs');
  const before = await invocation();
  await office.run('seedling-ctl restart shop --on clinic-7 --wait');
  assert.notEqual(await invocation(), before);
  assert.equal(await restarts(), '1');
  say('restart --wait ends when systemd has started the service anew');

  await clinic.run('systemctl stop seedlingd');
  await clinic.cutPower();
  await office.shows(diagnose, /clinic-7 is off since/);
  await office.run('seedling-ctl restart shop --on clinic-7');
  await clinic.boot();
  await office.run('seedling-ctl rollout --wait --all');
  assert.equal(await restarts(), '2');
  await clinic.reboot();
  await office.run('seedling-ctl set other value --wait --all');
  assert.equal(await restarts(), '2');
  say('a site that is off is named, and restarts the service once when it is back');

  await using browser = await openPage(office, 'apps?open=shop');
  const { page } = browser;
  const line = page.locator('[data-app-line="shop on clinic-7"]');
  /** @param {string} verb */
  const press = async (verb) => {
    await page.getByRole('button', { name: `${verb} shop on clinic-7`, exact: true }).click();
    await page.locator('dialog [type="submit"]').click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await office.run('seedling-ctl rollout --wait --all');
    await line.getByText('without health monitoring').waitFor();
  };
  const beforePage = await invocation();
  await press('Restart');
  assert.notEqual(await invocation(), beforePage);
  assert.equal(await restarts(), '3');
  say('Restart on the page makes systemd start the service anew');

  const environment = () => clinic.run('cat /proc/$(systemctl show --value -p MainPID shop)/environ');
  await clinic.run('seedling-ctl apps hold shop');
  await office.run('seedling-ctl set shop-password next-Vw3x-T7pL --kind password --on clinic-7');
  await line.getByText('held', { exact: true }).waitFor();
  assert.match(await environment(), new RegExp(password));
  await press('Resume');
  assert.match(await environment(), /PASSWORD=next-Vw3x-T7pL/);
  say('Resume on the page ends a hold, and the service runs with the value that waited');
}
