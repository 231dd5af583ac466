/**
 * Connections that end in silence: between machines whose network drops packets, and to a node that was
 * killed. Both ends need half a minute to notice, so these tests wait together.
 */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { describe, type ExpectStatic, it as plain, type TestContext } from 'vitest';
import type { Rollout } from '../../src/deploy/operate/contract/rollout-results.ts';
import type { RawEventLine } from '../../src/node/operator/index.ts';
import { isLongRun, variations } from '../long-run.ts';
import { type Cable, canSeparate, layCable, type Machine } from './namespaces.ts';
import { type Child, createPlace, ctlProgram, type Daemon, type Place, startChild } from './support.ts';

const execute = promisify(execFile);
/** Links that fall silent are given up after 30 seconds, and then dialled anew. */
const convergedMs = 150_000;
/** The idle time-out of a link, and time for the report about it. */
const lostWithinMs = 70_000;

interface Node {
  readonly daemon: Daemon;
  ask(...argv: readonly string[]): Promise<{ readonly [field: string]: unknown }>;
}

interface TwoMachines {
  readonly place: Place;
  readonly cable: Cable;
}

/** Tests that run together have an `expect` each. */
type Own<Parts> = Parts & { readonly expect: ExpectStatic };

interface Grove {
  readonly leader: Node;
  readonly member: Node;
}

const it = plain.extend<TwoMachines>({
  place: async ({ task: _task }, use) => {
    const place = createPlace();
    await use(place);
    await place.clear();
  },
  cable: async ({ task: _task }, use) => {
    const cable = await layCable();
    await use(cable);
    cable.close();
  },
});

async function start({ place }: TwoMachines, name: string, { enter }: Machine): Promise<Node> {
  const daemon = await place.start(name, { listen: ['0.0.0.0:7891'], through: enter });
  const ask = async (...argv: readonly string[]) => {
    const [program = '', ...words] = enter;
    const all = [...words, process.execPath, ctlProgram, '--data-dir', daemon.dataDir, '--json', ...argv];
    const { stdout } = await execute(program, all);
    return JSON.parse(stdout) as { readonly [field: string]: unknown };
  };
  return { daemon, ask };
}

async function formGrove(machines: Own<TwoMachines>): Promise<Own<Grove>> {
  const { cable, expect } = machines;
  const leader = await start(machines, 'leader', cable.left);
  const member = await start(machines, 'member', cable.right);
  await leader.ask('grove', 'init', '--label', 'leader');
  const { invite } = await leader.ask('grove', 'invite', member.daemon.fingerprint, 'member');
  await member.ask('grove', 'join', String(invite));
  return { leader, member, expect };
}

/**
 * Publishes a value too long for one packet, and waits until the log of the other node says that it applied
 * that.
 */
async function converge({ leader, member, expect }: Own<Grove>, letter: string): Promise<void> {
  const { seq } = await leader.ask('grove', 'param', 'set', 'notice', letter.repeat(5_000));
  const applied = () =>
    member.daemon.log().flatMap((line) => (line.msg === 'grove.payload-applied' ? [line.seq] : []));
  await expect.poll(applied, { timeout: convergedMs }).toContain(seq);
}

