/**
 * A release that logs a customer's name all the time is followed by releases that fail in each step. Each
 * shows its own cause, and no name.
 */
import assert from 'node:assert/strict';
import { say } from './machines.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */

const secret = /Mere Parata/;
const privateLine = 'echo "Error: card declined for Mere Parata"';
/** It also logs during the second that it takes to stop. */
const good = {
  'build.sh': 'true',
  'migrate.sh': 'true',
  'serve.sh': `trap 'for i in 1 2 3 4 5 6 7 8 9 10; do ${privateLine}; sleep .1; done; exit' TERM
    cp /srv/till/answer /run/till/answer
    while :; do ${privateLine}; sleep .1; done`,
  answer: 'well',
};
/** `ExecStartPost` fails the step `restart` for a program that dies at once. */
const definition = `app: till
user: root
render:
  - { source: till/, target: /srv/till/ }
  - target: /etc/systemd/system/till.service
    template: |
      [Unit]
      StartLimitIntervalSec=0
      [Service]
      RuntimeDirectory=till
      ExecStart=/bin/sh /srv/till/serve.sh
      ExecStartPost=/bin/sh -c 'until test -e /run/till/answer; do kill -0 $MAINPID || exit; sleep .1; done'
      Restart=always
      RestartSec=300ms
migrate: [sh, /srv/till/migrate.sh]
on_change: [sh, /srv/till/build.sh]
restart: { unit: till.service }
confirm: { command: [grep, -qx, well, /run/till/answer], for: 1s, within: 4s }
tell_leader: true
diagnose: true
`;
/** systemd starts the service again, and the change goes on. */
const crash = 'kill -KILL $(systemctl show -P MainPID till); sleep 1';
const unwell = 'echo unwell >/run/till/answer; exec sleep infinity';
const stack = `seq -f '    at walk (/srv/till/tree.js:%g:5)' 3000`;

/** @type {readonly (readonly [step: string, files: Partial<typeof good>, cause: RegExp])[]} */
const releases = [
  ['on_change', { 'build.sh': 'sleep 1; echo "cp: cannot stat assets"; exit 1' }, /cannot stat assets/],
  ['migrate', { 'migrate.sh': `${crash}; echo "no column total"; exit 1` }, /no column total/],
  ['its start', { 'serve.sh': 'echo "Cannot find module expres"; exit 1' }, /module expres/],
  ['confirm', { 'serve.sh': `echo "RangeError: too deep"; ${stack}; ${unwell}` }, /RangeError: too deep/],
  [
    'confirm, after a crash of the old process',
    { 'migrate.sh': `sleep 1; ${crash}`, 'serve.sh': `echo "no table orders"; ${unwell}` },
    /no table orders/,
  ],
];

const noteId = 'echo $INVOCATION_ID >/run/failed-id';
/**
 * Three ways in which the invocation id does not tell the running release's lines from the next one's. With
 * `hasNewId`, the test first makes sure that journald has given a private line the id of the failed release.
 *
 * @type {readonly { title: string, edit?: [string, string], running: Partial<typeof good>, failing:
 *   Partial<typeof good>, cause: RegExp, hasNewId: boolean }[]}
 */
