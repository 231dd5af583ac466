/** Machines with six bridges before their uplink, as on a Docker host. Each is a network namespace. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { canSeparate, layCable, type Machine } from './namespaces.ts';
import { createPlace, ctlProgram, deadlineMs } from './support.ts';

// t[verify listen.dialable]
it.runIf(canSeparate())(
  'a hub is not taken for a site behind NAT, and peers shows the address that was reached',
  async () => {
    const [place, cable] = [createPlace(), await layCable()];
    onTestFinished(async () => {
      await place.clear();
      cable.close();
    });
    const start = async (name: string, { ip, enter, run }: Machine, ...argv: string[]) => {
      await run(
        'sh',
        '-ec',
        `for n in 17 18 19 20 21 22; do
        ip link add net$n up type veth peer name guest$n; ip link set guest$n up; ip address add 172.$n.0.${ip.at(-1)}/16 dev net$n
      done
      ip address flush dev eth0; ip link add uplink up type bridge; ip link set eth0 master uplink
      ip address add ${ip}/24 dev uplink; ip route add default dev uplink; ip route add default dev net17 metric 900`,
      );
      const node = await place.start(name, { through: enter, listen: ['0.0.0.0:7891'], argv });
      const [command = '', ...args] = [...enter, process.execPath, ctlProgram, '--data-dir', node.dataDir];
      const ctl = async (...words: string[]) =>
        (await promisify(execFile)(command, [...args, ...words])).stdout;
      return { node, ctl, ask: async (...words: string[]) => JSON.parse(await ctl('--json', ...words)) };
    };
    const [office, hub] = await Promise.all([
      start('office', cable.left, '--advertise', '172.17.0.9:7891'),
      start('hub', cable.right),
    ]);
    await office.ask('init', '--label', 'office');
    await hub.ask('join', (await office.ask('invite', hub.node.fingerprint, 'hub')).invite);
    // A node names four addresses. Without the uplink among them, a fourth bridge would be listed too.
    const announced = ['10.30', '172.17', '172.18', '172.19'].map((network) => `${network}.0.2:7891`);
    await expect
      .poll(() => office.ask('peers'), { timeout: deadlineMs, interval: 500 })
      .toMatchObject([{ addresses: announced }]);
    expect(await office.ask('peers')).not.toMatchObject([{ behind_nat: true }]);
    expect(await office.ctl('peers')).toContain('10.30.0.2:7891');
    expect(await hub.ctl('peers')).toContain('10.30.0.1:7891');
  },
);
