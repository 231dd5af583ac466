/** The memory of a hub with many links. It leads its grove, whose members share two processes and one NAT. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { sleep, until } from '../lib/time.mjs';
import { FieldNode } from './field-node.mjs';
import { listening, paramCharacters } from './groves.mjs';

const crowdProgram = join(import.meta.dirname, 'crowd.mjs');
const crowdWaitMsMax = 1_200_000;
/** Time for the last change and its reports. */
const afterMs = 10_000;

export async function measureHubMemory(machine, { crowdSize }) {
  const hub = new FieldNode(machine({ address: '203.0.113.7' }));
  await startCrowd(machine, hub, crowdSize);
  await hub.operate('publish', 5, 1_000, paramCharacters);
  await sleep(afterMs);
  const [, kibibytes] = /^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${hub.pid}/status`, 'utf8'));
  return { mebibytes: Number(kibibytes) / 1_024 };
}

/** Starts the hub and its members, and resolves when all are linked. */
export async function startCrowd(machine, hub, crowdSize) {
  await hub.start(listening);
  const { leader_fp: leader } = await hub.ask('grove', 'init');
  const site = machine({ nat: { hasRandomPorts: true } });
  site.cutLoopback();
  const [command, ...args] = [...site.enter, process.execPath, crowdProgram];
  const crowds = [Math.floor(crowdSize / 2), Math.ceil(crowdSize / 2)].map((count) =>
    spawn(command, [...args, `${count}`, `${hub.machine.address}:7891`, leader], {
      stdio: ['pipe', 'pipe', 'inherit'],
    }),
  );
  const lines = await Promise.all(
    crowds.map(({ stdout }) => once(createInterface({ input: stdout }), 'line')),
  );
  // All are invited before the first joins. With a token each would cost all earlier members a version.
  await hub.operate('invite', ...lines.join(' ').split(' '));
  for (const { stdin } of crowds) stdin.end();
  const hasAll = () => {
    if (crowds.some(({ exitCode }) => exitCode !== null)) throw new Error('a process of members has ended');
    return hub.links >= crowdSize;
  };
  await until(hasAll, { limitMs: crowdWaitMsMax, what: 'the hub has all links' });
}
