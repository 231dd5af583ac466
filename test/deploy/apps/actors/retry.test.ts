/** Whole nodes whose leader asks them to try again what they undid or failed. */
import { cpSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type AppDefinition, spreadShareMs } from '../../../../src/deploy/apps/rules/index.ts';
import { retriedMembers } from '../../../../src/deploy/operate/fleet/asked-members.ts';
import { payloadView, retriesMax, toJson, unknownParts } from '../../../../src/node/protocol/index.ts';
import type { RetryScope } from '../../../../src/node/protocol/types.ts';
import { rollout, TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { createPureSigner } from '../../../support/pure-signer.ts';
import { appOf, create, paramOf } from './app-fixture.ts';

const health = { command: ['health'], timeout_ms: 1_000, working_directory: null };
const confirm = { command: health, link: false, for_ms: 1_000, within_ms: 5_000 };
const web = (change: Partial<AppDefinition> = {}) =>
  appOf('web', { params: [paramOf('release')], follow: { release: 'release' }, confirm, ...change });

let grove: TestGrove;
let leader: TestNode;
let site: TestNode;
let standby: TestNode;
let directories: Map<number, string>;
/** The command that fails with the new release. */
let failing: 'confirm' | 'on_change' | null;
/** Runs of `on_change` with the new release, across restarts. */
let tries: number;

function optionsOf(number: number): NonNullable<Parameters<TestGrove['node']>[1]> {
  const directory = directories.get(number) ?? grove.directory();
  directories.set(number, directory);
  return {
    directory,
    prepare: (hooks) => {
      hooks.manner = ({ environment: { OPERATION, PARAM_RELEASE } }) => {
        if (PARAM_RELEASE === 'new' && OPERATION === 'on_change') tries += 1;
        return { exitCode: PARAM_RELEASE === 'new' && OPERATION === failing ? 1 : 0 };
      };
    },
  };
}

const started = ({ number }: TestNode) => grove.node(number, optionsOf(number));

beforeEach(async () => {
  grove = new TestGrove();
  directories = new Map();
  failing = 'confirm';
  [leader, site, standby] = (await grove.formed(3, optionsOf)) as [TestNode, TestNode, TestNode];
});
afterEach(() => grove.close());

async function failOnSite(definition = web(), thenMs = 20_000): Promise<void> {
  await leader.set('release', 'old');
  grove.advance(1_000);
  await create(site, definition);
  grove.advance(thenMs);
  await leader.set('release', 'new');
  grove.advance(thenMs);
  tries = 0;
}

async function retry(scope: RetryScope = {}, thenMs = 20_000): Promise<void> {
  expect(await leader.change({ kind: 'retry', scope })).toMatchObject({ ok: true });
  grove.advance(thenMs);
}

const stateOfSite = () => rollout(leader).members.find(({ label }) => label === 'node-2')?.state;
const signedPayload = () => leader.store.membership()?.signed.payload ?? {};

describe('a retry that the leader asks for', () => {
  // g[verify retry.once] g[verify retry.apps]
  it('runs an undone value once, whatever versions and restarts follow, and runs nothing for an app that is well', async () => {
    await failOnSite();
    await retry();
    await leader.set('other', 'value');
    await site.crash();
    site = started(site);
    grove.advance(60_000);
    expect([tries, stateOfSite()]).toEqual([1, 'failing']);
    failing = null;
    await retry();
    await retry();
    expect([tries, stateOfSite()]).toEqual([2, 'up-to-date']);
  });

  // g[verify retry.scope]
  it('leaves other apps, members, groups and values alone', async () => {
    await failOnSite();
    const groups = [{ name: 'north', add: [site.fingerprint], remove: [] }];
    await leader.change({ kind: 'settings', groups, set: [{ name: 'other', kind: 'text', value: '' }] });
    for (const scope of [
      { app: 'shop' },
      { on: standby.fingerprint },
      { on: 'south' },
      { param: 'other' },
      { param: 'release', on: 'north' },
    ])
      await retry(scope, 2_000);
    expect(tries).toBe(0);
    for (const scope of [{ app: 'web', on: 'north' }, { on: site.fingerprint }, { param: 'release' }])
      await retry(scope);
    expect(tries).toBe(3);
  });

  // g[verify retry.kept]
  it('reaches a member that was off, once, after another member has taken over', async () => {
    await failOnSite();
    await leader.change({ kind: 'recovery-key', key: createPureSigner('a4'.repeat(32)).publicKey });
    await leader.change({ kind: 'standby', add: true, fp: standby.fingerprint });
    await site.stop();
    await retry();
    await retry({ app: 'web' });
    await leader.change({ kind: 'settings', set: [{ name: 'other', kind: 'text', value: '' }] });
    await leader.stop();
    expect(await standby.change({ kind: 'take-over' }, { force: true })).toMatchObject({ ok: true });
    site = started(site);
    grove.advance(60_000);
    expect([tries, site.hash]).toEqual([1, standby.hash]);
  });

  // g[verify retry.once]
  it('is not repeated by a restored leader that publishes a replaced request again', async () => {
    await failOnSite();
    await standby.stop();
    await retry();
    await leader.stop();
    const backup = grove.directory();
    cpSync(directories.get(1) ?? '', backup, { recursive: true });
    leader = started(leader);
    grove.advance(20_000);
    await retry();
    await site.stop();
    await leader.stop();
    directories.set(1, backup);
    leader = started(leader);
    await leader.change({ kind: 'republish', above: leader.seq + 2 }, { force: true });
    site = started(site);
    grove.advance(60_000);
    expect([tries, site.hash]).toEqual([2, leader.hash]);
  });

  it('leaves a held app alone, also after the hold has ended', async () => {
    await failOnSite();
    await site.askApp('web', { what: 'hold', forMs: null, lastGood: false });
    await retry();
    expect(site.store.apps.app('web')?.hold).not.toBeNull();
    await site.askApp('web', { what: 'resume' });
    grove.advance(20_000);
    expect(tries).toBe(0);
  });

  it('waits for the spread as an app that applies, through a crash and an unchanged definition', async () => {
    const definition = web({ spread_ms: 300_000 });
    expect(spreadShareMs(definition, site.fingerprint)).toBeGreaterThan(10_000);
    await failOnSite(definition, 320_000);
    failing = null;
    await retry({}, 5_000);
    expect([tries, stateOfSite()]).toEqual([0, 'applying']);
    await site.crash();
    site = started(site);
    expect(await site.askApp('web', { what: 'apply', definition })).toMatchObject({ ok: true });
    grove.advance(320_000);
    expect([tries, stateOfSite()]).toEqual([1, 'up-to-date']);
  });

  it('ends the back-off of a failing command', async () => {
    failing = 'on_change';
    const { confirm: _confirm, ...unconfirmed } = web();
    await failOnSite(unconfirmed, 80_000);
    failing = null;
    await retry({}, 5_000);
    expect([tries, stateOfSite()]).toEqual([1, 'up-to-date']);
  });

  // g[verify retry.field] g[verify retry.kept]
  it('stands inside `after` in a bounded list, and asks for nothing when it has another field', async () => {
    await site.stop();
    await standby.stop();
    for (let count = 0; count <= retriesMax; count += 1) await retry({ app: `app-${count}` }, 0);
    expect(payloadView(signedPayload()).retries).toHaveLength(retriesMax);
    await retry({}, 0);
    const json = signedPayload();
    const view = payloadView(json);
    expect([view.after, view.retries?.length, json.retries]).toEqual([undefined, 1, undefined]);
    expect([toJson(view), unknownParts(json)]).toEqual([json, []]);
    const reissued = { ...view, issue: 2, after: { seq: 1, hash: 'ab'.repeat(32) } };
    expect(payloadView(toJson(reissued))).toEqual(reissued);
    const command = { seq: view.seq, at: view.created_at, run: 'reboot' };
    const newer = toJson({ ...view, retries: [command] });
    expect([payloadView(newer).retries, unknownParts(newer)]).toEqual([undefined, ['field retries']]);
  });
});

describe('a value that is set again', () => {
  const asked = () => retriedMembers(leader, { param: 'release' });

  it('is retried on a member that went off before it could report its undo', async () => {
    await leader.set('release', 'old');
    await create(site, web({ confirm: { ...confirm, within_ms: 60_000 } }));
    grove.advance(20_000);
    await leader.set('release', 'new');
    grove.advance(20_000);
    await site.stop();
    grove.advance(20_000);
    expect(await asked()).toMatchObject({ failing: [{ label: 'node-2' }], held: [] });
  });

  it('names a member that has undone it and holds the app', async () => {
    await failOnSite();
    await site.askApp('web', { what: 'hold', forMs: null, lastGood: false });
    grove.advance(60_000);
    expect(await asked()).toMatchObject({ failing: [], held: [{ label: 'node-2' }] });
  });
});