describe.runIf(canSeparate()).concurrent('two nodes on two machines', () => {
  // g[verify dial.own-addresses] g[verify dial.wake]
  for (const [who, end, ip] of variations<[string, 'left' | 'right', string]>(
    ['leader', 'left', '10.30.0.11'],
    ['member', 'right', '10.30.0.12'],
  ))
    it(`dial each other again without a command when the ${who} gets another IP address`, async ({
      place,
      cable,
      expect,
    }) => {
      const grove = await formGrove({ place, cable, expect });
      await converge(grove, 'a');
      await cable[end].move(ip);
      await converge(grove, 'b');
    });

  // g[verify dial.told]
  it('are linked again after one command when both get other addresses', async ({ place, cable, expect }) => {
    const grove = await formGrove({ place, cable, expect });
    await converge(grove, 'a');
    await Promise.all([cable.left.move('10.30.0.21'), cable.right.move('10.30.0.22')]);
    await grove.member.ask('grove', 'peers', 'add', 'leader', '10.30.0.21:7891');
    await converge(grove, 'b');
  }, 400_000);

  // t[verify dial.carriers]
  // In a short run, the test with a NAT forms its grove without UDP.
  for (const [where, ends] of variations<[string, ('left' | 'right')[]]>(
    ['towards the leader', ['left']],
    ['towards the member', ['right']],
    ['both ways', ['left', 'right']],
  ))
    if (isLongRun)
      it(`form a grove though the network loses all UDP ${where}`, async ({ place, cable, expect }) => {
        for (const end of ends) await cable[end].lose('meta l4proto udp');
        await converge(await formGrove({ place, cable, expect }), 'a');
      });

  // t[verify dial.carriers]
  it('links continue over TCP when the network drops UDP packets in one direction and then in both', async ({
    place,
    cable,
    expect,
  }) => {
    const grove = await formGrove({ place, cable, expect });
    await converge(grove, 'a');
    await cable.right.lose('meta l4proto udp');
    await converge(grove, 'b');
    await cable.left.lose('meta l4proto udp');
    await converge(grove, 'c');
  }, 400_000);

  // t[verify dial.socket]
  it('know each other by ports that accept connections when a NAT changes those of TCP', async ({
    place,
    cable,
    expect,
  }) => {
    const nat = 'add chain ip nat out { type nat hook postrouting priority 100; }';
    const ports = 'add rule ip nat out meta l4proto tcp masquerade to :40000-40100';
    await cable.right.run('nft', `add table ip nat; ${nat}; ${ports}`);
    await cable.left.lose('meta l4proto udp');
    const grove = await formGrove({ place, cable, expect });
    await converge(grove, 'a');
    const peers = (await grove.leader.ask('grove', 'peers')) as unknown as { addresses: string[] }[];
    expect(peers.map(({ addresses }) => addresses)).toEqual([[`${cable.right.ip}:7891`]]);
  });

  // t[verify flow.datagrams]
  it('deliver long payloads over a path that swallows packets of more than 1,280 bytes in silence', async ({
    place,
    cable,
    expect,
  }) => {
    for (const machine of [cable.left, cable.right]) await machine.lose('meta length > 1280');
    await converge(await formGrove({ place, cable, expect }), 'a');
  });

  // t[verify listen.no-ipv4]
  it('say so where the system gives [::] no IPv4', async ({ place, cable, expect }) => {
    const codes = async (name: string, { enter }: Machine) => {
      const daemon = await place.start(name, { listen: ['[::]:7891'], through: enter });
      await expect.poll(() => daemon.log().some(({ msg }) => msg === 'ready')).toBe(true);
      await daemon.stop();
      return daemon.log().map(({ code }) => code);
    };
    await cable.left.run('sh', '-c', 'echo 1 > /proc/sys/net/ipv6/bindv6only');
    expect(await codes('ipv6-only', cable.left)).toContain('no-ipv4');
    expect(await codes('both', cable.right)).not.toContain('no-ipv4');
  });
});

/** A reader that has subscribed: it prints the stored events. */
async function followEvents(
  node: Daemon,
  { expect, onTestFinished }: Pick<TestContext, 'expect' | 'onTestFinished'>,
): Promise<Child> {
  const words = ['--json', 'events', '--follow', '--since', ''];
  const child = startChild(ctlProgram, ['--data-dir', node.dataDir, ...words]);
  onTestFinished(() => void child.process.kill('SIGKILL'));
  expect(await child.firstLine()).toBeDefined();
  return child;
}

/** The versions after the one that founded the grove. */
const seqsIn = (lines: readonly string[]) =>
  lines
    .map((line) => JSON.parse(line) as RawEventLine)
    .flatMap(({ type, seq }) => (type === 'grove.payload-applied' && seq !== 1 ? [seq] : []));

it.concurrent('events --follow prints every event once, over a stop and a crash of the node', async ({
  place,
  expect,
  onTestFinished,
}) => {
  let node = await place.start('node');
  await node.ask('grove', 'init', '--label', 'office');
  const reader = await followEvents(node, { expect, onTestFinished });
  const publish = (value: string) => node.ask('grove', 'param', 'set', 'greeting', value, '--accept=holding');
  await node.stop();
  node = await place.start('node');
  await publish('one');
  await expect.poll(() => seqsIn(reader.stdout)).toEqual([2]);
  await publish('two');
  await expect.poll(() => seqsIn(reader.stdout)).toEqual([2, 3]);
  await node.stop('SIGKILL');
  node = await place.start('node');
  await publish('three');
  // Nobody tells the reader of a crash: its connection ends after 30 to 40 seconds of silence.
  await expect.poll(() => seqsIn(reader.stdout), { timeout: 120_000 }).toEqual([2, 3, 4]);
  expect(reader.stdout.join()).not.toContain('"gap"');
  reader.process.kill('SIGINT');
  expect(await reader.exited).toEqual({ code: 0, signal: null });
});

// g[verify report.standing] g[verify report.lost-links]
it.concurrent('grove rollout reports a killed member as silent, and as off after the idle time-out', async ({
  place,
  expect,
}) => {
  const [leader, member] = [await place.start('leader'), await place.start('member')];
  await leader.ask('grove', 'init', '--label', 'head-office');
  const { invite } = (await leader.ask('grove', 'invite', member.fingerprint, 'clinic-1')) as {
    readonly invite: string;
  };
  await member.ask('grove', 'join', invite);
  const stateOfMember = async () => {
    const { members } = (await leader.ask('grove', 'rollout')) as unknown as Rollout;
    return members.find(({ label }) => label === 'clinic-1')?.state;
  };
  await expect.poll(stateOfMember).toBe('up-to-date');
  await member.stop('SIGKILL');
  await leader.ask('grove', 'param', 'set', 'greeting', 'kia ora');
  await expect.poll(stateOfMember).toBe('silent');
  await expect.poll(stateOfMember, { timeout: lostWithinMs }).toBe('off');
});
