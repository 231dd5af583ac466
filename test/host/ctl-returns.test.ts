/**
 * Going back to a release that a site has skipped. Release N has the schema N, and its tool refuses a newer
 * database.
 */
// g[verify apps.return-mark]

import { afterEach, beforeEach, expect, it } from 'vitest';
import { assignedDefinition } from '../../src/deploy/apps/index.ts';
import type { DefinitionVerifier } from '../../src/deploy/ports.ts';
import { assert, readReturns, readSignedApp } from '../../src/node/protocol/index.ts';
import { SimulatedSigners } from '../../src/simulation/world/simulated-signers.ts';
import { NodeClock, type TestNode } from '../actors/test-grove.ts';
import { ctl } from '../cli/ctl.ts';
import { makeSigningKey, type SigningKey } from '../deploy/apps/signing-key.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';

let node: OperatorNode;
let key: SigningKey;
let site: TestNode;
let schema: number;
let running: number;
/** The commands that fail on the site. */
let broken: string[];
let confirms: boolean;

const marks = () => site.store.inForce()?.payload.returns;

async function run(words: string, stdin = ''): Promise<number> {
  const outcome = await ctl(['--data-dir', node.directory, ...words.split(' ')], { stdin });
  expect(outcome.exitCode, outcome.stderr).toBe(0);
  const { seq } = node.own;
  node.grove.advance(30_000);
  return seq;
}

function deploy(release: number, on = 'site'): Promise<number> {
  const commands = { migrate: ['/migrate', `${release}`], on_change: ['/start', `${release}`] };
  const shop = { app: 'shop', user: 'root', ...commands, ...(confirms && { confirm: true }) };
  return run(`set app-shop - --kind app --on ${on}`, key.sign(`${JSON.stringify(shop)}\n`));
}

/** The command would wait for the site, whose time stands still. */
async function rollBack(to = 0, more = {}): Promise<number> {
  const client = await node.connect();
  expect(await client.request('/grove/rollback', { app: 'shop', on: 'site', to, ...more })).toMatchObject({
    ok: true,
  });
  const { seq } = node.own;
  node.grove.advance(30_000);
  return seq;
}

const hold = () => site.askApp('shop', { what: 'hold', forMs: null, lastGood: false });

async function resume() {
  await site.askApp('shop', { what: 'resume' });
  node.grove.advance(30_000);
}

/** The site takes only the last of these releases. Returns their versions. */
async function skipTo(...releases: number[]): Promise<number[]> {
  const seqs: number[] = [];
  await hold();
  for (const release of releases) seqs.push(await deploy(release));
  await resume();
  return seqs;
}

beforeEach(async () => {
  [node, schema, running, broken, confirms] = [await startNode(), 0, 0, [], true];
  key = makeSigningKey(node.directory, 'signer');
  await run('init --label office');
  const clock = new NodeClock(node.grove.manual);
  const offer: DefinitionVerifier['offer'] = ({ value }, done) => {
    const [file, read] = [assignedDefinition(value), readSignedApp(value)];
    assert(file.ok && read.ok, 'the test signs valid definitions');
    const { digest, signer } = read.value;
    const timer = clock.setTimeout(
      () => done({ ok: true, value: { ...file.definition, signed: { value, digest, signer } } }),
      1,
    );
    return () => clock.clearTimeout(timer);
  };
  const verifier = {
    ...new SimulatedSigners().verifier(clock, () => undefined),
    hasSigners: () => true,
    offer,
  };
  site = node.grove.node(2, { verifier });
  await node.own.change({ kind: 'invite', member: { fp: site.fingerprint, label: 'site' } });
  await site.join(node.own);
  site.hooks.manner = ({ command }) => {
    const [isMigration, release] = [command[0] === '/migrate', Number(command[1])];
    if (broken.includes(command.join(' ')) || (isMigration && schema > release)) return { exitCode: 1 };
    if (isMigration) schema = release;
    else running = release;
    return {};
  };
  node.grove.advance(30_000);
  await deploy(1);
});
afterEach(() => node.stop());

it.each([
  ['rollback', rollBack],
  ['undo', () => run('undo')],
  ['revert', (seq?: number) => run(`revert ${seq}`)],
  ['a tried rollback', (seq?: number) => rollBack(seq, { try_on: ['site'] })],
])('%s reaches a skipped release, with a remark', async (_how, goBack) => {
  await goBack((await skipTo(2, 3))[0]);
  expect([running, schema]).toEqual([2, 3]);
  expect(site.store.apps.operations('shop', 1)).toMatchObject([
    { state: 'succeeded', detail: 'migrate exited with 1' },
  ]);
});

it('counts a release that has migrated and was undone', async () => {
  broken = ['/start 3'];
  await rollBack((await skipTo(2, 3))[0]);
  expect([running, schema]).toEqual([2, 3]);
});

it('keeps the mark over two rollbacks and other changes, until another release comes', async () => {
  const [second, third] = await skipTo(2, 3, 4);
  await hold();
  for (const seq of [third, second]) await rollBack(seq);
  await node.own.change({ kind: 'republish' });
  await run('set motto hello');
  await resume();
  expect([running, marks()?.length]).toEqual([2, 1]);
  await deploy(5);
  expect(marks()).toBeUndefined();
});

it('reaches a hotfix that is newer than the release which waited on staging', async () => {
  await deploy(3, 'office --accept failed-value');
  await rollBack((await skipTo(2, 3))[0]);
  expect(running).toBe(2);
});

it('excuses nothing where no later release has migrated', async () => {
  broken = ['/migrate 2', '/migrate 3'];
  await rollBack((await skipTo(2, 3))[0]);
  expect([running, marks()?.length]).toEqual([1, 1]);
});

it('excuses nothing without confirm', async () => {
  confirms = false;
  await rollBack((await skipTo(2, 3))[0]);
  expect(running).toBe(3);
});

it('excuses nothing in the undo of a rollback, which goes forwards', async () => {
  const second = await deploy(2);
  await hold();
  await deploy(3);
  await run(`undo ${await rollBack(second)}`);
  broken = ['/migrate 3'];
  await resume();
  expect([running, marks()]).toEqual([2, undefined]);
});

it('ignores malformed marks', () => {
  const mark = { app: 'shop', to: 'a'.repeat(12), left: ['b'.repeat(12)] };
  const malformed = [
    null,
    { ...mark, left: [''] },
    { ...mark, to: 1 },
    { ...mark, left: Array(33).fill(mark.to) },
  ];
  expect(readReturns({ after: { returns: [...malformed, mark] } })).toEqual({ returns: [mark] });
});

it('leaves behind the releases after a target that is older than the history', async () => {
  await deploy(2);
  await deploy(3);
  for (let change = 0; change < 205; change += 1) await node.own.set('motto', `${change}`);
  node.grove.advance(30_000);
  const client = await node.connect();
  for (const count of [1, 2]) {
    expect(await client.request('/grove/rollback', { app: 'shop' })).toMatchObject({ ok: true });
    node.grove.advance(30_000);
    expect([running, marks()?.[0]?.left.length]).toEqual([3 - count, count]);
  }
});
