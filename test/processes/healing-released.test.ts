/** Healing in groves and data directories of the released programs. */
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
it.each(
  variations<Release>(
    '57524ec9',
    '1d053fa2',
    'bdad23a0',
    '344fd88c',
    '694e7caf',
    '5100b3b7',
    'aa2637cd',
    '961862f5',
    'ea6f906',
    'f6b46d1',
  ),
)(
  'a member of the release %s has its record after the first start, and then heals under a leader of that release',
  async (release) => {
    const program = unpackReleased(place.directory('released'), release);
    const [leader, old] = await Promise.all([
      place.start('leader', { program }),
      place.start('site', { program }),
    ]);
    await formGrove(place, leader, old);
    await old.stop();
    // Killed at once: the record has to be on the disk before the node is ready.
    await (await place.start('site')).stop('SIGKILL');
    truncateSync(join(old.dataDir, 'grove.db'));
    const healed = await place.start('site');
    expect(healed.fingerprint).toBe(old.fingerprint);
    await publishTo(place, leader, [healed], 'back again');
    // The leader takes the report with its new field, and has no new member.
    if (!['f6b46d1', 'ea6f906', '961862f5'].includes(release)) await leader.ask('grove', 'rollout', '--wait');
    expect(await leader.ask('grove', 'status')).toMatchObject({ members_count: 2, connected_peers: 1 });
  },
);
