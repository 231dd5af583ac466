/**
 * A large grove's leader drafts a removal, and judges the releases of its apps, in turns before the one in
 * which it signs.
 */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { plainWork } from '../../../actors/payloads/payload-work.ts';
import { canonicalBytes, payloadView } from '../../../src/node/protocol/index.ts';
import type { Change } from '../../../src/node/protocol/types.ts';
import { signedValue } from '../../../src/simulation/world/simulated-signers.ts';
import { operator, TestGrove, type TestNode, until } from '../test-grove.ts';

const fingerprintOf = (number: number) => number.toString(16).padStart(64, '0');
const apps = ['door', 'kiosk', 'till'];

let grove: TestGrove;
let leader: TestNode;
/** What the leader has done in each turn of its event loop. */
let turns: Set<string>[];
const note = (step: string) => turns.at(-1)?.add(step);

beforeEach(async () => {
  grove = new TestGrove();
  turns = [];
  const setTimer = grove.manual.setTimeout.bind(grove.manual);
  vi.spyOn(grove.manual, 'setTimeout').mockImplementation((callback, delayMs) =>
    setTimer(() => {
      turns.push(new Set());
      callback();
    }, delayMs),
  );
  leader = grove.node(1);
  await leader.found();
  const newcomers = Array.from({ length: 510 }, (_, index) => ({
    fp: fingerprintOf(index + 1),
    wanted: 'site',
    isNumbered: true,
  }));
  await leader.change({ kind: 'enrol', newcomers });
  const set = apps.map((app) => ({
    name: `app-${app}`,
    kind: 'app' as const,
    value: signedValue(`ana ${app}`),
  }));
  await leader.change({ kind: 'params', set, unset: [] }, { force: true });
  grove.advance(60_000);
});
afterEach(() => grove.close());

const ask = (change: Change) =>
  leader.system.request({
    type: 'publish',
    requestId: 'removal',
    change,
    expectSeq: null,
    force: true,
    actor: operator,
  });
const revoke: Change = { kind: 'revoke', fp: fingerprintOf(7) };
const logOf = (app: string) => leader.store.releases.releaseLog(app);

function watchSteps(): void {
  const { releases } = leader.store;
  const releaseLog = releases.releaseLog.bind(releases);
  vi.spyOn(releases, 'releaseLog').mockImplementation((app) => {
    note(`judges ${app}`);
    return releaseLog(app);
  });
  vi.spyOn(leader.store, 'preparePayload').mockImplementation(() => note('compresses'));
  const { cache } = leader.system;
  for (const name of ['preparePatch', 'patch'] as const) {
    const original: (...parts: never[]) => unknown = cache[name];
    vi.spyOn(cache, name).mockImplementation(((...parts: never[]) => {
      note(name);
      return original(...parts);
    }) as never);
  }
}

// g[verify leader.works-ahead]
it('a removal finds its patch, is compressed and judges each app in a turn of its own, and stores what it has found', async () => {
  const counts = () => apps.map((app) => logOf(app)?.places[0]?.[1].inForce?.membersCount);
  expect(counts()).toEqual([511, 511, 511]);
  watchSteps();
  await until(grove, ask(revoke));
  const steps = turns.filter(({ size }) => size > 0).map((turn) => [...turn].join());
  expect(steps).toEqual(['preparePatch', 'compresses', ...apps.map((app) => `judges ${app}`), 'patch']);
  expect(counts()).toEqual([510, 510, 510]);
});

it('a patch that was prepared is the one that would be found later, and is used for its own base only', () => {
  const baseOf = (seq: number) => {
    const { version, signed } = leader.store.payloadAt(seq) ?? expect.unreachable();
    return { hash: version.hash, payload: signed.payload, canonical: canonicalBytes(signed.payload) };
  };
  const [first, second, { canonical }] = [baseOf(1), baseOf(2), baseOf(3)];
  const bounds = { splicesMax: 64, capacityBytes: undefined };
  const encode = () => plainWork.encodePatch(second, canonical, 'a'.repeat(128), bounds);
  const unprepared = encode();
  for (const base of [second, first]) {
    plainWork.preparePatch(base, canonical, bounds);
    expect(encode()).toEqual(unprepared);
  }
});

// g[verify leader.works-ahead]
it('a removal can be withdrawn after its draft, and leaves no trace in the next version', async () => {
  const { seq } = leader;
  watchSteps();
  const answer = ask(revoke);
  for (let ms = 0; ms < 100 && !turns.some((turn) => turn.has('judges door')); ms += 1) grove.advance(1);
  leader.system.supervisor.send({ type: 'request.withdraw', requestId: 'removal' });
  expect(await until(grove, answer)).toMatchObject({ reason: { details: { withdrawn: true } } });
  expect(leader.seq).toBe(seq);
  await leader.change({ kind: 'revoke', fp: fingerprintOf(8), others: [fingerprintOf(9)] });
  const { members } = payloadView(leader.store.payloadAt(seq + 1)?.signed.payload ?? {});
  expect(members.map(({ fp }) => fp)).toContain(fingerprintOf(7));
  expect(logOf('door')?.places[0]?.[1].inForce?.membersCount).toBe(509);
});
