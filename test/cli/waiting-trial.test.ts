/**
 * Files that are applied while a trial waits for maintenance windows. The members are real nodes, on a
 * Thursday at noon.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import { trialsNote } from '../../src/deploy/trials/ports/trial-notes.ts';
import type { TestNode } from '../actors/test-grove.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

let node: OperatorNode;
let annex: TestNode;
let westport: TestNode;
let file: Record<string, unknown>;

const settle = () => node.grove.advance(20_000);

async function run(words: string) {
  const ended = await ctl(['--data-dir', node.directory, ...words.split(' ')], { onStderr: settle });
  settle();
  return { ...ended, said: ended.stdout + ended.stderr };
}

const json = async (words: string) => JSON.parse((await run(`--json ${words}`)).stdout);
const job = '--try-on 2 --bake 5s --promote --wait';

/** Applies the file with these values changed. */
function commit(values: typeof file, options = job, levels = {}) {
  file = { ...file, ...values };
  const path = join(node.directory, 'settings.json');
  writeFileSync(path, JSON.stringify({ set: file, ...levels }));
  return run(`apply ${path} ${options}`.trim());
}

/** The values that a param has had in the member's commands. */
function ran(param: string, { hooks } = annex): readonly string[] {
  return [...new Set(hooks.runs.flatMap(({ environment }) => environment[`PARAM_${param}`] ?? []))];
}

async function openWindows(): Promise<void> {
  await run('set quiet-hours always');
  node.grove.advance(90_000);
}

const reported = () => node.own.events.flatMap(({ type }) => /^grove\.trial-(.*)/.exec(type)?.[1] ?? []);

beforeEach(async () => {
  node = await startNode();
  await run('grove init --label head-office');
  annex = await node.addMember('annex');
  westport = await node.addMember('westport');
  file = {};
  await commit({ release: '1', port: '1', kernel: '1', motto: '1', 'quiet-hours': '19:00-06:00' }, '');
  const apps = [
    { app: 'shop', follow: { release: 'release', port: 'port' }, window: 'quiet-hours' },
    { app: 'system', follow: { kernel: 'kernel' }, window: 'quiet-hours' },
    { app: 'banner', follow: { motto: 'motto' } },
  ];
  for (const member of [annex, westport]) {
    member.hooks.manner = ({ environment }) => ({ exitCode: Number(environment.PARAM_MOTTO === 'bad') });
    for (const app of apps) {
      const params = Object.keys(app.follow).map((name) => ({ name }));
      const definition = appDefinitionSchema.parse({ ...app, params, on_change: [app.app] });
      await member.askApp(app.app, { what: 'apply', definition });
    }
  }
  settle();
});
afterEach(() => node.stop());

it('a file ends with 4 behind a trial that one member has begun, and says when to apply it again', async () => {
  await run('set quiet-hours always --on westport');
  expect((await commit({ release: '2' })).exitCode).toBe(6);
  const { seq } = node.own;
  expect(await commit({ motto: '2' })).toMatchObject({
    exitCode: 4,
    stderr: expect.stringMatching(/nothing was published.*annex until Thu 2026-05-07 19:00.*again/),
  });
  expect(node.own.seq).toBe(seq);
  // g[verify trial.hours]
  expect((await commit({ motto: '1', 'quiet-hours': '11:00-13:00' })).exitCode).toBe(0);
  expect(ran('RELEASE')).toEqual(['1', '2']);
});

// g[verify trial.hours]
it('a member gets hours of its own while it tries those of the grove', async () => {
  await commit({ release: '2', 'quiet-hours': '20:00-05:00' }, '--try-on annex --bake 5s --promote');
  expect((await run('set release 3 --on annex')).stderr).toContain('is on trial');
  expect(await run('set quiet-hours always --on annex')).toMatchObject({ exitCode: 0 });
  node.grove.advance(90_000);
  expect([(await json('trial')).trial.state, ran('RELEASE')]).toEqual(['promoted', ['1', '2']]);
});

