/**
 * Checks the leader's word against a modelled machine. While the leader calls a member up to date, which an
 * unhealthy member is not, the shop's process there runs what the leader has published, and would do so again
 * after a power cut. Once the faults are over, a shop that has ever been up to date serves, if only with its
 * last good state.
 */
import { verdictsOf } from '../../deploy/rollouts/actors/member-verdicts.ts';
import { paramOfApp } from '../../node/protocol/index.ts';
import type { ModelledMachine, ShopProcess } from '../world/modelled-machine.ts';
import { shopApp, shopVariantOf } from '../world/shop-app.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import { titleOf } from '../world/simulated-signers.ts';
import type { Check, World, WorldFinding } from '../world/world.ts';
import { payloadOnDisk, valueByTheRules } from './values-by-the-rules.ts';

const name = 'machine-runs-wanted';
const lookEveryMs = 500;
/** A member that has started again needs this long to link, to check its app and to report. */
const checksNeedMs = 10_000;

/** The machines whose shop has been up to date. */
const proven = new WeakSet<ModelledMachine>();

export function machineRunsWanted(): Check {
  const wrongSince = new Map<SimulatedNode, number>();
  const look = (world: World) => {
    const { leader, time } = world;
    const { process } = leader;
    const members = (process && verdictsOf(process.system, process.clock)?.members) ?? [];
    for (const node of world.nodes) {
      const { machine } = node;
      const isGreen = members.some(
        ({ fp, verdict }) => fp === node.fingerprint && verdict.state === 'up-to-date',
      );
      // The leader needs minutes to learn that a member is off, which `verdict-is-true` bounds.
      const wanted = isGreen && node.process !== null ? wantedProcess(leader, node) : null;
      const flaw = machine === null || wanted === null ? null : flawOf(machine, wanted);
      if (machine !== null && wanted !== null && flaw === null) proven.add(machine);
      const since = wrongSince.get(node) ?? time.now;
      if (flaw === null) wrongSince.delete(node);
      else if (time.now - since <= checksNeedMs) wrongSince.set(node, since);
      else return world.violate(name, node, `is called up to date, and ${flaw}`);
    }
    world.later(lookEveryMs, () => look(world));
  };
  let isLooking = false;
  return {
    name,
    afterStep: (world, node) => {
      if (node.machine === null || isLooking) return null;
      isLooking = true;
      look(world);
      return null;
    },
    atEnd: shopsDown,
  };
}

export function shopsDown(world: World): readonly WorldFinding[] {
  return world.findings(({ machine, store }) => {
    if (machine === null || !proven.has(machine)) return null;
    if (machine.serving !== null && machine.afterReboot !== null) return null;
    // An app in whose runs the node has ended too often waits for the leader's `retry`.
    if (store.apps.app(shopApp)?.phase.is === 'stopped') return null;
    return `has a shop that worked once, and that ${machine.serving === null ? 'is down' : 'would not start after a reboot'}`;
  });
}

/** Null while the member is not assigned the shop. */
export function wantedProcess(leader: SimulatedNode, { fingerprint }: SimulatedNode): ShopProcess | null {
  const payload = payloadOnDisk(leader);
  const text = (param: string) => (payload && valueByTheRules(payload, fingerprint, param)?.value) ?? '';
  const variant = shopVariantOf(titleOf(text(paramOfApp(shopApp))));
  return (
    variant && {
      runtime: variant.runtime,
      release: text('release'),
      mode: text('mode'),
      banner: text('banner'),
    }
  );
}

function flawOf({ serving, afterReboot }: ModelledMachine, wanted: ShopProcess): string | null {
  const differing = (process: ShopProcess | null, verb: string) => {
    if (process === null) return `${verb} nothing`;
    const part = (Object.keys(wanted) as (keyof ShopProcess)[]).find((key) => process[key] !== wanted[key]);
    return part === undefined ? null : `${verb} the ${part} "${process[part]}" in place of "${wanted[part]}"`;
  };
  return differing(serving, 'serves') ?? differing(afterReboot, 'after a reboot would serve');
}
