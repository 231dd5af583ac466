/**
 * No change reaches the publisher without the review, unless its kind is on the short list. On real nodes.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { type MethodName, methods } from '../../src/daemon/methods/index.ts';
import { trialsNote } from '../../src/deploy/trials/ports/trial-notes.ts';
import { unreviewedKinds } from '../../src/node/operator/served-node.ts';
import { guardCodes, sha256Hex, signerOfSeed, utf8Bytes } from '../../src/node/protocol/index.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { expectToFollow, groveOf, type OperatedNode, payloadOf } from './secret-nodes.ts';

type Two = [OperatedNode, OperatedNode];

/** A release of the app `till`, as a value. */
function signer() {
  const key = makeSigningKey(temporaryDirectory(), 'key');
  return (fields: object) => {
    const definition = { app: 'till', user: userInfo().username, on_change: ['true'], ...fields };
    return { name: 'app-till', kind: 'app', value: key.sign(`${JSON.stringify(definition)}\n`) };
  };
}

/** The codes of the guards that refuse the request, or `passed`. */
async function guardsAt(leader: OperatedNode, method: MethodName, params: object): Promise<string> {
  const answer = await leader.request(method, { accept: ['untrusted-signer'], ...params } as never);
  if (answer.ok) return 'passed';
  const guards = answer.reason.details?.guards as readonly { code: string }[] | undefined;
  return guards?.map(({ code }) => code).join() ?? answer.reason.message;
}

// i[verify guards.only-door]
describe('the methods that publish', () => {
  const kiosk = 'ab'.repeat(32);
  const motto = (value: string) => ({ name: 'motto', value });
  /** In an order in which each publishes. The member `shop` sends the last two. */
  const requests = (
    release: (fields: object) => object,
  ): readonly (readonly [MethodName, object, string])[] => [
    ['/grove/params/set', release({}), 'reviewed'],
    ['/grove/params/apply', { set: [release({ on_change: ['echo'] }), motto('one')] }, 'reviewed'],
    ['/grove/rollback', { app: 'till', to: 3 }, 'reviewed'],
    ['/grove/apply-file', { text: 'set: {motto: two}' }, 'reviewed'],
    ['/grove/undo', {}, 'reviewed'],
    ['/grove/params/unset', { name: 'motto' }, 'reviewed'],
    ['/grove/revert', { seq: 5 }, 'reviewed'],
    ['/grove/invite', { fingerprint: kiosk, label: 'kiosk' }, 'reviewed'],
    ['/grove/rename', { fingerprint: kiosk, label: 'van' }, 'reviewed'],
    ['/grove/groups/add', { group: 'north', members: ['van'] }, 'reviewed'],
    ['/grove/groups/rename', { group: 'north', name: 'upper' }, 'reviewed'],
    ['/grove/groups/add', { group: 'south' }, 'reviewed'],
    ['/grove/groups/move', { from: 'upper', to: 'south', members: ['van'] }, 'reviewed'],
    ['/grove/groups/remove', { group: 'upper' }, 'reviewed'],
    ['/grove/params/set', { ...motto('three'), try_on: ['van'] }, 'reviewed'],
    ['/grove/trial/widen', { wave: ['shop'] }, 'reviewed'],
    ['/grove/trial/resume', { bake_secs: 900 }, 'reviewed'],
    ['/grove/trial/abort', {}, 'reviewed'],
    ['/grove/params/set', { ...motto('four'), try_on: ['van'] }, 'reviewed'],
    ['/grove/trial/promote', {}, 'reviewed'],
    ['/grove/retry', { app: 'till' }, 'retry'],
    ['/grove/restart', { app: 'till', on: 'shop' }, 'retry'],
    ['/grove/resume', { app: 'till', on: 'shop' }, 'retry'],
    ['/grove/capacity/set', { bytes_max: 1_048_576 }, 'capacity'],
    ['/grove/revoke', { fingerprint: kiosk }, 'revoke'],
    ['/grove/recovery-key/create', { recovery_key: signerOfSeed('a4'.repeat(32)).publicKey }, 'recovery-key'],
    ['/grove/standby/none', {}, 'no-standby'],
    ['/grove/standby/add', { member: 'shop' }, 'standby'],
    ['/grove/standby/remove', { member: 'shop' }, 'standby'],
    ['/grove/standby/add', { member: 'shop' }, 'standby'],
    ['/grove/take-over', {}, 'take-over'],
    ['/grove/hand-over', { member: 'office' }, 'hand-over'],
  ];

  it('each send a reviewed change, or a kind of the short list', async () => {
    const [office, shop] = (await groveOf('shop')) as Two;
    const spies = [office, shop].map(({ served }) => vi.spyOn(served, 'execute'));
    for (const [method, params, expected] of requests(signer())) {
      if (method === '/grove/take-over') await expectToFollow(office, shop);
      const node = method.endsWith('-over') ? shop : office;
      expect(await guardsAt(node, method, { ...params, accept: guardCodes }), method).toBe('passed');
      const sent = spies
        .flatMap(({ mock }) => mock.calls.splice(0))
        .flatMap(([command]) => (command.type === 'change' ? command : []))
        .map(({ change, reviewedSeq }) => (reviewedSeq === undefined ? change.kind : 'reviewed'));
      expect([...new Set(sent)], method).toEqual([expected]);
      expect(['reviewed', ...unreviewedKinds], method).toContain(expected);
    }
  });

  it('are all in that list', () => {
    const listed = new Set(requests(() => ({})).map(([method]) => method));
    const others = (Object.keys(methods) as MethodName[]).filter(
      (name) => methods[name].role !== 'read' && !/^\/(apps|keys|server)\//.test(name) && !listed.has(name),
    );
    // Give a new method a row above, or add it here if it publishes nothing. Of these, `init` and
    // `found-again` sign a first version, `undone/dismiss` may send `share-keys`, and a token's machines send
    // `enrol`.
    expect(others.map((name) => name.replace('/grove/', '')).sort()).toEqual(
      `accept-jump diagnose diagnose/node found-again init join leave map peers/add recovery-key/confirm
      recovery-key/forget recovery-key/read run/order run/pass run/route sources/begin sources/put token/create
      token/withdraw undone/dismiss unmap withdraw`.split(/\s+/),
    );
  });
});

