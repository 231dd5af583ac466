/** Takeovers in a grove that is large enough for its drafts to pause. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { openDeployStore } from '../../../src/deploy/store/index.ts';
import { operator, TestGrove, type TestNode, until } from '../test-grove.ts';

let grove: TestGrove;
let leader: TestNode;
let standby: TestNode;
let directory: string;

beforeEach(async () => {
  grove = new TestGrove();
  directory = grove.directory();
  const nodes = await grove.formed(3, (number) => (number === 2 ? { directory } : {}));
  [leader, standby] = nodes as [TestNode, TestNode];
  const newcomers = Array.from({ length: 500 }, (_, index) => ({
    fp: `${index}`.padStart(64, '0'),
    wanted: 'site',
    isNumbered: true,
  }));
  await leader.change({ kind: 'enrol', newcomers });
  expect(await leader.change({ kind: 'standby', fp: standby.fingerprint, add: true })).toMatchObject({
    ok: true,
  });
  grove.advance(5_000);
});
afterEach(() => grove.close());

const takeOver = (options: { althoughRemoved?: true } = {}) =>
  standby.system.request({
    type: 'publish',
    requestId: 'take-over',
    change: { kind: 'take-over', ...options },
    expectSeq: null,
    force: false,
    actor: operator,
  });

// g[verify removal.no-take-over] g[verify secret.prepared]
it('a takeover that overrides the members is not stopped by a removal that arrives next', async () => {
  // A busy machine, on which messages arrive before the next turn.
  vi.spyOn(standby.clock, 'setTimeout').mockImplementation((callback, delayMs) =>
    grove.manual.setTimeout(callback, delayMs <= 1 ? 1_000 : delayMs),
  );
  const answer = takeOver({ althoughRemoved: true });
  await leader.change({ kind: 'revoke', fp: standby.fingerprint }, { force: true });
  expect(await until(grove, answer)).toMatchObject({ ok: true });
});

it('a node that stops in the pause of its takeover refuses it, and stores no new term', async () => {
  const { seq } = standby;
  const answer = takeOver();
  await standby.stop();
  const store = openDeployStore({ directory });
  const stored = store.inForce()?.payload.seq;
  store.close();
  expect([(await answer).ok, stored]).toEqual([false, seq]);
});
