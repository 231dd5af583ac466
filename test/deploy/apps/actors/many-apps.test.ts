/** What the leader knows of a site with 30 apps of 20 params each, whose reports pass a hub. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { unfollowed } from '../../../../src/deploy/operate/fleet/followers.ts';
import { readMemberApps } from '../../../../src/deploy/operate/fleet/read-fleet.ts';
import { progressOfVersion } from '../../../../src/deploy/operate/fleet/version-progress.ts';
import { sharedSettings } from '../../../../src/simulation/reference-fleet.ts';
import { SimulatedSigners } from '../../../../src/simulation/world/simulated-signers.ts';
import { NodeClock, TestGrove, type TestNode, until } from '../../../actors/test-grove.ts';
import { MemoryLink } from '../../../support/memory-network.ts';
import { createPureSigner } from '../../../support/pure-signer.ts';
import { appOf, create, paramOf } from './app-fixture.ts';

const apps = Array.from({ length: 30 }, (_, index) => `service-${10 + index}`);
const options = Array.from({ length: 20 }, (_, index) => `opt${10 + index}`);
const outputOf = (value: string) => `${value}: ${'nothing answers at this port; '.repeat(9)}`.trim();

let grove: TestGrove;
let directory: string;
let [leader, hub, site] = [] as unknown as [TestNode, TestNode, TestNode];

beforeEach(async () => {
  grove = new TestGrove();
  directory = grove.directory();
  const signers = new SimulatedSigners();
  signers.trust(['another']);
  const verifier = signers.verifier(new NodeClock(grove.manual), () => undefined);
  const nodes = await grove.formed(3, (number) => (number === 1 ? { directory } : { verifier }));
  [leader, hub, site] = nodes as [TestNode, TestNode, TestNode];
  await publish(apps.flatMap((app) => options.map((option) => [`${app}-${option}`, 'good'])));
  grove.network.cut(leader.transport, site.transport);
  site.hooks.manner = ({ environment: { PARAM_OPT29: value = '' } }) =>
    value.startsWith('bad') ? { exitCode: 3, output: outputOf(value) } : {};
  const confirm = { command: null, link: false, for_ms: 0, within_ms: 10_000 };
  const params = options.map((option) => paramOf(option, { required: true }));
  for (const app of apps) {
    const follow = Object.fromEntries(options.map((option) => [option, `${app}-${option}`]));
    await create(site, appOf(app, { params, follow, confirm, tell_leader: true }));
  }
  grove.advance(120_000);
});
afterEach(() => {
  vi.restoreAllMocks();
  return grove.close();
});

async function publish(values: readonly (readonly [string, string])[]): Promise<void> {
  const set = values.map(([name, value]) => ({ name, kind: 'text' as const, value }));
  expect(await leader.change({ kind: 'settings', set })).toMatchObject({ ok: true });
  grove.advance(120_000);
}

function sourcesOf({ system, store, clock, startedMs, fingerprint: ownFingerprint }: TestNode) {
  return { system, store, clock, startedMs, ownFingerprint, loopbackOnly: false };
}

const siteAsSeenBy = (node: TestNode) =>
  until(grove, readMemberApps(sourcesOf(node), site.fingerprint, true));
const fail = (some: readonly string[]) => publish(some.map((app) => [`${app}-opt29`, `bad-${app}`]));

// g[verify report.attachments] g[verify store.reports]
it.each([5, 12])('the leader has every state and %i whole reasons, also after its restart', async (count) => {
  await fail(apps.slice(-count));
  const undone = apps
    .slice(-count)
    .map((app) => ({ app, state: 'undone', output: outputOf(`bad-${app}`), cause_seq: leader.seq }));
  const expected = { apps_gap: null, apps: [...undone, ...apps.slice(0, -count).map((app) => ({ app }))] };
  expect(await siteAsSeenBy(leader)).toMatchObject(expected);

  await publish([['service-10-opt29', 'better']]);
  expect(await progressOfVersion(sourcesOf(leader), leader.seq)).toMatchObject({
    value: { state: 'confirmed', failing_otherwise: [site.fingerprint] },
  });

  for (const node of [leader, hub, site]) await node.stop();
  expect(await siteAsSeenBy(grove.node(1, { directory }))).toMatchObject(expected);
});

it('a new leader lists the apps of an offline site', async () => {
  await leader.change({ kind: 'recovery-key', key: createPureSigner('a4'.repeat(32)).publicKey });
  await leader.change({ kind: 'standby', add: true, fp: hub.fingerprint });
  grove.advance(10_000);
  await site.stop();
  expect(await hub.change({ kind: 'take-over' }, { force: true })).toMatchObject({ ok: true });
  expect((await siteAsSeenBy(hub))?.apps.map(({ app }) => app)).toEqual(apps);
});

// g[verify message.chunk] g[verify report.brief]
it('later reports repeat no list, and a failure sends only the states', async () => {
  const send = vi.spyOn(MemoryLink.prototype, 'send');
  const sent = () => send.mock.calls.map(([line]) => Buffer.from(line).toString()).join('\n');
  await publish([['greeting', 'hello']]);
  grove.advance(61 * 60_000);
  expect(sent()).toContain('"attached"');
  expect(sent()).not.toMatch(/"chunk"|service-|"follows"/);
  await fail(['service-10']);
  expect(sent()).toContain('service-10:un');
  expect(sent()).not.toContain('uses');
});

// g[verify report.room]
it('what a report has lost on its way is unknown: no app is missing, and no name is unfollowed', async () => {
  const unknown = () => unfollowed(sourcesOf(leader), ['motd']);
  expect(unknown()).toMatchObject([{ name: 'motd' }]);
  const { send } = MemoryLink.prototype;
  vi.spyOn(MemoryLink.prototype, 'send').mockImplementation(function (this: MemoryLink, line) {
    return Buffer.from(line).includes('"type":"chunk"') || send.call(this, line);
  });
  await leader.change({ kind: 'settings', set: sharedSettings(leader.signer).change.set?.slice(0, 1) ?? [] });
  grove.advance(120_000);
  expect(await siteAsSeenBy(leader)).toMatchObject({
    apps: [{ app: 'backup', state: 'unknown', runs: 'unknown' }],
    apps_gap: { cause: 'cut' },
  });
  expect(unknown()).toEqual([]);
});
