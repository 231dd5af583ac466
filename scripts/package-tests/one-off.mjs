/**
 * The recipe one-off, judged by the lines that its commands append to the service's data. And the names that
 * a new service refuses.
 */
import assert from 'node:assert/strict';
import { setUpReader } from './deploying.mjs';
import { serveRepository } from './going-live.mjs';
import { home, tryEach } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';
import { foundGrove, readRecipe } from './recipes.mjs';

/** @typedef {import('./deploying.mjs').Reader & { member: import('./machines.mjs').Machine }} Scene */

const runs = '/srv/shop/data/runs';
const password = 'k8Zq-Vw3x';
const deploy = 'seedling-ctl apps deploy shop-task.yaml --on site-1';
const diagnose = 'seedling-ctl diagnose shop-task --on site-1';
const retry = 'seedling-ctl retry shop-task --wait';

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository with `livePackages`
 */
export async function tryOneOff(site, image, repository) {
  const [leader, member] = await Promise.all([site.boot('leader', 1, image), site.boot('site-1', 3, image)]);
  await foundGrove(leader, [member]);
  serveRepository(site, leader, repository);
  const scene = { ...(await setUpReader(leader, [member])), member };
  await tryEach(site, {
    'a command waits for its service, and gets its user, environment and live release': () => tryFirst(scene),
    'a command ends at its failed line, runs once, and only diagnose has its output': () => tryFailure(scene),
    'a command outlasts a restart of the node, and no power cut repeats it': () => tryInterruptions(scene),
    'a past or malformed last day, a malformed id and a used id run nothing': () => tryRefusals(scene),
    'a command runs beside a plain unit': () => tryPlainUnit(scene),
    "a command runs in a site's live snapshot": () => trySite(scene),
    "a new service refuses a package's unit and environment file": () => tryNamesOfPackages(scene),
  });
}

/** @param {number} days from today */
function dayIn(days) {
  return new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10);
}

/** @param {Scene} scene @param {string} id @param {string} command */
function define({ leader }, id, command, { lastDay = dayIn(1), service = 'shop' } = {}) {
  const definition = readRecipe('one-off.yaml')
    .replace('app: one-off', 'app: shop-task')
    .replace('service=shop', `service=${service}`)
    .replace('first-task', id)
    .replace('YYYY-MM-DD', lastDay)
    .replace('id; pwd', () => command);
  leader.write(`${home}/shop-task.yaml`, definition);
}

/** @param {Scene} scene */
async function tryFirst(scene) {
  const { member, type } = scene;
  const page = new PageBlocks('docs/web-apps.md');
  const next = () => type(page.take('on your computer, for a command').replaceAll('forum', 'shop'));
  await next();
  const printing = `user=$(id -un); printf '%s|' "\${user}" "$PASSWORD" "$PORT" "$(findmnt -no FSROOT .)"`;
  define(scene, 'first', `echo first >>data/runs; ${printing}`);
  assert.match((await type(deploy, 4)).output, /first did not run yet/);
  await type(`echo ${password} | seedling-ctl set shop-password - --kind password --on sites
    seedling-ctl apps new shop --from web-service; seedling-ctl apps deploy shop.yaml --on sites`);
  await member.shows(`cat ${runs}`, /^first\n$/, 300_000);
  const { output } = await next();
  assert.match(output, /grove-shop\|[^|]+\|8081\|\/srv\/.shop\/8081\/code\|/);
  await type(`${deploy}; seedling-ctl restart shop-task --on site-1 --wait`);
  assert.equal(member.read(runs), 'first\n');
}

/** @param {Scene} scene */
async function tryFailure(scene) {
  const { leader, member, type } = scene;
  member.write(runs, '');
  // The manual's `test $(hostname) = site-1` guards a command only if no line runs after a failed line.
  const failing = 'echo "$PASSWORD" >>data/runs; echo "error: patient $((6 * 7))" >&2; (exit 75)';
  define(scene, 'failing', `${failing}\n      echo 'the next line' >>data/runs`);
  const printed = [(await type(deploy, 4)).output];
  assert.match(printed.join(), /failing failed \(exit-code 75\)/);
  printed.push(
    (await type(retry, 4)).output,
    await leader.run('seedling-ctl --json apps fleet shop-task'),
    await member.run('seedling-ctl --json apps show shop-task; journalctl'),
  );
  assert.doesNotMatch(printed.join(), /patient 42/);
  assert.match((await type(diagnose)).output, /patient 42/);
  await type('seedling-ctl apps rollback shop-task --on site-1');
  assert.equal(member.read(runs), `${password}\n`);
  assert.equal(await member.run("systemctl list-units --all --no-legend 'grove-one-off*'"), '');
}

