/** The texts by which the view Apps and `apps fleet` count an app's sites. */
import { expect, it } from 'vitest';
import type { FollowedValue, FollowedValueList } from '../../src/deploy/operate/contract/fleet-results.ts';
import { RunningWords } from '../../src/deploy/operate/words/running-words.ts';

const shared = (name: string, value: number): FollowedValue => ({
  name,
  value: String(value),
  source: 'shared',
});
const own = (name: string, value: number): FollowedValue => ({ ...shared(name, value), source: 'own' });

function count(sites: number, valuesOf: (site: number) => FollowedValueList) {
  const fleet = Array.from({ length: sites }, (_, site) => valuesOf(site));
  const words = new RunningWords(fleet);
  const texts = fleet.map((values) => words.counted(values, { state: 'healthy', seq: 1 }));
  return [...new Set(texts)].map((text) => `${texts.filter((one) => one === text).length} × ${text}`);
}

it.each([2, 3, 50])('%i sites with one release and a value of their own are counted together', (sites) => {
  expect(count(sites, (site) => [shared('release', 1), own('till', site)])).toEqual([`${sites} × release=1`]);
});

it('three sites with values of their own are counted by their two releases', () => {
  const valuesOf = (site: number) => [
    site === 2 ? own('release', 2) : shared('release', 1),
    own('till', site),
  ];
  expect(count(3, valuesOf)).toEqual(['2 × release=1', '1 × release=2']);
});

it('sites that have only values of their own are one group', () => {
  expect(count(5, (site) => [own('till', site)])).toEqual(['5 × till=(per site)']);
});

it('a minority of sites with values of their own is one group', () => {
  expect(count(50, (site) => [site < 40 ? shared('dns', 1) : own('dns', site)])).toEqual([
    '40 × dns=1',
    '10 × dns=(per site)',
  ]);
});

it('releases are counted also when they are set site by site, or each site has stayed on another', () => {
  expect(count(8, (site) => [own('release', site % 4)])).toHaveLength(4);
  expect(count(4, (site) => [shared('dns', 1), shared('release', site)])).toHaveLength(4);
});