describe('the sources', () => {
  const root = join(import.meta.dirname, '../../src');
  const read = (pattern: string) =>
    globSync(pattern, { cwd: root }).map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }));

  it('mark a change as reviewed in one place', () => {
    const marking = read('**/*.ts').filter(({ text }) => /\bas (Reviewed|Publishable)Change\b/.test(text));
    expect(marking.map(({ path }) => path)).toEqual(['deploy/operate/publish/publish.ts']);
  });

  it('raise no guard of the table on the way to it', () => {
    const codesIn = (folders: string) =>
      new Set(
        read(`deploy/operate/${folders}/*.ts`).flatMap(({ text }) =>
          Array.from(text.matchAll(/guarded\(\s*'([\w-]+)'/g), ([, code]) => code),
        ),
      );
    const [inside, outside] = [codesIn('review'), codesIn('{publish,changes,going-back}')];
    expect([...inside]).toEqual(expect.arrayContaining(['failed-value', 'stand-in', 'plain-secret']));
    expect([...inside.intersection(outside)]).toEqual([]);
  });
});

describe('a label that an app refuses', () => {
  async function groveWithTill() {
    const [office] = (await groveOf()) as Two;
    const till = signer()({
      params: [{ name: 'site', pattern: '[a-z-]+' }],
      follow: { site: 'member.label' },
    });
    await office.run('group', 'add', 'shops');
    expect(await guardsAt(office, '/grove/params/set', till)).toBe('passed');
    return office;
  }

  it('stops `rename` and `invite`, but not the replacement of a machine that has it', async () => {
    const office = await groveWithTill();
    const machine = { fingerprint: 'ab'.repeat(32), label: 'Main Street' };
    expect(await guardsAt(office, '/grove/rename', { ...machine, fingerprint: 'office' })).toBe(
      'refused-value',
    );
    expect(await guardsAt(office, '/grove/invite', machine)).toBe('refused-value');
    expect(await guardsAt(office, '/grove/invite', { ...machine, accept: ['refused-value'] })).toBe('passed');
    const successor = { ...machine, fingerprint: 'cd'.repeat(32), replace: true };
    expect(await guardsAt(office, '/grove/invite', successor)).toBe('passed');
    expect(await guardsAt(office, '/grove/rename', { fingerprint: 'Main Street', label: 'main' })).toBe(
      'passed',
    );
  });

  it("is named in the member's trouble, with a `rename` that ends it", async () => {
    const [office, shop] = (await groveOf('shop')) as Two;
    const params = [{ name: 'site', pattern: '[a-z-]+' }];
    const file = join(temporaryDirectory(), 'till.json');
    writeFileSync(
      file,
      JSON.stringify({
        app: 'till',
        params,
        follow: { site: 'member.label' },
        on_change: ['true'],
        confirm: false,
      }),
    );
    // The leader does not know the patterns of a local app.
    await shop.run('apps', 'apply', file);
    await office.run('rename', 'shop', 'Main Street');
    const shown = async () => (await office.attempt('rollout')).stdout;
    await expect.poll(shown, { timeout: 30_000 }).toContain("till cannot take the member's label");
    expect(await shown()).toContain('seedling-ctl rename "Main Street" LABEL');
    await office.run('rename', 'Main Street', 'main');
    await office.run('rollout', '--wait');
  });

  it('does not stop a token, whose labels are not known yet', async () => {
    const office = await groveWithTill();
    const till = signer()({
      params: [{ name: 'site', pattern: '[a-z]+' }],
      follow: { site: 'member.label' },
    });
    expect(await guardsAt(office, '/grove/params/set', { ...till, on: 'shops' })).toBe('passed');
    expect(await guardsAt(office, '/grove/token/create', { groups: ['shops'] })).toBe('passed');
  });
});

