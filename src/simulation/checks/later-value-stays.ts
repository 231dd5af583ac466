/**
 * Checks against a modelled machine that an undo takes back only what has failed. A good value that the
 * leader publishes by itself, while a wrong change stays published and the shop serves without that change,
 * must reach the shop's process and stay there.
 */
import { paramOfApp } from '../../node/protocol/index.ts';
import type { ShopProcess } from '../world/modelled-machine.ts';
import { shopApp, shopParams } from '../world/shop-app.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';
import { wantedProcess } from './machine-runs-wanted.ts';
import { payloadOnDisk, valueByTheRules } from './values-by-the-rules.ts';

/** A change and its undo are over by then, also with a start of the node in between. */
const settlesMs = 20_000;

interface Watch {
  readonly seq: number;
  readonly sinceMs: number;
  readonly definition: string | undefined;
  readonly wanted: ShopProcess | null;
  readonly isOnTrial: boolean;
}

interface LaterValue {
  readonly value: string | null;
  readonly sinceMs: number;
  /** The node's processes since then. */
  readonly processes: Set<unknown>;
}

export function laterValueStays(): Check {
  const watches = new Map<SimulatedNode, Watch>();
  const expected = new Map<SimulatedNode, Map<(typeof shopParams)[number], LaterValue>>();

  function notePublished({ leader, time }: World, node: SimulatedNode): void {
    const [payload, before] = [payloadOnDisk(leader), watches.get(node)];
    if (payload == null || payload.seq === before?.seq) return;
    const definition = valueByTheRules(payload, node.fingerprint, paramOfApp(shopApp))?.value;
    const [wanted, isOnTrial] = [wantedProcess(leader, node), payload.trial !== undefined];
    watches.set(node, { seq: payload.seq, sinceMs: time.now, definition, wanted, isOnTrial });
    if (before?.wanted == null || wanted === null) return;
    const changed = shopParams.filter((name) => wanted[name] !== before.wanted?.[name]);
    const isUndone = Object.values(before.wanted).some(isWrong) && time.now - before.sinceMs >= settlesMs;
    const isAlone = definition === before.definition && !changed.some((name) => isWrong(wanted[name]));
    const isLater = isUndone && isAlone && !isOnTrial && !before.isOnTrial && node.machine?.serving != null;
    const values = expected.getOrInsertComputed(node, () => new Map());
    for (const [name, { sinceMs }] of values) if (time.now - sinceMs < settlesMs) values.delete(name);
    for (const name of changed)
      if (isLater) values.set(name, { value: wanted[name], sinceMs: time.now, processes: new Set() });
      else values.delete(name);
  }

  function lostValue({ time }: World, node: SimulatedNode): string | null {
    const { machine, process } = node;
    const values = expected.get(node);
    for (const [name, { value, sinceMs, processes }] of values ?? []) {
      const served = machine?.serving?.[name] ?? value;
      if (time.now - sinceMs >= settlesMs) {
        if (served !== value)
          return `serves the ${name} "${served}", and has lost the later value "${value}"`;
        continue;
      }
      if (process !== null) processes.add(process);
      // A value is not carried if its try fails, nor after two starts of the node.
      if (machine?.isJammed() || processes.size > 2) values?.delete(name);
    }
    return null;
  }

  return {
    name: 'later-value-stays',
    afterStep: (world, node) => {
      if (node.machine === null) return null;
      notePublished(world, node);
      return lostValue(world, node);
    },
  };
}

function isWrong(text: string | null): boolean {
  return text?.startsWith('wrong') === true;
}