it('a file with --promote ends with 4 when the waiting trial of its values needs a person', async () => {
  await commit({ release: '2' }, '--try-on 2');
  expect(await commit({})).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('not promoted by itself'),
  });
});

describe.each([
  ['overtakes', { motto: '2' }, {}],
  ['only changes a group beside', {}, { groups: { north: { members: ['annex'] } } }],
])('a file that %s a trial that needs a person', (_how, values, levels) => {
  beforeEach(async () => {
    await commit({ release: '2' }, '--try-on 2');
  });

  it('exits with 4 if the file contains values of the stalled trial', async () => {
    expect(await commit(values, job, levels)).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('not promoted by itself'),
    });
  });

  it('passes without the values of that trial', async () => {
    expect([0, 6]).toContain((await commit({ ...values, release: undefined }, job, levels)).exitCode);
  });
});

it('the printed commands hurry a commit through its trial and to the rest, and no other app', async () => {
  const hurry = async ({ said }: { said: string }) => {
    for (const [, words = ''] of said.matchAll(/`seedling-ctl (retry .*?)`/g)) await run(words);
  };
  await commit({ kernel: '2' }, '');
  await hurry(await commit({ release: '2' }, job.replace('2', '1')));
  await hurry(await run('trial --wait'));
  for (const member of [annex, westport])
    expect([ran('RELEASE', member), ran('KERNEL', member)]).toEqual([['1', '2'], ['1']]);
});

it('a dry run says that a trial would be aborted', async () => {
  await commit({ release: '2' });
  for (const { said } of [await commit({ release: '1' }, '--dry-run'), await run('undo --dry-run')])
    expect(said).toMatch(/trial \d+ would be aborted/);
  expect((await json('trial')).trial.state).toBe('confirming');
});

describe('the own value of an absent member', () => {
  const own = (label: string, motto: string) => ({ members: { [label]: { set: { motto } } } });
  const accepting = `${job} --accept absent-members`;

  it('passes only with --accept, and is named', async () => {
    await run(`invite ${'ab'.repeat(32)} picton`);
    expect((await commit({}, `${job} --timeout 0.5 --accept untried`, own('picton', 'a'))).exitCode).toBe(4);
    await westport.stop();
    settle();
    for (const label of ['picton', 'westport'])
      expect(await commit({}, accepting, own(label, 'b'))).toMatchObject({
        exitCode: 0,
        stderr: expect.stringContaining(`have not joined: ${label}.`),
      });
  });

  it('ends with 6 beside a waiting trial, also without --accept', async () => {
    await run(`invite ${'ab'.repeat(32)} picton`);
    await commit({ release: '2' });
    expect((await commit({}, job, own('picton', 'a'))).exitCode).toBe(6);
  });

  it('fails if its member is lost during the trial', async () => {
    const path = join(node.directory, 'own.json');
    writeFileSync(
      path,
      JSON.stringify({ members: { annex: { set: { motto: 'a' } }, westport: { set: { motto: 'b' } } } }),
    );
    const { seq } = node.own;
    const ended = ctl([
      '--data-dir',
      node.directory,
      'apply',
      path,
      ...`${accepting.replace('2', '1')} --timeout 5`.split(' '),
    ]);
    await expect.poll(() => node.own.seq).toBeGreaterThan(seq);
    await westport.stop();
    settle();
    expect(await ended).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('not up to date: westport'),
    });
  });

  it('does not excuse the value of its group', async () => {
    await westport.stop();
    settle();
    const groups = { far: { members: ['westport'], set: { port: '2' } } };
    expect((await commit({}, '--timeout 0.5 --accept absent-members', { groups })).exitCode).toBe(4);
  });
});

