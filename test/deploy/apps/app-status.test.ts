/** The words for an app of which several things are true at once. */

import { expect, it } from 'vitest';
import { type AppSigns, appStatus, fleetStateOf } from '../../../src/deploy/apps/rules/index.ts';
import { fleetStates } from '../../../src/support/text/index.ts';

const single: readonly AppSigns[] = [
  { isHeld: true },
  { refusal: { code: 'app-no-signers' } },
  { failure: { code: 'app-failing' } },
  { failure: { code: 'app-rolled-back' } },
  { misfit: {} },
  { filesDiffer: true },
  { lacksInstall: true },
  { isOnProbation: true },
  { isUndelivered: true },
];

// g[verify apps.status]
it('calls an app healthy only when nothing else is true of it, by the two letters that the leader gets', () => {
  for (const signs of [{}, ...single])
    for (const health of ['healthy', 'unchecked', 'unhealthy', 'unwatched'] as const) {
      const { listed, count } = appStatus({ ...signs, health });
      const fleet = fleetStateOf(listed, health);
      expect(fleet === 'healthy').toBe(health === 'healthy' && Object.keys(signs).length === 0);
      if (health === 'unchecked' || health === 'unhealthy') expect(count).not.toBe('followed');
    }
});

it('gives each column its most severe word, and names every trouble', () => {
  const status = appStatus({ running: 'on_change', failure: { code: 'app-failing', exit: 3 }, isHeld: true });
  expect(status).toMatchObject({ show: 'operating', count: 'failing', tried: 'failing', listed: 'held' });
  expect(status.troubles.map(({ trouble }) => trouble)).toEqual([
    { code: 'on-hold' },
    { code: 'app-failing', exit: 3 },
  ]);
});

it('gives an unhealthy app the word that `apps fleet` lists first', () => {
  for (const listed of ['refused', 'failing', 'undone', 'held', 'waiting'] as const)
    expect(fleetStateOf(listed, 'unhealthy')).toBe(
      fleetStates.find((word) => word === listed || word === 'unhealthy'),
    );
});
