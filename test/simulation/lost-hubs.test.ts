/**
 * The check `members-find-back` notices nodes that give up their ways in. `scenarios.test.ts` plays the same
 * faults without a mistake.
 */
import { expect, it } from 'vitest';
import type { DeployPorts } from '../../src/deploy/actors/deploy-ports.ts';
import { lostHubs } from '../../src/simulation/scenarios/lost-hubs.ts';
import { playScenario } from '../../src/simulation/scenarios/play-scenario.ts';
import { withLinks } from './planted-links.ts';

/**
 * Asks no unknown key for an introduction, and never dials an address again at which another key has
 * answered.
 */
function forgetful(ports: DeployPorts): DeployPorts {
  const forgotten = new Set<string>();
  const transport = withLinks(ports.transport, (link) => link);
  const dial: typeof transport.dial = ({ address, fingerprint }, handler) =>
    transport.dial(
      { address: forgotten.has(address + fingerprint) ? 'nowhere' : address, fingerprint },
      {
        ...handler,
        failed: (failure) => {
          if (failure.kind === 'wrong_fingerprint') forgotten.add(address + fingerprint);
          handler.failed(failure);
        },
      },
    );
  const askIntroduction: typeof transport.askIntroduction = (_address, ...rest) =>
    transport.askIntroduction('nowhere', ...rest);
  return { ...ports, transport: { ...transport, dial, askIntroduction } };
}

// g[verify dial.ways-in]
it.each(lostHubs)('finds the sites that $name strands when nodes give up addresses', (scenario) => {
  const { world, violations } = playScenario(scenario, {
    seed: 1,
    prepare: (planted) => {
      planted.mistakes = { ports: (_node, ports) => forgetful(ports) };
    },
  });
  world.close();
  expect(violations).toContainEqual(expect.objectContaining({ check: 'members-find-back' }));
});