// g[verify trial.first-values]
it("a group's new member keeps only its followed values when the trial fails", async () => {
  await run(`invite ${'ab'.repeat(32)} picton`);
  const levels = {
    groups: { north: { members: ['picton'] } },
    members: { picton: { set: { port: '7', phone: '8' } } },
  };
  expect((await commit({ motto: 'bad' }, `${job} --accept untried`, levels)).stderr).toContain('was aborted');
  expect(node.own.store.inForce()?.payload.values).toMatchObject([{ name: 'port', value: '7' }]);
});

// g[verify trial.message]
it('a promotion has the message of its trial', async () => {
  await commit({ motto: '2' }, `${job} --message Tuesday`);
  expect(JSON.stringify(await json('history --limit 1'))).toMatch(/^(?=.*trial-promoted)(?=.*Tuesday)/);
});

// g[verify trial.waiting]
describe('a trial that no member has begun', () => {
  const slowly = '--prune --try-on 2 --bake 3m --promote';
  let id: number;

  beforeEach(async () => {
    writeFileSync(join(node.directory, 'key'), 'a secret that waits');
    await commit(
      { release: '2', extra: 'new', key: { kind: 'password', file: 'key' } },
      `${job} --message Monday`,
    );
    id = node.own.seq;
  });

  // g[verify trial.overtaken] g[verify trial.taken-up]
  it('is overtaken by a bad and by a good change, and taken up again after each', async () => {
    expect(await commit({ motto: 'bad' })).toMatchObject({
      exitCode: 4,
      stderr: expect.stringMatching(/was aborted: .*banner/),
    });
    expect((await run('status')).stdout).toContain('aborted the trial');
    expect(await commit({ motto: '2' })).toMatchObject({
      exitCode: 6,
      said: expect.not.stringContaining('abort'),
    });
    expect([node.own.param('motto'), ran('RELEASE'), (await json('trial')).trial.id]).toEqual([
      '2',
      ['1'],
      id,
    ]);
    await openWindows();
    expect(reported().join(' ')).toBe(
      'started started aborted resumed started passed promoted resumed passed promoted',
    );
    expect((await run('history --limit 1')).stdout).toContain('Monday');
    expect((await commit({ 'quiet-hours': 'always' }, '--dry-run --exit-code')).exitCode).toBe(0);
  });

  // g[verify trial.joined]
  it.each([{ port: '2' }, { kernel: '2' }, { kernel: '2', motto: '2' }])(
    'is joined by %o',
    async (values) => {
      expect(await commit(values, `${job} --message Tuesday`)).toMatchObject({
        exitCode: 6,
        said: expect.stringContaining(`joins trial ${id}`),
      });
      await openWindows();
      expect(reported()).toEqual(['started', 'started', 'passed', 'promoted']);
      expect((await run('history --limit 1')).stdout).toContain('Tuesday; Monday');
      expect((await commit({ 'quiet-hours': 'always' }, '--dry-run --exit-code')).exitCode).toBe(0);
    },
  );

  it('is joined by a value for its app, also where that needs no window', async () => {
    const third = await node.addMember('third');
    const definition = appDefinitionSchema.parse({
      app: 'shop',
      params: [{ name: 'port' }],
      follow: { port: 'port' },
      on_change: ['shop'],
    });
    await third.askApp('shop', { what: 'apply', definition });
    settle();
    expect((await commit({ port: '2' }, '--try-on third --promote')).said).toContain('joins');
  });

  it('keeps its values when a file without them joins it, unless a person is to promote that file', async () => {
    file = {};
    expect((await commit({ port: '2' }, '--try-on 2 --wait')).exitCode).toBe(4);
    await commit({ port: '2' });
    await openWindows();
    expect([node.own.param('release'), node.own.param('port')]).toEqual(['2', '2']);
  });

  it('stays displaced while the newer change is corrected, and refuses other values meanwhile', async () => {
    await commit({ motto: '2' }, slowly);
    await commit({ motto: '3' }, slowly);
    expect((await json('trial')).trial.displaced).toEqual({ id, params: ['extra', 'key', 'release'] });
    expect((await run('set release 1')).stderr).toContain(`trial abort --id ${id}`);
    await commit({ motto: '1' }, slowly);
    expect((await json('trial')).trial).toMatchObject({ id, state: 'confirming' });
  });

  it.each([
    ['a file with the earlier value', () => commit({ release: '1' }, slowly)],
    [
      'a file that prunes a value',
      () => commit({ extra: undefined, release: undefined, key: undefined }, '--prune'),
    ],
    ['its abort', () => run(`trial abort --id ${id}`)],
    ['its undo', () => run(`undo ${id}`)],
  ])('ends, while it is displaced, with %s', async (_how, end) => {
    await commit({ motto: '2' }, slowly);
    expect(await end()).toMatchObject({ exitCode: 0, said: expect.stringContaining('abort') });
    node.grove.advance(180_000);
    await openWindows();
    expect([node.own.param('motto'), ran('RELEASE').includes('2')]).toEqual(['2', false]);
  });

  // g[verify trial.taken-up]
  it.each(['hand-over', 'take-over'])('outlives a %s while it is displaced, with its secret', async (how) => {
    const heir = await node.addMember('heir');
    await commit({ motto: '2' }, slowly);
    expect(await run(how === 'hand-over' ? 'hand-over heir' : 'standby add heir')).toMatchObject({
      exitCode: 0,
    });
    if (how === 'take-over') await heir.change({ kind: 'take-over' });
    const current = () => heir.store.inForce()?.payload;
    await heir.change({ kind: 'trial', id: current()?.trial?.id ?? 0, step: 'abort' });
    await heir.change({
      kind: 'params',
      set: [{ name: 'quiet-hours', kind: 'text', value: 'always' }],
      unset: [],
    });
    node.grove.advance(90_000);
    expect([current()?.trial?.id, heir.param('release'), heir.store.note(trialsNote)?.failed]).toEqual([
      id,
      '1',
      [],
    ]);
    await heir.change({ kind: 'trial', id, step: 'resume' });
    node.grove.advance(90_000);
    expect([heir.param('release'), current()?.secrets.at(-1)?.name]).toEqual(['2', 'key']);
  });

  // g[verify trial.made-way]
  it('is called aborted in the history only when one of its values has changed', async () => {
    await commit({ motto: '2' });
    await commit({ port: '2' });
    writeFileSync(join(node.directory, 'key'), 'another secret');
    await commit({});
    expect((await run('history')).stdout.match(/was aborted|was overtaken|became part/g)).toEqual([
      'was aborted',
      'became part',
      'was overtaken',
    ]);
  });

  it('keeps a group for its value while it is displaced, when the last member leaves that group', async () => {
    await run('group add north annex');
    await commit({}, job, { groups: { north: { set: { port: '2' } } } });
    await commit({ motto: '2' }, '--try-on 2 --bake 3m --promote');
    expect((await json('trial')).trial.displaced.params).toContain('port');
    expect(await run('group remove north annex')).toMatchObject({ exitCode: 0 });
  });

  it('loses a new param to a flat file that prunes it while the trial is displaced', async () => {
    await commit({ motto: '2' }, slowly);
    const path = join(node.directory, 'flat.json');
    writeFileSync(path, JSON.stringify({ ...file, extra: undefined, key: undefined }));
    expect((await run(`apply ${path} --prune`)).exitCode).toBe(0);
    expect([(await json('trial')).trial.displaced, node.own.param('release')]).toEqual([undefined, '2']);
  });

  it('is overtaken by a file with a new site, before and after that site joins', async () => {
    const levels = {
      groups: { north: { members: ['third'] } },
      members: { third: { set: { release: '7' } } },
    };
    const options = `${job} --prune --accept not-joined`;
    expect(await commit({ motto: '2' }, options, levels)).toMatchObject({ exitCode: 6 });
    await node.addMember('third');
    settle();
    expect(await commit({ motto: '3' }, options, levels)).toMatchObject({ exitCode: 6 });
    expect([ran('MOTTO'), ran('RELEASE')]).toEqual([['1', '2', '3'], ['1']]);
    await openWindows();
    expect((await commit({ 'quiet-hours': 'always' }, '--dry-run --exit-code', levels)).exitCode).toBe(0);
  });

  // g[verify trial.silence]
  it('makes way while one of its members is off, and pauses only after the window of that member has opened', async () => {
    await westport.stop();
    node.grove.advance(16 * 60_000);
    expect((await commit({ motto: '2' })).exitCode).toBe(6);
    node.own.clock.wallOffsetMs += 8 * 3_600_000;
    node.grove.advance(16 * 60_000);
    expect((await json('trial')).trial).toMatchObject({ id, state: 'paused', reason: 'westport is off' });
  });

  it('is joined without a member that is off', async () => {
    await westport.stop();
    settle();
    expect((await commit({ port: '2' })).exitCode).toBe(6);
    await openWindows();
    expect(node.own.param('release')).toBe('2');
  });

  it('fails the job of a file with its values when it is taken up paused', async () => {
    await commit({ motto: '2' }, '--try-on annex --bake 3m --promote');
    await node.own.change({ kind: 'revoke', fp: westport.fingerprint });
    expect(await commit({ motto: '3' })).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining(`trial ${id}, which is paused`),
    });
    expect(node.own.param('motto')).toBe('3');
  });

  it('is taken up paused when one of its members was revoked meanwhile', async () => {
    await commit({ motto: '2' }, '--try-on annex --bake 1m --promote');
    await node.own.change({ kind: 'revoke', fp: westport.fingerprint });
    node.grove.advance(60_000);
    expect((await json('trial')).trial).toMatchObject({ id, state: 'paused', members: [{ label: 'annex' }] });
  });
});

