/**
 * A service whose file has a password, for tests of upgrades. Every user could read the file before Grove
 * first wrote it.
 */
import assert from 'node:assert/strict';
import { released } from '../releases.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */

const unit = `[Service]
ExecStartPre=/bin/cp /etc/till.conf /run/till-serves
ExecStart=/bin/sleep infinity
[Install]
WantedBy=multi-user.target
`;

const definition = `app: till
user: root
params: [{name: password, secret: true}]
follow: {password: till-password}
render: [{target: /etc/till.conf, template: "{{password}}", mode: "0600"}]
restart: {unit: till.service}
confirm: false
`;

/**
 * @param {Machine} leader
 * @param {readonly Machine[]} machines all of the grove
 * @param {string} key the leader's file with a signing key that the machines trust
 */
export async function publishService(leader, machines, key) {
  for (const machine of machines) {
    machine.write('/etc/systemd/system/till.service', unit);
    await machine.run('install -m 644 /dev/null /etc/till.conf; systemctl enable --now till');
  }
  leader.write('till.yaml', definition);
  await leader.run(`printf first-password | seedling-ctl set till-password - --kind password
    seedling-ctl apps sign till.yaml --key ${key}
    seedling-ctl set app-till --kind app --file till.yaml --wait --all`);
  for (const machine of machines) assert.match(await serviceOf(machine), /^[1-9]\d* first-password$/);
}

/**
 * The service's process, and the password that it read at its start.
 *
 * @param {Machine} machine
 */
export function serviceOf(machine) {
  return machine.run('echo $(systemctl show --value --property=MainPID till) $(cat /run/till-serves)');
}

/**
 * @param {Machine} leader
 * @param {readonly Machine[]} machines
 * @param {string} password
 */
export async function changePassword(leader, machines, password) {
  await leader.run(`printf ${password} | seedling-ctl set till-password - --wait --all`);
  for (const machine of machines) assert.equal((await serviceOf(machine)).split(' ')[1], password);
}

/**
 * Takes each machine back to the last release, as docs/reference/upgrading.md says.
 *
 * @param {Machine} leader
 * @param {readonly Machine[]} machines
 * @param {string} releasedDeb
 */
export async function goBack(leader, machines, releasedDeb) {
  for (const machine of machines) {
    const before = await serviceOf(machine);
    machine.receive(releasedDeb);
    await machine.run('apt install --yes --allow-downgrades ./released.deb; seedling-ctl status');
    assert.equal(await machine.run('seedlingd --version'), released);
    await leader.run(`seedling-ctl set went-back ${machine.name}; seedling-ctl rollout --wait --all`);
    assert.equal(await serviceOf(machine), before);
    await changePassword(leader, machines, `back-on-${machine.name}`);
  }
}
