/**
 * In a grove of eight, a member is off during many changes, and comes back over a slow line: one on QUIC, and
 * one on TCP.
 */
import { sleep, until } from '../lib/time.mjs';
import { mixedCarriers, paramCharacters, setUpMesh, waitMsMax } from './groves.mjs';

export async function measureCatchUp(machine, { catchUp }) {
  const [QUIC, TCP] = await Promise.all([0, 1].map((index) => catchUpIn(machine, index, catchUp)));
  return { QUIC, TCP };
}

async function catchUpIn(machine, index, { kilobytes, kbits, offMs, afterMs }) {
  const { leader, members } = await setUpMesh(machine, mixedCarriers(7));
  const member = members[index];
  await until(() => member.links >= 7, { limitMs: waitMsMax, what: 'the member has all links' });
  await member.stop('SIGTERM');
  const count = Math.floor((kilobytes * 1_000) / (paramCharacters + 50));
  const [changes] = await Promise.all([leader.operate('publish', count, 0, paramCharacters), sleep(offMs)]);
  const { seq } = changes.at(-1);
  const { room } = await leader.ask('grove', 'status');
  member.machine.slowDown(kbits);
  const before = member.machine.bytes().received;
  await member.start();
  const startMs = Date.now();
  await until(() => member.applied.has(seq), { limitMs: waitMsMax, what: 'the member has caught up' });
  // Other peers may still be sending the payload.
  await sleep(afterMs);
  const copies = (member.machine.bytes().received - before) / (room.bytes_max - room.bytes_left);
  return { copies, peers: member.links, seconds: (member.applied.get(seq) - startMs) / 1_000 };
}
