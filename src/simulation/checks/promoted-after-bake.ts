/**
 * Checks that no value reaches an app outside a trial by its promotion unless a member has run that value for
 * a whole bake time, without a failed command or health check and without a restart. It looks at the commands
 * on the machines, never at reports. A person's promotion in a plan is a forced one, and is not judged.
 */
import type { Payload, Trial, Value } from '../../node/protocol/types.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';
import { isPromotedByHand, trialBookOf, watchSigned } from './trial-book.ts';
import { lists, openedTextOf, valueByTheRules } from './values-by-the-rules.ts';

const name = 'promoted-after-bake';

export function promotedAfterBake(): Check {
  const signed = watchSigned();
  /** By node, app and param: the present stretch with one value, one process and no new failure. */
  const stretches = new Map<string, { readonly mark: string; readonly since: number }>();
  /** By the text of a tried value: its longest stretch on any node. */
  const longestMs = new Map<string, number>();

  function noteStretches(world: World, { number, starts, process, programs }: SimulatedNode): void {
    if (process === null) return;
    for (const [app, params] of programs.told) {
      for (const [param, text] of Object.entries(params ?? {})) {
        const [key, mark] = [`${number} ${app} ${param}`, `${starts} ${programs.failures.get(app)} ${text}`];
        const known = stretches.get(key);
        if (known?.mark !== mark) stretches.set(key, { mark, since: world.time.now });
        else if (text !== null)
          longestMs.set(text, Math.max(longestMs.get(text) ?? 0, world.time.now - known.since));
      }
    }
  }

  return {
    name,
    afterStep: (world, node) => {
      if (node.hasApps && (trialBookOf(world)?.tried.size ?? 0) > 0) noteStretches(world, node);
      return null;
    },
    stored: (world, leader, version) => {
      const { payload, promoted = null } = signed(world, leader, version) ?? {};
      if (payload === undefined || promoted === null || isPromotedByHand(world, leader)) return;
      for (const value of promoted.set) {
        const text = openedTextOf(leader, payload, value) ?? '';
        if ((longestMs.get(text) ?? -1) >= promoted.bake_secs * 1_000) continue;
        const outsider = world.nodes.find((node) => getsByPromotion(node, value, payload, promoted));
        if (outsider !== undefined)
          world.violate(
            name,
            leader,
            `gives "${text}" to ${outsider.name}, and no member ran it well for the bake time`,
          );
      }
    },
  };
}

function getsByPromotion(node: SimulatedNode, value: Value, payload: Payload, trial: Trial): boolean {
  const { fingerprint } = node;
  if (!node.hasApps || trial.members.includes(fingerprint) || !lists(payload, fingerprint)) return false;
  const follows = node.store.apps.mappings().some(({ groveParam }) => groveParam === value.name);
  return follows && valueByTheRules(payload, fingerprint, value.name)?.on === value.on;
}
