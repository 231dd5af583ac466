/**
 * Checks that an app never has two commands running at once, even when its node was killed during the first.
 */
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check } from '../world/world.ts';

export function oneCommandAnApp(): Check {
  return {
    name: 'one-command-an-app',
    afterStep: (_world, node) => (node.hasApps ? firstCrowd(node) : null),
  };
}

function firstCrowd({ programs }: SimulatedNode): string | null {
  // A probe changes nothing, so one that a killed node left behind may end by itself.
  const running = programs.running.filter(({ isJudge }) => isJudge !== true);
  if (running.length < 2) return null;
  const crowded = running.find(({ app, id }) =>
    running.some((other) => other.app === app && other.id !== id),
  );
  if (crowded === undefined) return null;
  const ids = running.filter(({ app }) => app === crowded.app).map(({ id }) => id);
  return `${ids.join(' and ')} run at once for ${crowded.app}`;
}
