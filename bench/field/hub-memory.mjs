/** The memory of a hub with many links. It leads its grove, whose members share two processes and one NAT. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { sleep, until } from '../lib/time.mjs';
import { FieldNode } from './field-node.mjs';
import { found, paramCharacters } from './groves.mjs';

const crowdProgram = fileURLToPath(new URL('crowd.mjs', import.meta.url));
const crowdWaitMsMax = 1_200_000;
/** Time for the last change and its reports. */
const afterMs = 10_000;

export async function measureHubMemory(machine, { crowdSize }) {
  const hub = new FieldNode(machine());
  const token = await found(hub, crowdSize);
  const site = machine({ nat: { hasRandomPorts: true } });
  site.cutLoopback();
  const [command, ...args] = [...site.enter, process.execPath, crowdProgram];
  for (const count of [Math.floor(crowdSize / 2), Math.ceil(crowdSize / 2)])
    spawn(command, [...args, `${count}`, token], { stdio: ['ignore', 'ignore', 'inherit'] });
  await until(() => hub.links >= crowdSize, { limitMs: crowdWaitMsMax, what: 'the hub has all links' });
  await hub.operate('publish', 5, 1_000, paramCharacters);
  await sleep(afterMs);
  const [, kibibytes] = /^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${hub.pid}/status`, 'utf8'));
  return { mebibytes: Number(kibibytes) / 1_024 };
}
