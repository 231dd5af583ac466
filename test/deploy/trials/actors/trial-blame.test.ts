/** Which failures of a member count against a trial. */
import { beforeEach, describe, expect, it } from 'vitest';
import { rollout, type TestNode } from '../../../actors/test-grove.ts';
import { appOf } from '../../apps/actors/app-fixture.ts';
import {
  actor,
  bakeMs,
  confirm,
  formGrove,
  grove,
  health,
  install,
  leader,
  one,
  ranWith,
  settings,
  shop,
  startAgain,
  status,
  step,
  tryRelease,
} from './trial-grove.ts';

beforeEach(formGrove);

// g[verify trial.retried]
it.each([
  [10_000, 'promoted'],
  [bakeMs, 'aborted'],
])('a trial in which the change and its undo exit with 75 for %i ms is %s', async (outageMs, state) => {
  await install();
  one.hooks.manner = ({ environment: { OPERATION } }) => ({ exitCode: OPERATION === 'on_change' ? 75 : 0 });
  await tryRelease('1.6');
  grove.advance(outageMs);
  one.hooks.manner = () => ({});
  grove.advance(3 * bakeMs);
  expect((await status()).state).toBe(state);
});

// g[verify trial.retried]
it.each([
  [2, 'promoted'],
  [4, 'aborted'],
])('a trial in which a command exits %i times with 75 is %s', async (times, state) => {
  await install();
  let tries = 0;
  one.hooks.manner = ({ environment: { OPERATION, PARAM_RELEASE } }) => ({
    exitCode: OPERATION === 'on_change' && PARAM_RELEASE === '1.6' && tries++ < times ? 75 : 0,
  });
  await tryRelease('1.6');
  grove.advance(2_000);
  expect((await status()).setbacks).toEqual(['a command exited with 75 (try later) on node-2']);
  grove.advance(3 * bakeMs);
  expect((await status()).state).toBe(state);
});

