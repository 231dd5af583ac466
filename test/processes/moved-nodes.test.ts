/**
 * Nodes whose addresses change while they are off: how an operator brings them together again, without
 * leaving the grove.
 */

import { afterEach, describe, expect, it } from 'vitest';
import { unusedPort } from '../unused-port.ts';
import { createPlace, type Daemon } from './support.ts';

const place = createPlace();
afterEach(() => place.clear());

const isLinked = (to: Daemon) => (event: { readonly type: string; readonly fp?: unknown }) =>
  event.type === 'grove.peer-connected' && event.fp === to.fingerprint;

/** Two members that both restarted with new addresses, and the remaining data of the second one. */
async function movedPair(officeIp = '127.0.0.31'): Promise<{ office: Daemon; clinic: Daemon }> {
  const before = await Promise.all([
    place.start('office', { listen: ['127.0.0.11:0'] }),
    place.start('clinic', { listen: ['127.0.0.12:0'] }),
  ]);
  const [office, clinic] = before;
  await office.ask('grove', 'init', '--label', 'office');
  const { invite } = (await office.ask('grove', 'invite', clinic.fingerprint, 'clinic')) as {
    invite: string;
  };
  await clinic.ask('grove', 'join', invite);
  await clinic.ask('apps', 'create', 'sign', '--param', 'text=none');
  await office.ask('grove', 'param', 'set', 'greeting', 'one');
  const watch = await clinic.follow('');
  await watch.event(({ type, seq }) => type === 'grove.payload-applied' && seq === 3, 'the greeting');
  await clinic.ask('grove', 'map', 'sign', 'text', 'greeting');
  await Promise.all(before.map((daemon) => daemon.stop()));
  const [movedOffice, movedClinic] = await Promise.all([
    place.start('office', { listen: [`${officeIp}:0`] }),
    place.start('clinic', { listen: ['127.0.0.32:0'] }),
  ]);
  return { office: movedOffice, clinic: movedClinic };
}

async function expectToFollow({ office, clinic }: { office: Daemon; clinic: Daemon }): Promise<void> {
  const watch = await clinic.follow('');
  await office.ask('grove', 'param', 'set', 'greeting', 'two');
  await watch.event(({ type, seq }) => type === 'grove.payload-applied' && seq === 4, 'the next greeting');
  const mappings = await clinic.ask('grove', 'mappings');
  expect(mappings).toMatchObject([{ app: 'sign', app_param: 'text', grove_param: 'greeting' }]);
}

describe('two nodes that both moved', () => {
  // g[verify dial.told]
  it('are linked after `grove peers add`, which refuses a wrong address or member, and the mappings are still there', async () => {
    const pair = await movedPair();
    const { office, clinic } = pair;
    const watch = await clinic.follow();
    const [address] = office.listening;
    const add = (...words: string[]) => clinic.ctl('--json', 'grove', 'peers', 'add', ...words);
    const codeOf = (stderr: string) => (JSON.parse(stderr) as { error: { code: string } }).error.code;
    const refusals = [
      await add(office.fingerprint, 'office'),
      await add('abcdabcd', address),
      await add(clinic.fingerprint, address),
    ];
    expect(refusals.map(({ exitCode, stderr }) => [exitCode, codeOf(stderr)])).toEqual([
      [2, 'usage'],
      [1, 'not_found'],
      [1, 'not_found'],
    ]);
    const added = await clinic.ask('grove', 'peers', 'add', office.fingerprint.slice(0, 12), address);
    expect(added).toEqual({ fingerprint: office.fingerprint, address });
    await watch.event(isLinked(office), 'the link');
    await expectToFollow(pair);
  });

  // g[verify dial.told] g[verify dial.names]
  it('members find each other by host name, also after one of them restarts', async () => {
    const { office: anywhere, clinic } = await movedPair('127.0.0.1');
    const watch = await clinic.follow();
    const port = anywhere.listening[0].split(':').at(-1);
    await clinic.ask('grove', 'peers', 'add', anywhere.fingerprint, `localhost:${port}`);
    await watch.event(isLinked(anywhere), 'the link by name');
    const peers = (await clinic.ask('grove', 'peers')) as { addresses: string[] }[];
    expect(peers[0]?.addresses).toContain(`localhost:${port}`);
  });

  // g[verify membership.join-again]
  it('are linked after a join of the grove that the node is in', async () => {
    const pair = await movedPair();
    const { office, clinic } = pair;
    const watch = await clinic.follow();
    const joined = await clinic.ask(
      'grove',
      'join',
      office.listening[0],
      office.fingerprint,
      office.fingerprint,
    );
    expect(joined).toMatchObject({ leader_fp: office.fingerprint, already_member: true });
    await watch.event(isLinked(office), 'the link');
    await expectToFollow(pair);
  });
});

describe('two members that are linked with a third one only', () => {
  // g[verify hint.tell]
  it('find each other by addresses which that one never used', async () => {
    const [ipv4, ipv6] = ['127.0.0.1:0', '[::1]:0'];
    const leader = await place.start('leader', { listen: [ipv4] });
    const near = await place.start('near', { listen: [ipv4, ipv6] });
    const other = await place.start('other', { listen: [ipv4, ipv6] });
    const far = await place.start('far', { listen: [ipv6] });
    await leader.ask('grove', 'init', '--label', 'leader');
    for (const [label, { fingerprint }] of Object.entries({ near, other, far }))
      await leader.ask('grove', 'invite', fingerprint, label);
    // These two are linked over IPv4, which the last one lacks.
    for (const member of [near, other])
      await member.ask('grove', 'join', leader.listening[0], leader.fingerprint, leader.fingerprint);
    const watch = await far.follow('');
    await far.ask('grove', 'join', near.listening[1] ?? '', near.fingerprint, leader.fingerprint);
    await watch.event(isLinked(other), 'the link to a member that only others knew');
  });
});

describe('a node that is advertised by a name', () => {
  // g[verify payload.invite-names] g[verify dial.names]
  it('is joined through it, and the name stays with the member', async () => {
    const port = await unusedPort();
    const named = await place.start('office', {
      listen: [`127.0.0.1:${port}`],
      argv: ['--advertise', `localhost:${port}`],
    });
    const clinic = await place.start('clinic');
    await named.ask('grove', 'init', '--label', 'office');
    const { invite } = (await named.ask('grove', 'invite', clinic.fingerprint, 'clinic')) as {
      invite: string;
    };
    await clinic.ask('grove', 'join', invite);
    const peers = (await clinic.ask('grove', 'peers')) as { addresses: string[] }[];
    expect(peers[0]?.addresses[0]).toBe(`localhost:${port}`);
  });

  // g[verify dial.names]
  it('is joined by that name alone', async () => {
    const office = await place.start('office');
    const clinic = await place.start('clinic');
    await office.ask('grove', 'init', '--label', 'office');
    await office.ask('grove', 'invite', clinic.fingerprint, 'clinic');
    const address = office.listening[0].replace('127.0.0.1', 'localhost');
    const { fingerprint } = office;
    expect(await clinic.ask('grove', 'join', address, fingerprint, fingerprint)).toMatchObject({ seq: 2 });
  });
});
