/**
 * A scenario in which a service on a modelled machine is changed in every way, and the machine fails
 * meanwhile.
 */
import { paramOfApp } from '../../node/protocol/index.ts';
import type { Instruction, PlanAction } from '../plan/index.ts';
import { shopKey } from '../plan/machine-instructions.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import { type ShopVariant, shopApp, shopParams, shopTitle } from '../world/shop-app.ts';
import { signedValue } from '../world/simulated-signers.ts';
import type { Scenario } from './scenario.ts';
import { at, second } from './steps.ts';

/** All that the leader publishes for the shop. */
export type Shop = ShopVariant & { readonly [Param in (typeof shopParams)[number]]: string };

const rounds = 3;
/** Longer than the check `machine-runs-wanted` waits, also after a change that is taken back. */
const roundMs = 25 * second;

export function firstShop(isWatched: boolean): Shop {
  return {
    runtime: 'good-0',
    settingsFile: 0,
    isWatched,
    mode: 'good-0',
    release: 'good-0',
    banner: 'good-0',
  };
}

export function publishing(shop: Shop): Extract<Instruction, { do: 'settings' }> {
  const definition = { name: paramOfApp(shopApp), value: signedValue(`${shopKey} ${shopTitle(shop)}`) };
  return { do: 'settings', set: [definition, ...shopParams.map((name) => ({ name, value: shop[name] }))] };
}

export const modelledMachines: Scenario = {
  name: 'apps-machine',
  about:
    "A service's unit, packages and files are changed, tried and taken back, while restarts hang and the power fails: for thousands of seeds.",
  nodes: 2,
  write: (random, nodes) => {
    const node = nodes - 1;
    let good = firstShop(random.chance(0.5));
    const plan = [...at(0, { do: 'machine', node }, publishing(good))];
    if (random.chance(0.2)) plan.push(...someFault(random, node, 0));
    for (let round = 1; round <= rounds; round += 1) {
      const from = (round - 0.5) * roundMs;
      const isWrong = random.chance(0.4);
      const next = changed(random, good, `${isWrong ? 'wrong' : 'good'}-${round}`);
      const endAt = from + random.between(300, 8 * second);
      const isTried = random.chance(0.3);
      const isKept = !isWrong && random.chance(0.7);
      const trial = { nodes: [node], bakeSeconds: 60, promotes: false };
      plan.push(...at(from, isTried ? { ...publishing(next), try: trial } : publishing(next)));
      if (isTried) plan.push(...at(endAt, { do: 'trial', step: isKept ? 'promote' : 'abort' }));
      else if (!isKept && random.chance(0.8)) plan.push(...at(endAt, publishing(good)));
      if (isKept) good = next;
      for (let count = random.below(3); count > 0; count -= 1)
        plan.push(...someFault(random, node, random.chance(0.7) ? from : endAt));
    }
    return plan;
  },
};

export const laterValues: Scenario = {
  name: 'apps-later-values',
  about:
    'A wrong release or value stays published, and good values follow it, while restarts hang and the power fails.',
  nodes: 2,
  write: (random, nodes) => {
    const node = nodes - 1;
    const good = firstShop(random.chance(0.5));
    let shop = changed(random, good, 'wrong');
    const plan = [...at(0, { do: 'machine', node }, publishing(good)), ...at(roundMs / 2, publishing(shop))];
    for (let round = 1; round <= rounds; round += 1) {
      const from = (round + 0.5) * roundMs;
      const name = random.pick(shopParams.filter((param) => shop[param] !== 'wrong')) ?? 'banner';
      shop = { ...shop, [name]: `later-${round}` };
      plan.push(...at(from, publishing(shop)), ...(random.chance(0.4) ? someFault(random, node, from) : []));
    }
    return [...plan, ...at((rounds + 1.5) * roundMs, { do: 'publish', value: 'the end' })];
  },
};

/** One or two parts get this text, and the config file may get its other name. */
function changed(random: SeededRandom, shop: Shop, text: string): Shop {
  const parts = random.sample(['runtime', ...shopParams], random.chance(0.7) ? 1 : 2);
  const settingsFile = random.chance(0.2) ? 1 - shop.settingsFile : shop.settingsFile;
  return { ...shop, ...Object.fromEntries(parts.map((part) => [part, text])), settingsFile };
}

/** Most faults begin within the change that is published at `from`, or within its undo. */
function someFault(random: SeededRandom, node: number, from: number): PlanAction[] {
  const time = from + random.between(1, random.chance(0.7) ? 3 * second : 10 * second);
  const back = at(time + random.between(200, 2 * second), { do: 'start', node });
  switch (random.pick(['power', 'power', 'crash', 'jam', 'jam'] as const)) {
    case 'power':
      return [...at(time, { do: 'power-cut', nodes: [node] }), ...back];
    case 'crash':
      return [...at(time, { do: 'crash', node }), ...back];
    default:
      return at(time, { do: 'machine-jam', node, ms: random.between(500, 5 * second) });
  }
}
