/** The idle bytes of groves in which all reach all. The last member of each is metered. */
import { sleep } from '../lib/time.mjs';
import { countBytes, mixedCarriers, setUpMesh } from './groves.mjs';

export async function measureMeshes(machine, { meshSizes, windowMs, busyMs }) {
  const meshes = [];
  for (const size of meshSizes) {
    const flags = mixedCarriers(size - 1);
    flags.at(-1).push('--metered');
    meshes.push((await setUpMesh(machine, flags)).members);
  }
  await sleep(busyMs);
  const idleRate = countBytes(meshes.flat());
  await sleep(windowMs - busyMs);
  return {
    idle: meshes.map((members) => idleRate(members.slice(0, -1))),
    metered: Math.max(...meshes.map((members) => idleRate(members.slice(-1)))),
  };
}
