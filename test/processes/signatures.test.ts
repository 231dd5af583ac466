/** Groves whose nodes sign with different libraries. */

import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { copyInstallation } from '../../scripts/copy-installation.mjs';
import { variations } from '../long-run.ts';
import { formGrove } from './publishing.ts';
import { createPlace, type Daemon, type Place } from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

it.each(variations('leader', 'member'))(
  'a %s without libsodium shares a grove with a node that has it',
  async (role) => {
    const installed = copyInstallation(place.directory('installation'), ['sodium-native']);
    const argv = ['--log-level', 'debug'];
    const full = await place.start('full', { argv });
    const bare = await place.start('bare', { argv, program: join(installed, 'daemon/seedlingd.js') });
    const logged = (node: Daemon) => node.log().filter(({ msg }) => msg.includes('libsodium'));
    expect(logged(full)).toEqual([]);
    await expect
      .poll(() => logged(bare))
      .toMatchObject([{ detail: expect.stringContaining('sodium-native') }]);

    const [leader, member] = role === 'leader' ? [bare, full] : [full, bare];
    await formGrove(place, leader, member);
    expect((await leader.ctl('grove', 'rollout', '--wait')).exitCode).toBe(0);
  },
);
