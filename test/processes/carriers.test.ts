/** Groves whose nodes have different carriers: QUIC, TCP, or both. */

import { execFile } from 'node:child_process';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { copyInstallation } from '../../scripts/copy-installation.mjs';
import { variations } from '../long-run.ts';
import { unusedPort } from '../unused-port.ts';
import { formGrove, publishTo } from './publishing.ts';
import { createPlace, type Place } from './support.ts';

const execute = promisify(execFile);

interface Status {
  readonly current_seq: number;
  readonly problems: readonly { readonly code: string; readonly message: string }[];
}

describe('a grove of nodes with different carriers', () => {
  let place: Place;
  beforeEach(() => {
    place = createPlace();
  });
  afterEach(() => place.clear());

  // t[verify carrier.optional] t[verify carrier.told]
  it('accepts a node without QUIC support, which logs that in one line', async () => {
    const installed = copyInstallation(place.directory('installation'), ['@matrixai']);
    const [full, bare] = [
      await place.start('full'),
      await place.start('bare', { program: join(installed, 'daemon/seedlingd.js') }),
    ];
    const logged = () => bare.log().filter(({ msg }) => msg.includes('QUIC'));
    await expect.poll(logged).toMatchObject([
      {
        level: 30,
        msg: 'no QUIC on this machine: links use TLS over TCP',
        detail: 'the package @matrixai/quic is not installed',
      },
    ]);
    await formGrove(place, full, bare);
    expect(await full.ask('grove', 'peers')).toMatchObject([{ connected: true, carrier: 'tcp' }]);
    expect((await full.ctl('grove', 'peers')).stdout).toMatch(/(in|out)bound \(TCP\)/);
    expect((await bare.ask('grove', 'status')) as unknown as Status).toMatchObject({
      problems: [{ code: 'loopback-only' }],
    });

    // Its own command line reaches both, and needs no endpoint for what is no request.
    const ctl = (...argv: string[]) =>
      execute(process.execPath, [join(installed, 'cli/seedling-ctl.cjs'), ...argv]);
    for (const argv of [['--help'], ['--version'], ['machines']]) await ctl(...argv);
    for (const { dataDir } of [full, bare]) await ctl('--data-dir', dataDir, 'ping');
  });

  // t[verify dial.carriers]
  it.each(
    variations<[string, string, string, string]>(
      ['TCP', 'QUIC', '--no-quic', '--no-tcp'],
      ['QUIC', 'TCP', '--no-tcp', '--no-quic'],
    ),
  )('spreads payloads from a leader on %s to a member on %s, through one that has both', async (...used) => {
    const [, , leaderOption, memberOption] = used;
    const [leader, both, member] = [
      await place.start('leader', { argv: [leaderOption] }),
      await place.start('both'),
      await place.start('member', { argv: [memberOption] }),
    ];
    await formGrove(place, leader, both);
    const invited = (await leader.ask('grove', 'invite', member.fingerprint, 'member')) as {
      readonly seq: number;
    };
    const watch = await place.follow(both);
    await watch.until(
      async () =>
        ((await both.ask('grove', 'status')) as unknown as Status).current_seq >= invited.seq ? true : null,
      'the invitation',
    );
    await member.ask('grove', 'join', both.listening[0], both.fingerprint, leader.fingerprint);
    await publishTo(place, leader, [both, member], 'haere mai');
  });

  // t[verify carrier.told]
  it('has a node whose TCP port is taken, on QUIC alone, and its status says so', async () => {
    const taken = createServer();
    const port = await unusedPort();
    await new Promise<void>((resolve) => taken.listen(port, '127.0.0.1', resolve));
    try {
      const node = await place.start('node', { listen: [`127.0.0.1:${port}`] });
      const { problems } = (await node.ask('grove', 'status')) as unknown as Status;
      const found = problems.find(({ code }) => code === 'tcp-port-taken');
      expect(found?.message).toContain(`127.0.0.1:${port}: another program uses this port`);
      await formGrove(place, node, await place.start('other'));
    } finally {
      await new Promise<void>((resolve) => taken.close(() => resolve()));
    }
  });
});