// i[verify guards.token-machines]
describe("a change for a token's empty group", () => {
  const port = (value: string, on?: string) => ({ name: 'port', kind: 'text', value, on });

  async function groveWithToken() {
    const [office] = (await groveOf()) as Two;
    const release = signer();
    const till = (pattern: string) => ({
      ...release({
        params: [
          { name: 'port', pattern },
          { name: 'town', required: true },
        ],
        follow: { port: 'port', town: 'town' },
      }),
      on: 'shops',
    });
    await office.run('group', 'add', 'shops');
    const apply = (request: object) => guardsAt(office, '/grove/params/apply', request);
    expect(await apply({ set: [port('any'), port('80', 'shops'), till('[0-9]+')] })).toBe('passed');
    const { id } = await office.json('token', 'create', '--group', 'shops');
    return { office, id, till, apply };
  }

  it("is refused if the token's machine would refuse a value, also on trial", async () => {
    const { office, till, apply } = await groveWithToken();
    const { stderr } = await office.attempt('set', 'port', 'eighty', '--on', 'shops');
    expect(stderr).toMatch(/once a token is used: till on a new machine in shops: port will refuse/);
    expect(await apply({ set: [port('eighty', 'shops')], try_on: 1, promote: true })).toBe('refused-value');
    expect(await apply({ unset: [{ name: 'port', on: 'shops' }] })).toBe('refused-value');
    expect(await apply({ set: [till('[a-z]+')] })).toBe('refused-value');
    expect(payloadOf(office).trial).toBeUndefined();
  });

  it('is refused too if each member of the group has a value of its own', async () => {
    const { office, apply } = await groveWithToken();
    await office.run('invite', 'ab'.repeat(32), 'shop', '--group', 'shops');
    expect(await apply({ set: [port('81', 'shop')] })).toBe('passed');
    expect(await apply({ set: [port('eighty', 'shops')] })).toBe('refused-value');
  });

  it("is refused too if another group, or an own value of another param, hides the mistake from the group's members", async () => {
    const { office, till, apply } = await groveWithToken();
    await office.run('invite', 'ab'.repeat(32), 'shop', '--group', 'shops', '--group', 'pilots');
    expect(await apply({ set: [port('8081', 'shop')] })).toBe('passed');
    expect(await apply({ set: [till('[0-9]{4}')] })).toBe('refused-value');
    const unset = ['shop', 'shops'].map((on) => ({ name: 'port', on }));
    expect(await apply({ set: [port('80'), port('8081', 'pilots')], unset })).toBe('passed');
    expect(await apply({ set: [port('eighty')] })).toBe('refused-value');
    expect(await apply({ set: [port('8082', 'pilots'), till('\\d+')] })).toBe('passed');
  });

  // g[verify trial.unreached]
  it('is refused if its trial would try a failed value on nobody, and so is a later token', async () => {
    const { office, id, apply } = await groveWithToken();
    const failed = [{ name: 'port', digest: sha256Hex(utf8Bytes('666')), trial: 2, reason: 'till failed' }];
    office.served.store.keepNotes(trialsNote.of({ plan: null, failed }));
    const tried = { set: [port('666', 'shops')], try_on: 1 };
    expect(await apply(tried)).toBe('failed-value');
    await office.run('token', 'withdraw', id);
    expect(await apply(tried)).toBe('passed');
    expect(await guardsAt(office, '/grove/token/create', { groups: ['shops'] })).toBe('failed-value');
  });

  it('passes without a word about own values that the machine will get later, or once the token is withdrawn', async () => {
    const { office, id, till, apply } = await groveWithToken();
    const set = [port('81', 'shops'), till('\\d+')];
    const answer = await office.request('/grove/params/apply', { set } as never);
    expect(answer.ok && JSON.stringify(answer.value)).not.toMatch(/^false$|new machine/);
    await office.run('token', 'withdraw', id);
    expect(await apply({ set: [port('eighty', 'shops')] })).toBe('passed');
  });
});

// g[verify trial.unreached]
it('stops the `invite` of a machine that would be the first to get a failed value of the grove', async () => {
  const [office] = (await groveOf()) as Two;
  await office.run('set', 'port', '80', '--on', 'office');
  await office.run('set', 'port', '666');
  const failed = [{ name: 'port', digest: sha256Hex(utf8Bytes('666')), trial: 2, reason: 'till failed' }];
  office.served.store.keepNotes(trialsNote.of({ plan: null, failed }));
  const machine = { fingerprint: 'ab'.repeat(32), label: 'shop' };
  expect(await guardsAt(office, '/grove/invite', machine)).toBe('failed-value');
  await office.run('unset', 'port');
  expect(await guardsAt(office, '/grove/invite', machine)).toBe('passed');
});