// g[verify trial.frozen]
describe('a frozen member', () => {
  it.each(['2', 'annex,westport', '1 --then 100%'])(
    'is left out of a trial on %s, and named',
    async (members) => {
      await openWindows();
      await run('set quiet-hours never --on annex');
      expect(
        (await commit({ 'quiet-hours': 'always', release: '2' }, `--try-on ${members} --bake 5s --promote`))
          .said,
      ).toMatch(/Frozen.*: annex/);
      expect((await json('trial')).trial).toMatchObject({
        state: 'promoted',
        members: [{ label: 'westport' }],
      });
    },
  );

  it('does not hold up a trial that it was chosen for before', async () => {
    await commit({ release: '2' });
    await run('set quiet-hours never --on annex');
    expect((await run('trial')).stdout).toMatch(/annex .* is frozen/);
    await openWindows();
    expect([node.own.param('release'), ran('RELEASE')]).toEqual(['2', ['1']]);
  });

  it('fails a file with a value for its group, also while the rest waits for a window', async () => {
    await run('set quiet-hours never --on annex');
    const levels = { groups: { north: { members: ['annex'], set: { release: '3' } } } };
    for (const _run of ['first', 'second'])
      expect(await commit({ release: '2' }, job, levels)).toMatchObject({
        exitCode: 4,
        stderr: expect.stringMatching(/only frozen members.*release on north.*westport until/),
      });
  });

  it('tries the values of its other apps, and the rest with the file that ends the freeze', async () => {
    await commit({ 'quiet-hours': 'never' });
    expect(await commit({ release: '2', motto: '2' })).toMatchObject({
      exitCode: 4,
      said: expect.stringMatching(/Frozen.*annex, westport/),
    });
    expect([node.own.param('release'), node.own.param('motto')]).toEqual(['1', '2']);
    expect((await commit({})).exitCode).toBe(4);
    expect((await commit({ 'quiet-hours': 'always' })).exitCode).toBe(0);
    expect(ran('RELEASE')).toEqual(['1', '2']);
  });
});
