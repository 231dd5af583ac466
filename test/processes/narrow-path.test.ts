/**
 * A site without QUIC behind a path that drops long packets without a word. Each machine is a network
 * namespace.
 */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { canSeparate, layCable } from './namespaces.ts';
import { createPlace, ctlProgram, deadlineMs } from './support.ts';

// t[verify carrier.short-segments] t[verify carrier.probe-path]
it.runIf(canSeparate())('a long value reaches the site, and doctor names the path', async () => {
  const [place, cable] = [createPlace(), await layCable()];
  onTestFinished(async () => {
    await place.clear();
    cable.close();
  });
  const start = async (name: string, { ip, enter, run }: typeof cable.left) => {
    await run('sh', '-c', 'echo 0 > /proc/sys/net/ipv4/tcp_mtu_probing');
    // Otherwise the cable carries several segments as one long packet.
    await run('ip', 'link', 'set', 'eth0', 'gso_max_segs', '1');
    const node = await place.start(name, { through: enter, listen: [`${ip}:7891`], argv: ['--no-quic'] });
    const [command = '', ...args] = [
      ...enter,
      process.execPath,
      ctlProgram,
      '--data-dir',
      node.dataDir,
      '--json',
    ];
    // `doctor` prints its findings with any exit code.
    const ask = async (...argv: string[]) =>
      JSON.parse((await promisify(execFile)(command, [...args, ...argv]).catch((failed) => failed)).stdout);
    return { node, ask };
  };
  const [hub, site] = await Promise.all([start('hub', cable.left), start('site', cable.right)]);
  const paths = async () =>
    ((await site.ask('doctor')).checks as { check: string; message: string }[])
      .filter(({ check }) => check === 'path')
      .map(({ message }) => message);
  await hub.ask('init', '--label', 'hub');
  await site.ask('join', (await hub.ask('invite', site.node.fingerprint, 'site')).invite);
  expect(await paths()).toEqual([]);

  // As behind NAT, only the site can dial.
  await cable.right.lose('meta length > 900', 'tcp dport 7891');
  await cable.left.lose('meta length > 900');
  const named =
    'the path to hub at 10.30.0.1:7891 drops long packets: links over it need TCP with short ones';
  expect(await paths()).toEqual([named]);
  // Random, so that it stays long on a link that compresses it.
  const { seq } = await hub.ask('set', 'large', randomBytes(1_350).toString('hex'));
  const hasApplied = () =>
    site.node.log().some((line) => line.seq === seq && JSON.stringify(line).includes('payload-applied'));
  await expect.poll(hasApplied, { timeout: deadlineMs }).toBe(true);

  await cable.left.lose();
  expect(await paths()).toEqual([expect.stringContaining('10.30.0.1:7891 may drop long packets')]);
});
