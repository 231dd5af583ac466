/**
 * A grove in which the hub, which is also the standby, runs the last release. The site has only IPv6 and the
 * leader only IPv4, so the hub carries all between them.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { digestPayload } from '../../src/node/protocol/index.ts';
import { unpackReleased } from '../released/program.ts';
import { createPlace, type Daemon, deadlineMs } from './support.ts';

const [ipv4, ipv6] = ['127.0.0.1:0', '[::1]:0'];
const soon = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 25_000, interval: 250 });

// g[verify resume.field]
it.each([
  ['a first term', false],
  ['a withdrawn grant', true],
])(
  'a standby of the last release carries a resume and its report, and takes over while a resume is in force, after %s',
  async (_title, hasWithdrawn) => {
    const place = createPlace();
    onTestFinished(() => place.clear());
    const program = unpackReleased(place.directory('released'));
    const [leader, hub, site] = await Promise.all([
      place.start('leader', { listen: [ipv4] }),
      place.start('hub', { program, listen: [ipv4, ipv6] }),
      place.start('site', { listen: [ipv6] }),
    ]);
    const add = async (node: Daemon, label: string, via: Daemon, address = '') => {
      await leader.ask('invite', node.fingerprint, label);
      await node.ask('join', address, via.fingerprint, leader.fingerprint);
      const render = [{ target: join(place.path, `${label}.conf`), template: 'right' }];
      writeFileSync(join(place.path, 'shop.json'), JSON.stringify({ app: 'shop', render }));
      await node.ask('apps', 'apply', join(place.path, 'shop.json'));
      await soon(async () => readFileSync(join(place.path, `${label}.conf`), 'utf8')).toBe('right');
      await node.ask('apps', 'hold', 'shop');
    };
    await leader.ask('init', '--label', 'leader');
    await add(hub, 'hub', leader, leader.listening[0]);
    await add(site, 'site', hub, hub.listening[1]);
    await leader.ask('group', 'add', 'all', 'hub', 'site');
    await leader.ask('recovery-key', 'create', join(place.path, 'recovery'));
    for (const verb of hasWithdrawn ? ['add', 'remove', 'add'] : ['add'])
      await leader.ask('standby', verb, 'hub');
    await soon(() => leader.ask('apps', 'fleet')).toMatchObject({ apps: [{ states: { held: 2 } }] });
    writeFileSync(join(place.path, 'site.conf'), 'edited');
    expect(await leader.ask('apps', 'resume', 'shop', '--on', 'all')).toMatchObject({
      resume: { asked: { length: 2 } },
    });
    const repaired = {
      heard_through: 'hub',
      machine: { os: expect.any(String) },
      apps: [{ repaired: { count: 1 } }],
    };
    await soon(() => leader.ask('members', 'site')).toMatchObject(repaired);
    const version = (await leader.ask('payload')) as { readonly payload: { readonly seq: number } };
    await soon(() => hub.ask('grove', 'status')).toMatchObject({
      current_seq: version.payload.seq,
      problems: [{ code: 'loopback-only' }],
    });

    await site.ask('apps', 'hold', 'shop');
    await leader.stop();
    const { seq } = (await hub.ask('take-over')) as { readonly seq: number };
    await soon(() => hub.ask('members', 'site')).toMatchObject({
      seq,
      apps: [{ state: 'held' }],
    });
    const history = JSON.stringify(await site.ask('history'));
    expect([history.includes('"resume"'), history.includes('set_aside')]).toEqual([true, false]);
    expect(JSON.stringify(await site.ask('payload'))).toContain(
      `"hash":"${digestPayload(version.payload).hash}"`,
    );
  },
  4 * deadlineMs,
);
