/** A small grove of real daemons, over QUIC and SQLite. The tests share the grove, and must run in order. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { allLinked, appsReported, levelWith } from '../processes/publishing.ts';
import { confirmWithin, createPlace, type Daemon, type Place } from '../processes/support.ts';

let place: Place;
let office: Daemon;
let north: Daemon;
let south: Daemon;

beforeAll(async () => {
  place = createPlace();
  [office, north, south] = await Promise.all([
    place.start('office'),
    place.start('north'),
    place.start('south'),
  ]);
});
afterAll(() => place.clear());

const fileOf = (site: string) => join(place.path, `${site}.conf`);
const releaseOn = (site: string) => readFileSync(fileOf(site), 'utf8');
const tryOnNorth = ['--try-on', 'north', '--bake', '1s', '--promote', '--wait'];

it('a leader founds a grove, and two sites join it', async () => {
  await office.ask('init', '--label', 'office');
  for (const [label, site] of Object.entries({ north, south })) {
    const { invite } = (await office.ask('invite', site.fingerprint, label)) as { invite: string };
    await site.ask('join', invite);
  }
  await allLinked(office, north, south);
  const linked = { connected: true, carrier: 'quic' };
  expect(await office.ask('peers')).toMatchObject([linked, linked]);
});

it('a published param reaches both sites', async () => {
  await office.ask('set', 'release', '1.5', '--wait', '--all');
  for (const site of [north, south])
    expect(await site.ask('params')).toMatchObject([{ name: 'release', value: '1.5' }]);
});

it('an app writes the param into its file', async () => {
  for (const [label, site] of Object.entries({ north, south })) {
    const definition = {
      app: 'shop',
      params: [{ name: 'release' }],
      follow: { release: 'release' },
      render: [{ target: fileOf(label), template: '{{release}}' }],
      confirm: { command: ['grep', '-qv', 'broken', fileOf(label)], within: confirmWithin },
    };
    const file = join(place.path, `${label}.json`);
    writeFileSync(file, JSON.stringify(definition));
    await site.ask('apps', 'apply', file);
    await expect.poll(() => releaseOn(label)).toBe('1.5');
  }
  await appsReported(office, north, south);
});

it('the trial of a broken release is aborted, and both sites run the release from before', async () => {
  expect(await office.ctl('set', 'release', 'broken', ...tryOnNorth)).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('was aborted: north undid release'),
  });
  await expect.poll(() => office.ask('rollout')).toMatchObject({ up_to_date: 3 });
  expect([releaseOn('north'), releaseOn('south')]).toEqual(['1.5', '1.5']);
});

it('the trial of a good release is promoted to both sites', async () => {
  await office.ask('set', 'release', '1.6', ...tryOnNorth);
  expect([releaseOn('north'), releaseOn('south')]).toEqual(['1.6', '1.6']);
});

it('a revoked site learns of it, and gets no further version', async () => {
  await levelWith(office);
  await office.ask('revoke', 'south');
  await expect.poll(() => south.ask('grove', 'status')).toMatchObject({ state: 'revoked' });
  await office.ask('set', 'release', '1.7', '--wait', '--all');
  expect([releaseOn('north'), releaseOn('south')]).toEqual(['1.7', '1.6']);
});

it('a killed site restores its file while the leader is off, and follows the restarted leader', async () => {
  await Promise.all([office.stop('SIGKILL'), north.stop('SIGKILL')]);
  rmSync(fileOf('north'));
  north = await place.start('north', { listen: north.listening });
  await expect.poll(() => releaseOn('north')).toBe('1.7');
  office = await place.start('office', { listen: office.listening });
  await allLinked(office, north);
  await office.ask('set', 'release', '1.8', '--wait', '--all');
  expect(releaseOn('north')).toBe('1.8');
});
