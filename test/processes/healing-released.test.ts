/** Healing in data directories of the released programs. */
import { truncateSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { variations } from '../long-run.ts';
import { type Release, unpackReleased } from '../released/program.ts';
import { formGrove, publishTo } from './publishing.ts';
import { createPlace, type Place } from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

// g[verify healing.record]
it.each(variations<Release>('0.3.0', '0.13.0', '0.5.0', '0.2.0', '0.1.0', 'preview'))(
  'a member of the release %s has its record after the first start, and then heals',
  async (release) => {
    const program = unpackReleased(place.directory('released'), release);
    const [oldLeader, old] = await Promise.all([
      place.start('leader', { program }),
      place.start('site', { program }),
    ]);
    await formGrove(place, oldLeader, old);
    await Promise.all([old.stop(), oldLeader.stop()]);
    const leader = await place.start('leader', { listen: oldLeader.listening });
    // Killed at once: the record has to be on the disk before the node is ready.
    await (await place.start('site')).stop('SIGKILL');
    truncateSync(join(old.dataDir, 'grove.db'));
    const healed = await place.start('site');
    expect(healed.fingerprint).toBe(old.fingerprint);
    await publishTo(place, leader, [healed], 'back again');
    await leader.ask('grove', 'rollout', '--wait');
    expect(await leader.ask('grove', 'status')).toMatchObject({ members_count: 2, connected_peers: 1 });
  },
);