/** @param {Scene} scene */
async function tryInterruptions(scene) {
  const { leader, member, type } = scene;
  const begin = async (/** @type {string} */ id) => {
    define(scene, id, `echo ${id} >>data/runs; until test -e data/${id}; do sleep 1; done`);
    await type(`${deploy} --timeout 1`, 4);
    await member.shows(`cat ${runs}`, new RegExp(id));
  };
  member.write(runs, '');
  await begin('long');
  await member.run('systemctl restart seedlingd; touch /srv/shop/data/long');
  await leader.shows(diagnose, /long, started at .*succeeded/);
  await begin('cut');
  await member.cutPower();
  await member.boot();
  await leader.shows('seedling-ctl apps fleet shop-task', /cut was cut off/);
  await type(retry, 4);
  assert.equal(member.read(runs), 'long\ncut\n');
}

/** @param {Scene} scene */
async function tryRefusals(scene) {
  const { member, type } = scene;
  const command = 'echo ran >>data/runs';
  member.write(runs, '');
  for (const { id, lastDay, reason } of [
    { id: 'late', lastDay: dayIn(-1), reason: /error: late did not run/ },
    { id: 'late', lastDay: 'tomorrow', reason: /error: write last_day/ },
    { id: 'a/b', lastDay: dayIn(1), reason: /error: an id has/ },
    { id: 'first', lastDay: dayIn(1), reason: /error: first was used for another command/ },
  ]) {
    define(scene, id, command, { lastDay });
    assert.match((await type(deploy, 4)).output, reason);
  }
  assert.equal(member.read(runs), '');
  assert.match((await type(diagnose)).output, /has not started here/);
  define(scene, 'late', command, { lastDay: dayIn(0.01) });
  await type(deploy);
  assert.equal(member.read(runs), 'ran\n');
}

/** @param {Scene} scene */
async function tryPlainUnit(scene) {
  const { leader, member, type } = scene;
  const path = `${home}/hello.yaml`;
  const variables = 'Environment="WORDS=a $b `c` \\\\$d \\"e\\" 5%%" PRICE=$5';
  await type('seedling-ctl apps new hello');
  leader.write(
    path,
    leader.read(path).replace('RestartSec=2', (line) => `${line}\n      ${variables}`),
  );
  await type('seedling-ctl apps deploy hello.yaml --on sites');
  define(scene, 'plain', 'echo "$(id -un) $PWD $PYTHONUNBUFFERED $WORDS $PRICE"', { service: 'hello' });
  // A systemd-run that refuses the command must leave its id free.
  await member.run('ln -s /bin/false /usr/local/bin/systemd-run');
  assert.match((await type(deploy, 4)).output, /error: plain did not run/);
  await member.run('rm /usr/local/bin/systemd-run');
  const { output } = await type(`${retry}; ${diagnose}`);
  assert.ok(output.includes('grove-hello /srv/hello 1 a $b `c` \\$d "e" 5% $5'), output);
}

/** @param {Scene} scene */
async function trySite(scene) {
  await scene.type(
    'seedling-ctl apps new blog --from web-site; seedling-ctl apps deploy blog.yaml --on sites',
  );
  define(scene, 'site', 'touch data/note; echo "$(id -un) $PWD"', { service: 'blog' });
  assert.match((await scene.type(`${deploy}; ${diagnose}`)).output, /grove-blog \/srv\/.blog\/release-/);
}

/** @param {Scene} scene */
async function tryNamesOfPackages({ member, type }) {
  const state = `cat /etc/default/* /lib/systemd/system/ssh.service; ls /etc/systemd/system /srv
    systemctl show -p InvocationID,UnitFileState ssh`;
  const before = await member.run(state);
  // A unit, an alias, an environment file alone, and the same for a template unit.
  const apps = { ssh: '', sshd: '', useradd: '', getty: '--from web-service', dbus: '--from web-service' };
  for (const [app, from] of Object.entries(apps)) {
    await type(`seedling-ctl apps new ${app} ${from}`);
    const { output } = await type(`seedling-ctl apps deploy ${app}.yaml --on sites`, 4);
    // Lines with a plus are the definition's own text.
    assert.match(output, /^(?!\+).*a package owns/m);
    await type(`seedling-ctl unset app-${app} --on sites --wait`);
  }
  assert.equal(await member.run(state), before);
}
