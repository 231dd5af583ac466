/**
 * Checks that no command of a member outside a trial ever gets a value that was not promoted. The members are
 * those of the plan, and of its waves.
 */
import type { Check } from '../world/world.ts';
import { trialBookOf, watchSigned } from './trial-book.ts';
import { openedTextOf } from './values-by-the-rules.ts';

export function triedStaysInTrial(): Check {
  const signed = watchSigned();
  /** A command runs for many steps, and is reported once. */
  const reported = new WeakSet<object>();
  return {
    name: 'tried-stays-in-trial',
    stored: (world, node, version) => {
      const { payload, promoted } = signed(world, node, version) ?? {};
      if (payload === undefined) return;
      const book = trialBookOf(world);
      const { set = [], members = [] } = payload.trial ?? {};
      for (const { value } of set)
        if (book?.inWaves.has(value) === true)
          book.tried.set(value, [...new Set([...(book.tried.get(value) ?? []), ...members])]);
      for (const value of promoted?.set ?? []) {
        const text = openedTextOf(node, payload, value);
        if (text !== undefined) book?.tried.delete(text);
      }
    },
    afterStep: (world, node) => {
      const tried = node.hasApps ? trialBookOf(world)?.tried : undefined;
      if (tried === undefined) return null;
      for (const program of node.programs.running) {
        const isForOthers = (text: string | null) =>
          tried.get(text ?? '')?.includes(node.fingerprint) === false;
        const text = Object.values(program.params).find(isForOthers);
        if (text === undefined || reported.has(program)) continue;
        reported.add(program);
        return `a command of ${program.app} runs with "${text}", which is only tried on other members`;
      }
      return null;
    },
  };
}
