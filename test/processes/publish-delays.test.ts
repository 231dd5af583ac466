/** The delays of "How a publish spreads", on real nodes. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import type { FeedFrame, VersionSpread } from '../../src/inspector/contract.ts';
import { type Feed, openFeed, pageOf, signIn } from '../inspector/http.ts';
import { createPlace, type Daemon } from './support.ts';

const inspected = { argv: ['--inspect', '127.0.0.1:0'] };
const portOf = (address = '') => Number(address.split(':').at(-1));

async function publishesOf({ dataDir }: Daemon): Promise<readonly VersionSpread[]> {
  const page = pageOf(dataDir);
  const feed: Feed<FeedFrame> = await openFeed(page, { ...(await signIn(page)), origin: page.origin });
  feed.say({ type: 'subscribe', channel: 'convergence' });
  const frame = await feed.frame(({ type }) => type === 'convergence');
  feed.close();
  return frame.type === 'convergence' ? frame.publishes : [];
}

/**
 * A line with latency from a node on IPv6 to one on IPv4. It drops the datagrams of all other nodes. Returns
 * the address to dial.
 */
async function slowLine(from: Daemon, to: Daemon, latencyMs: number): Promise<string> {
  const near = createSocket('udp6').bind(0, '::1');
  const far = createSocket('udp4').bind(0, '127.0.0.1');
  await Promise.all([once(near, 'listening'), once(far, 'listening')]);
  let isOpen = true;
  const later = (send: () => void) => setTimeout(() => isOpen && send(), latencyMs);
  near.on('message', (datagram, { port }) => {
    if (port === portOf(from.listening[0]))
      later(() => far.send(datagram, portOf(to.listening[0]), '127.0.0.1'));
  });
  far.on('message', (datagram) => later(() => near.send(datagram, portOf(from.listening[0]), '::1')));
  onTestFinished(() => {
    isOpen = false;
    near.close();
    far.close();
  });
  return `[::1]:${near.address().port}`;
}

it("shows a hub's delay with its line's latency, and none for a site whose reports the hub relays", async () => {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const [leader, hub, site] = await Promise.all([
    place.start('leader', { ...inspected, listen: ['127.0.0.1:0'] }),
    place.start('hub', { listen: ['[::1]:0'] }),
    place.start('site', { listen: ['[::1]:0'] }),
  ]);
  const latencyMs = 150;
  await leader.ask('init', '--label', 'leader');
  await leader.ask('invite', hub.fingerprint, 'hub');
  await leader.ask('invite', site.fingerprint, 'site');
  await hub.ask('join', await slowLine(hub, leader, latencyMs), leader.fingerprint, leader.fingerprint);
  await site.ask('join', hub.listening[0], hub.fingerprint, leader.fingerprint);
  await leader.ask('set', 'greeting', 'first', '--wait', '--all');
  await leader.ask('set', 'greeting', 'second', '--wait', '--all');
  expect(await leader.ask('members', 'site')).toMatchObject({ heard_through: 'hub' });

  const { at, reached } = (await publishesOf(leader)).at(-1) as VersionSpread;
  expect(reached.map(({ fingerprint }) => fingerprint)).toEqual([hub.fingerprint]);
  // Timers may fire a millisecond early.
  expect((reached[0]?.at ?? 0) - (at ?? Infinity)).toBeGreaterThan(2 * latencyMs - 10);
});

it('shows no delay for a version that all members had before this one left and joined again', async () => {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const [leader, other, member] = await Promise.all([
    place.start('leader'),
    place.start('other'),
    place.start('member', inspected),
  ]);
  await leader.ask('init', '--label', 'leader');
  await leader.ask('invite', other.fingerprint, 'other');
  await leader.ask('invite', member.fingerprint, 'member');
  const join = (node: Daemon) =>
    node.ask('join', leader.listening[0], leader.fingerprint, leader.fingerprint);
  await join(other);
  await join(member);
  await leader.ask('set', 'greeting', 'hello', '--wait', '--all');
  await expect.poll(() => member.ask('grove', 'status')).toMatchObject({ connected_peers: 2 });
  await member.ask('leave');
  await join(member);
  expect((await publishesOf(member)).flatMap(({ reached }) => reached)).toEqual([]);
});
