/** Whole nodes whose leader asks them to restart a working app. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { noticesOf } from '../../../../actors/notice-board.ts';
import type { AppDefinition } from '../../../../src/deploy/apps/rules/index.ts';
import { detailsOf, payloadView, toJson, unknownParts } from '../../../../src/node/protocol/index.ts';
import { type NodeOptions, rollout, TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { createPureSigner } from '../../../support/pure-signer.ts';
import { appOf, create, paramOf } from './app-fixture.ts';

const health = { command: ['health'], timeout_ms: 1_000, working_directory: null };
const confirm = { command: health, link: false, for_ms: 10_000, within_ms: 20_000 };

let grove: TestGrove;
let leader: TestNode;
let site: TestNode;
let standby: TestNode;
let directories: Map<number, string>;
/** The release of each run of `on_change`, across starts of the node. */
let runs: (string | undefined)[];

function optionsOf(number: number): NodeOptions {
  const directory = directories.get(number) ?? grove.directory();
  directories.set(number, directory);
  return {
    directory,
    prepare: (hooks) => {
      hooks.manner = ({ environment: { OPERATION, PARAM_RELEASE } }) => {
        if (OPERATION !== 'on_change') return {};
        runs.push(PARAM_RELEASE);
        return { ms: 3_000, exitCode: PARAM_RELEASE === 'bad' ? 1 : 0 };
      };
    },
  };
}

beforeEach(async () => {
  grove = new TestGrove();
  directories = new Map();
  runs = [];
  [leader, site, standby] = (await grove.formed(3, optionsOf)) as [TestNode, TestNode, TestNode];
  await leader.set('release', 'old');
  grove.advance(1_000);
});
afterEach(() => grove.close());

async function install(more: Partial<AppDefinition> = {}, app = 'web'): Promise<void> {
  await create(
    site,
    appOf(app, { params: [paramOf('release')], follow: { release: 'release' }, confirm, ...more }),
  );
  grove.advance(30_000);
  runs = [];
}

async function restart(on = site.fingerprint, thenMs = 30_000): Promise<void> {
  expect(await leader.change({ kind: 'retry', scope: { app: 'web', on, restart: true } })).toMatchObject({
    ok: true,
  });
  grove.advance(thenMs);
}

function startSite(): void {
  site = grove.node(2, optionsOf(2));
  grove.advance(90_000);
}

const stateOfSite = () => rollout(leader).members.find(({ label }) => label === 'node-2')?.state;
const addToNorth = ({ fingerprint }: TestNode) =>
  leader.change({ kind: 'settings', groups: [{ name: 'north', add: [fingerprint], remove: [] }] });

// g[verify restart.apps]
it('a restart runs the steps and the probation of one app once, whatever versions and reboots follow', async () => {
  await install({}, 'other');
  await install();
  await restart(standby.fingerprint);
  await restart(site.fingerprint, 9_000);
  expect([site.store.apps.app('web')?.phase.is, stateOfSite()]).toEqual(['probation', 'applying']);
  grove.advance(20_000);
  await leader.set('other', 'value');
  await site.crash();
  startSite();
  expect([runs, stateOfSite()]).toEqual([['old'], 'up-to-date']);
});

it('a restart that waits for the rest is not reported as done, and outlives a reboot', async () => {
  await install({ rest_ms: 60_000 });
  await restart(site.fingerprint, 10_000);
  expect([runs, stateOfSite()]).toEqual([[], 'applying']);
  await site.crash();
  startSite();
  expect([runs, stateOfSite()]).toEqual([['old'], 'up-to-date']);
});

it('a restart neither hurries nor loses a value that waits', async () => {
  await install({ spread_ms: 3_600_000 });
  await leader.set('release', 'new');
  await restart();
  expect(runs).toEqual(['old']);
  grove.advance(3_700_000);
  expect(runs).toEqual(['old', 'new']);
});

it.each([
  ['new', ['new', 'new']],
  ['bad', ['bad', 'old']],
])('a restart during the change to %s follows it only if it works', async (release, expected) => {
  await install();
  await leader.set('release', release);
  grove.advance(500);
  await restart(site.fingerprint, 60_000);
  expect([runs, site.store.apps.dueRestarts()]).toEqual([expected, []]);
});

