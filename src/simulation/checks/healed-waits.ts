/**
 * Checks that a member whose store was damaged runs no command while it lacks the version that it had stored
 * before.
 */
import type { Check } from '../world/world.ts';
import { isNewerByTheRules } from './order-of-the-rules.ts';

export function healedWaits(): Check {
  return {
    name: 'healed-waits',
    afterStep: (_world, { lostVersion, onDisk, programs }) => {
      if (lostVersion === null || programs.running.length === 0) return null;
      return onDisk === null || isNewerByTheRules(lostVersion, onDisk)
        ? `runs a command with version ${onDisk?.seq ?? 'none'}, below the lost ${lostVersion.seq}`
        : null;
    },
  };
}
