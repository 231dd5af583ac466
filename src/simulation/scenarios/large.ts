/** Groves of the size that the product is built for. */
import type { Place } from '../../node/protocol/types.ts';
import type { Instruction, PlanAction } from '../plan/index.ts';
import { type FleetChange, sharedSettings, siteSettings } from '../reference-fleet.ts';
import { SignatureVerdicts, simulatedSigner } from '../world/keys.ts';
import type { Scenario } from './scenario.ts';
import { at, followers, outage, publishSteps, second } from './steps.ts';

const changes = 8;
const everyMs = 4 * second;

export const thousandNodes: Scenario = {
  name: 'thousand-nodes',
  about:
    'A thousand nodes: the leader publishes while links break, members restart, some are cut off and one is removed.',
  nodes: 1_000,
  nodesInTurn: 60,
  nodesMin: 4,
  write: (random, nodes) => {
    const some = (share: number) => random.sample(followers(nodes), Math.ceil((nodes - 1) * share));
    const [removed = 1] = some(1 / nodes);
    return {
      // Two warm-up publishes build the broadcast tree before the faults begin.
      warmUp: 2,
      plan: [
        ...publishSteps(0, changes, everyMs),
        ...[1, 3, 5].flatMap((change) => at(change * everyMs - 1, { do: 'break-links', share: 0.05 })),
        ...some(0.02).flatMap((node): PlanAction[] => {
          const from = random.between(0, changes * everyMs);
          const how = random.chance(0.5) ? 'stop' : 'crash';
          return outage(node, from, from + random.between(second, 20 * second), how);
        }),
        ...at(10 * second, { do: 'partition', parts: [some(0.1)] }),
        ...at(30 * second, { do: 'mend' }),
        ...at(20 * second, { do: 'revoke', node: removed }),
      ],
    };
  },
};

const sitesAtOnce = 50;

/**
 * Simulated machines cannot run recipes. They trust no signer, and so each reports ten refused apps with
 * their reasons.
 */
export const referenceFleet: Scenario = {
  name: 'reference-fleet',
  about:
    'The reference fleet outgrows the default limit while a site is off; then links break and the leader restarts.',
  nodes: 200,
  nodesInTurn: 12,
  nodesMin: 3,
  write: (random, nodes) => {
    const sites = followers(nodes);
    const absent = random.pick(sites) ?? 1;
    const batches = Array.from({ length: Math.ceil(sites.length / sitesAtOnce) }, (_, index) => {
      const first = index * sitesAtOnce;
      return siteSettings(sites.slice(first, first + sitesAtOnce).map(String), first + 1);
    });
    const instructions: readonly Instruction[] = [
      settingsOf(sharedSettings(simulatedSigner('recipes', new SignatureVerdicts()))),
      { do: 'stop', node: absent },
      { do: 'capacity', bytes: 4 * 1_048_576 },
      ...batches.map(settingsOf),
      { do: 'break-links', share: 0.1 },
      { do: 'crash', node: 0 },
      { do: 'start', node: 0 },
      { do: 'start', node: absent },
      { do: 'settings', set: [{ name: 'site-name', on: absent, value: 'moved.example.org' }] },
    ];
    return instructions.flatMap((instruction, index) => at((index + 1) * 2 * everyMs, instruction));
  },
};

/** A plan names a site by its node's number, which the fixture was given in place of a fingerprint. */
function settingsOf({ change: { set = [], secrets = [] } }: FleetChange): Instruction {
  const planned = ({ name, on }: Place) => (on === undefined ? { name } : { name, on: Number(on) });
  return {
    do: 'settings',
    set: set.map((one) => ({ ...planned(one), value: one.value })),
    secrets: secrets.map(planned),
  };
}