const oldLines = [
  {
    title: 'the last lines of the replaced process are left out, although journald reads them late',
    running: {},
    // A paused journald stands for that of a busy machine.
    failing: {
      'build.sh': 'systemctl kill -s STOP systemd-journald',
      'serve.sh': `${noteId}; sleep 1; systemctl kill -s CONT systemd-journald; echo "no table invoices"; ${unwell}`,
    },
    cause: /no table invoices/,
    hasNewId: true,
  },
  {
    title: 'a unit whose worker outlives the restart gets no excerpt',
    edit: ['Restart=always', 'KillMode=process'],
    running: { 'serve.sh': `while :; do ${privateLine}; sleep .1; done &\n${good['serve.sh']}` },
    failing: { 'serve.sh': `${noteId}; ${unwell}` },
    cause: /the command of confirm exited with 1/,
    hasNewId: true,
  },
  {
    title: 'a stop that outlasts the step does not count as a reload',
    edit: ['unit: till.service', 'unit: till.service, action: reload-or-restart, timeout_ms: 5000'],
    running: { 'serve.sh': good['serve.sh'].replace('1 2 3 4 5 6 7 8 9 10', '$(seq 200)') },
    failing: { 'serve.sh': unwell },
    cause: /took longer/,
    hasNewId: false,
  },
];

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 */
export async function tryServiceLog(site, image) {
  const office = await site.boot('office', 76, image);
  const shop = await site.boot('shop', 77, image);
  await office.run(`echo SEEDLING_INSPECT=true >/etc/default/seedlingd; systemctl restart seedlingd
    seedling-ctl init --label office; ssh-keygen -q -t ed25519 -N '' -f signing
    curl -fsS --cookie-jar cookies "$(cat /var/lib/seedling/inspector.url)"`);
  const token = await office.run('seedling-ctl token create --uses 1');
  shop.write('signing.pub', office.read('signing.pub'));
  await shop.run(`seedling-ctl apps trust signing.pub
    echo SEEDLING_JOIN=${token} >/etc/default/seedlingd; systemctl restart seedlingd`);
  await office.shows('seedling-ctl members shop', /up to date/);
  office.write('till.yaml', definition);
  const deploy = async (/** @type {Partial<typeof good>} */ files, exitCode = 4, flags = '--on shop') => {
    for (const [name, text] of Object.entries({ ...good, ...files }))
      office.write(`till/${name}`, `${text}\n`);
    const { status, output } = await office.attempt(
      `seedling-ctl apps deploy till.yaml --key signing ${flags}`,
    );
    assert.equal(status, exitCode, output);
    return output;
  };
  await deploy({}, 0);
  await shop.shows('journalctl -u till', secret);

  for (const [step, files, cause] of releases) {
    assertOnly(cause, await deploy(files));
    await assertViews(office, cause);
    say(`a release that fails at ${step} shows its own cause in a pipe, in JSON and on the page`);
  }

  await deploy({}, 0);
  for (const [step, files, cause] of releases.filter((_, index) => index % 2 === 0)) {
    await deploy(files, 4, '--on shop --try-on shop --json').then((output) => assertOnly(cause, output));
    assertOnly(cause, await office.run('seedling-ctl --json trial'));
    assertOnly(cause, await askPage(office, '/grove/trial', {}));
    await office.run('seedling-ctl rollout --wait');
    say(`a trial that fails at ${step} has its own cause in its JSON`);
  }

  for (const { title, edit, running, failing, cause, hasNewId } of oldLines) {
    office.write('till.yaml', edit === undefined ? definition : definition.replace(...edit));
    await deploy(running, 0);
    const output = await deploy(failing);
    if (hasNewId)
      assert.match(await shop.run('journalctl _SYSTEMD_INVOCATION_ID=$(cat /run/failed-id)'), secret);
    for (const shown of [output, (await office.attempt('seedling-ctl apps fleet till')).output]) {
      assert.match(shown, cause);
      assert.doesNotMatch(shown, secret);
    }
    say(title);
  }
}

/**
 * @param {Machine} office
 * @param {RegExp} cause
 */
async function assertViews(office, cause) {
  for (const words of ['apps fleet till', 'members shop'])
    for (const flag of ['', '--json'])
      assertOnly(cause, (await office.attempt(`seedling-ctl ${words} ${flag}`)).output);
  assert.doesNotMatch(
    (await office.attempt('seedling-ctl rollout; seedling-ctl --json rollout')).output,
    secret,
  );
  assertOnly(cause, await askPage(office, '/grove/apps', { app: 'till' }));
  assertOnly(cause, await askPage(office, '/grove/members/show', { member: 'shop' }));
}

/**
 * @param {Machine} office
 * @param {string} method
 * @param {object} params
 */
function askPage(office, method, params) {
  const origin = 'http://127.0.0.1:7892';
  return office.run(
    `curl -fsS --cookie cookies -H 'Origin: ${origin}' --json '${JSON.stringify({ method, params })}' ${origin}/api/request`,
  );
}

/**
 * @param {RegExp} cause
 * @param {string} output
 */
function assertOnly(cause, output) {
  const shown = [secret, ...releases.map(([, , one]) => one)].filter((one) => one.test(output));
  assert.deepEqual(shown, [cause], output);
}
