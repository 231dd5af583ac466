/** In a grove of eight, a member on QUIC and then one on TCP is off during many changes, and comes back over a slow line. */
import { sleep, until } from '../lib/time.mjs';
import { mixedCarriers, paramCharacters, setUpMesh, waitMsMax } from './groves.mjs';

export async function measureCatchUp(machine, { catchUp: { kilobytes, kbits, afterMs } }) {
  const { leader, members } = await setUpMesh(machine, mixedCarriers(7));
  const count = Math.floor((kilobytes * 1_000) / (paramCharacters + 50));
  const comeBack = async (member) => {
    await until(() => member.links >= 7, { limitMs: waitMsMax, what: 'the member has all links' });
    await member.stop('SIGTERM');
    const { seq } = (await leader.operate('publish', count, 0, paramCharacters)).at(-1);
    const others = members.filter((other) => other !== member);
    const what = 'the members have the last change';
    await until(() => others.every(({ applied }) => applied.has(seq)), { limitMs: waitMsMax, what });
    const { room } = await leader.ask('grove', 'status');
    const speedUp = member.machine.slowDown(kbits);
    const before = member.machine.bytes().received;
    await member.start();
    const startMs = Date.now();
    await until(() => member.applied.has(seq), { limitMs: waitMsMax, what: 'the member has caught up' });
    // Further copies may still be on their way.
    await sleep(afterMs);
    speedUp();
    const copies = (member.machine.bytes().received - before) / (room.bytes_max - room.bytes_left);
    return { copies, peers: member.links, seconds: (member.applied.get(seq) - startMs) / 1_000 };
  };
  return { QUIC: await comeBack(members[0]), TCP: await comeBack(members[1]) };
}
