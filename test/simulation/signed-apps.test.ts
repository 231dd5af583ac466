/** Each check of signed apps finds a planted mistake in a plan that passes without it. */
import { expect, it } from 'vitest';
import { payloadOnDisk } from '../../src/simulation/checks/values-by-the-rules.ts';
import { playScenario } from '../../src/simulation/scenarios/play-scenario.ts';
import { signedApps } from '../../src/simulation/scenarios/signed-apps.ts';
import { at } from '../../src/simulation/scenarios/steps.ts';
import type { Mistakes } from '../../src/simulation/world/simulated-node.ts';
import { signedParam, signedValue, simulatedOfferOf } from '../../src/simulation/world/simulated-signers.ts';

const assigning = (title: string) =>
  ({ do: 'settings', set: [{ name: signedParam, value: signedValue(title) }] }) as const;
const trusting = (node: number) => ({ do: 'signers', node, keys: ['old'] }) as const;
const plan = [
  ...at(0, trusting(0), trusting(1), { do: 'signers', node: 2, keys: ['new'] }),
  ...at(1_000, assigning('old good 1')),
  ...at(4_000, { ...assigning('old good 2'), try: { nodes: [1], bakeSeconds: 60, promotes: false } }),
  ...at(5_000, trusting(2)),
  ...at(7_000, { do: 'trial', step: 'abort' }),
];

function failedChecks(ports: Mistakes['ports']): readonly string[] {
  const { world, violations } = playScenario(
    { ...signedApps, write: () => ({ plan }) },
    { seed: 1, nodes: 3, prepare: (made) => void Object.assign(made, { mistakes: { ports } }) },
  );
  world.close();
  return violations.map(({ check }) => check);
}

/** The node reads a definition from its payload by itself, where `choose` names one. */
function reading(
  choose: (node: Parameters<Mistakes['ports']>[0], value: string) => string | undefined,
): Mistakes['ports'] {
  return (node, { verifier, ...ports }) => ({
    ...ports,
    ...(verifier && {
      verifier: {
        ...verifier,
        offer: (offer, done) =>
          verifier.offer(offer, (answer) => {
            const chosen = choose(node, offer.value);
            const read = chosen === undefined ? answer : simulatedOfferOf(chosen);
            done(
              read.ok && read.value.signed
                ? { ok: true, value: { ...read.value, signed: { ...read.value.signed, value: offer.value } } }
                : read,
            );
          }),
      },
    }),
  });
}

it('finds nothing when signed apps are assigned, refused, tried and taken back without a mistake', () => {
  expect(failedChecks((_node, ports) => ports)).toEqual([]);
});

it('finds a member that ignores the refusal of a definition', () => {
  expect(failedChecks(reading((_node, value) => value))).toContain('signers-allow');
});

it('finds a member that takes the definition of a trial of other members', () => {
  expect(failedChecks(reading((node) => payloadOnDisk(node)?.trial?.set[0]?.value))).toContain(
    'tried-app-stays-in-trial',
  );
});

it('finds a member whose report leaves out a definition that waits for its spread', () => {
  const forgetful: Mistakes['ports'] = (_node, ports) => {
    const { apps } = ports.store;
    if (apps.assignments === undefined) throw new Error('the store has no assignments');
    const { all } = apps.assignments;
    const assignments = { ...apps.assignments, all: () => all().filter(({ is }) => is !== 'accepted') };
    return { ...ports, store: { ...ports.store, apps: { ...apps, assignments } } };
  };
  expect(failedChecks(forgetful)).toContain('assigned-apps-run');
});

// g[verify signed.kept-outside]
it('a signed app that joins again gives up a value that the grove has dropped meanwhile', () => {
  const returning = [
    ...at(0, trusting(0), trusting(1), { do: 'publish', name: 'motd', value: 'dropped' }),
    ...at(1_000, assigning('old good 1')),
    ...at(4_000, { do: 'leave', node: 1 }),
    ...at(5_000, { do: 'settings', unset: [{ name: 'motd' }] }),
    ...at(6_000, { do: 'join', node: 1, through: [0] }),
  ];
  const { world, violations } = playScenario(
    { ...signedApps, write: () => ({ plan: returning }) },
    { seed: 1, nodes: 2 },
  );
  world.close();
  expect(violations).toEqual([]);
});