describe('a member with a second app', () => {
  const watched = { ...confirm, every_ms: 10 * bakeMs };
  /** The check of `till` fails whenever `fails` says so. */
  const failTill = ({ hooks }: TestNode, fails: () => boolean) => {
    hooks.manner = ({ command }) => ({ exitCode: Number(command[0] === 'till' && fails()) });
  };
  const tries = () => one.param('release') === '1.6';

  beforeEach(async () => {
    await install();
    await install(
      appOf('till', { params: [], confirm: { ...watched, command: { ...health, command: ['till'] } } }),
      [one],
    );
  });

  // g[verify trial.bystanders]
  it.each([0, 1])(
    'checks that app once after the bake time, and again for each of %i failures',
    async (failures) => {
      let checks = 0;
      failTill(one, () => checks++ < failures);
      await tryRelease('1.6');
      grove.advance(bakeMs);
      expect(checks).toBe(0);
      grove.advance(bakeMs);
      expect([(await status()).state, checks]).toEqual(['promoted', 1 + failures]);
    },
  );

  // g[verify trial.bystanders]
  it.each([false, true])(
    'aborts a trial that makes that app unhealthy (after a restart: %s)',
    async (restarts) => {
      if (!restarts) failTill(one, tries);
      await tryRelease('1.6');
      if (restarts) {
        grove.advance(10_000);
        await one.crash();
        startAgain(one);
        failTill(one, tries);
      }
      grove.advance(2 * bakeMs);
      expect(await status()).toMatchObject({
        state: 'aborted',
        reason: expect.stringMatching(/^node-2: till is unhealthy/),
      });
    },
  );

  // g[verify trial.bystanders]
  it.each([
    ['aborted', () => ranWith(one).includes('1.6')],
    ['promoted', () => true],
  ])('waits for the first verdict on that app after a boot, and the trial is %s', async (state, fails) => {
    await one.crash();
    await tryRelease('1.6');
    startAgain(one);
    failTill(one, fails);
    grove.advance(3 * bakeMs);
    expect((await status()).state).toBe(state);
  });

  // g[verify trial.excuse]
  it.each([
    ['is bad too', 'aborted', 0, () => one.param('release') !== '1.5'],
    ['is good', 'promoted', 0, tries],
    ['meets an outage that has outlasted the first', 'promoted', bakeMs, () => ranWith(one).includes('1.6')],
  ])('a second trial that %s is %s', async (_title, state, pauseMs, fails) => {
    failTill(one, fails);
    await tryRelease('1.6');
    for (let ms = 0; ms < 2 * bakeMs && (await status()).state !== 'aborted'; ms += 500) grove.advance(500);
    expect((await status()).state).toBe('aborted');
    grove.advance(pauseMs);
    await tryRelease('1.7');
    grove.advance(3 * bakeMs);
    expect((await status()).state).toBe(state);
  });

  // g[verify trial.excuse]
  it.each([
    ['1.5.1', 'promoted'],
    ['1.7', 'aborted'],
  ])(
    'excuses nothing after a restart with aborted values, and a trial of %s is %s',
    async (release, state) => {
      await tryRelease('1.6');
      grove.advance(10_000);
      await one.crash();
      await step('abort', (await status()).id);
      await tryRelease(release);
      startAgain(one);
      const changes = () => one.hooks.runs.filter(({ environment }) => environment.OPERATION === 'on_change');
      const exitCode = () => Number(!changes().at(-1)?.environment.PARAM_RELEASE?.startsWith('1.5'));
      // The newer versions arrive before the first check has failed.
      one.hooks.manner = ({ command }) => (command[0] === 'till' ? { ms: 3_000, exitCode: exitCode() } : {});
      grove.advance(4 * bakeMs);
      expect((await status()).state).toBe(state);
    },
  );

  // g[verify trial.excuse]
  it.each([
    ['1.5.1', 'promoted'],
    ['1.7', 'aborted'],
  ])('counts no failure while a slow undo runs, and the next trial of %s is %s', async (release, state) => {
    let running = '1.5';
    let begun = { release: running, atMs: 0 };
    let nowMs = 0;
    one.hooks.manner = ({ command, environment: { OPERATION, PARAM_RELEASE = '' } }) => {
      if (OPERATION === 'on_change') begun = { release: PARAM_RELEASE, atMs: nowMs };
      if (OPERATION === 'on_change') return { ms: 15_000 };
      if (nowMs - begun.atMs >= 15_000) running = begun.release;
      return { exitCode: Number(command[0] === 'till' && !running.startsWith('1.5')) };
    };
    const ended = async () => {
      for (let rounds = 0; rounds < 300 && (await status()).ended_seq === null; rounds += 1) {
        nowMs += 1_000;
        grove.advance(1_000);
      }
      return (await status()).state;
    };
    await tryRelease('1.6');
    expect(await ended()).toBe('aborted');
    nowMs += 10_000;
    grove.advance(10_000);
    await tryRelease(release);
    expect(await ended()).toBe(state);
  });

  // g[verify trial.bystanders] g[verify report.likely-cause]
  it('passes a trial when that app was unhealthy before, and blames no version that a check had passed', async () => {
    failTill(one, () => true);
    grove.advance(40 * bakeMs);
    await tryRelease('1.6');
    grove.advance(2 * bakeMs);
    expect((await status()).state).toBe('promoted');
    expect(rollout(leader).members.filter(({ state }) => state === 'failing')).toMatchObject([
      { cause_seq: null },
    ]);
  });

  // g[verify report.likely-cause]
  it.each([false, true])(
    'blames a version after the last passed check only if it changed that app: %s',
    async (isChanged) => {
      if (isChanged) {
        const checked = { ...watched, command: { ...health, command: ['till'] } };
        await one.askApp('till', {
          what: 'apply',
          definition: appOf('till', { follow: { greeting: 'release' }, on_change: null, confirm: checked }),
        });
        grove.advance(bakeMs);
      }
      failTill(one, tries);
      const set = ['banner', 'colour', 'motto', 'release'].map((name) => ({
        name,
        kind: 'text' as const,
        value: '1.6',
      }));
      expect(await leader.change({ kind: 'settings', set })).toMatchObject({ ok: true });
      const { seq } = leader;
      await leader.set('zone', 'north');
      grove.advance(40 * bakeMs);
      expect(rollout(leader).members.filter(({ state }) => state === 'failing')).toMatchObject([
        { cause_seq: isChanged ? seq : null },
      ]);
    },
  );

  // g[verify trial.choice]
  it('is not chosen while one of its last checks has failed', async () => {
    let checks = 0;
    failTill(one, () => checks++ === 0);
    grove.advance(30 * bakeMs);
    const { set } = settings();
    await set({ name: 'release', value: '1.6', try_on: 2 }, actor);
    expect((await status()).members.map(({ label }) => label).sort()).toEqual(['node-3', 'node-4']);
  });
});

// g[verify trial.own-failures]
it.each([{ window: 'hours' }, { rest_ms: 2 * bakeMs }])(
  'a release that cures a sick member is not blamed for what failed while it waited for %o',
  async (wait) => {
    const watched = { ...confirm, every_ms: 5_000 };
    await leader.set('hours', '19:00-06:00');
    await install(shop({ confirm: watched, ...wait }), [one]);
    await install(appOf('till', { params: [], confirm: watched }), [one]);
    await tryRelease('1.6');
    grove.advance(5_000);
    one.hooks.manner = ({ environment: { OPERATION, PARAM_RELEASE } }) => ({
      exitCode: Number(OPERATION === 'confirm' && PARAM_RELEASE !== '1.6'),
    });
    grove.advance(40_000);
    expect(ranWith(one)).toEqual(['1.5']);
    await leader.set('hours', 'always');
    grove.advance(3 * bakeMs);
    expect(await status()).toMatchObject({ state: 'promoted', reason: null });
  },
);