it('a restart fixes an unhealthy app, and one that fails is reported and can be asked for again', async () => {
  await install({ confirm: { ...confirm, every_ms: 1_000 } });
  const { manner: behaviour } = site.hooks;
  site.hooks.manner = (run) =>
    run.command[0] === 'health' && runs.length < 2 ? { exitCode: 1 } : behaviour(run);
  grove.advance(60_000);
  await restart(site.fingerprint, 30_000);
  expect([runs, stateOfSite()]).toEqual([['old'], 'failing']);
  await restart(site.fingerprint, 60_000);
  expect([runs, stateOfSite()]).toEqual([['old', 'old'], 'up-to-date']);
});

it('a retry that cannot fix an app backs off, and fails until the app works', async () => {
  await install({ confirm: { ...confirm, every_ms: 10_000 } });
  const { manner: behaviour } = site.hooks;
  site.hooks.manner = (run) => (run.command[0] === 'health' ? { exitCode: 1 } : behaviour(run));
  grove.advance(60_000);
  await leader.change({ kind: 'retry', scope: { app: 'web', on: site.fingerprint } });
  grove.advance(300_000);
  expect([runs.length, stateOfSite()]).toEqual([4, 'failing']);
  site.hooks.manner = behaviour;
  grove.advance(300_000);
  expect(stateOfSite()).toBe('up-to-date');
});

it('a restart in a trial runs the tried value, which stays undoable', async () => {
  await install();
  const tryOn = { members: [site.fingerprint], bakeSeconds: 3_600, promotes: false };
  await leader.change({ kind: 'settings', set: [{ name: 'release', kind: 'text', value: 'new' }], tryOn });
  grove.advance(30_000);
  await restart();
  expect(runs).toEqual(['new', 'new']);
  expect(site.store.apps.app('web')).toMatchObject({
    phase: { is: 'baking' },
    lastGood: { values: { release: 'old' } },
  });
});

it('the leader allows for the probation of a restarted app that follows no param', async () => {
  await install({ follow: {} });
  await restart(site.fingerprint, 9_000);
  const heard = noticesOf(leader.system.supervisor.system).reports?.known.get(site.fingerprint);
  expect(heard && detailsOf(heard.report).takesSeconds).toBeGreaterThanOrEqual(20);
});

it('a restart is recorded under its version, not under whoever ran the app before', async () => {
  await install({ rest_ms: 60_000 });
  await site.askApp('web', { what: 'run' });
  await restart(site.fingerprint, 1_000);
  const seq = leader.store.membership()?.current.seq;
  await restart(standby.fingerprint, 90_000);
  expect(site.store.apps.operations('web', 1)).toMatchObject([{ actor: { display: `grove:${seq}` } }]);
});

it('a held app is not restarted, even after the hold ends', async () => {
  await install();
  await site.askApp('web', { what: 'hold', forMs: null, lastGood: false });
  await restart();
  await site.askApp('web', { what: 'resume' });
  grove.advance(30_000);
  expect(runs).toEqual([]);
});

// g[verify restart.field]
it('a member that was off restarts its app once, despite a later grove-wide retry and a takeover', async () => {
  await install();
  await leader.change({ kind: 'recovery-key', key: createPureSigner('a4'.repeat(32)).publicKey });
  await leader.change({ kind: 'standby', add: true, fp: standby.fingerprint });
  await site.stop();
  await restart();
  await restart();
  await leader.change({ kind: 'retry', scope: {} });
  grove.advance(1_000);
  await leader.stop();
  expect(await standby.change({ kind: 'take-over' }, { force: true })).toMatchObject({ ok: true });
  startSite();
  expect([runs, site.hash]).toEqual([['old'], standby.hash]);
  const payload = site.store.membership()?.signed.payload ?? {};
  expect(payload.after).toMatchObject({ retries: [{}], restarts: [{ app: 'web', on: site.fingerprint }] });
  expect([toJson(payloadView(payload)), unknownParts(payload)]).toEqual([payload, []]);
});

// g[verify restart.once]
it.each([
  ['before', ['old']],
  ['after', []],
])('a member that was off, and entered the group %s its restart, runs %j', async (when, expected) => {
  await install();
  await addToNorth(standby);
  await site.stop();
  if (when === 'before') await addToNorth(site);
  await restart('north');
  if (when === 'after') await addToNorth(site);
  startSite();
  expect([runs, site.hash]).toEqual([expected, leader.hash]);
});

it('a member that was off restarts although its group has grown since', async () => {
  await addToNorth(site);
  await install();
  await site.stop();
  await restart('north');
  await addToNorth(standby);
  startSite();
  expect(runs).toEqual(['old']);
});
