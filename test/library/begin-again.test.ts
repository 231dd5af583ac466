/** A node inside a program whose supervisor gives up. The tests fire the timer of a back-off themselves. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startNode } from '../../src/daemon/index.ts';
import { systemClock } from '../../src/daemon/system-ports.ts';
import { listApps } from '../../src/deploy/operate/local/app-views.ts';
import { RecoveryFileKeeper } from '../../src/node/store/healing/recovery-file-keeper.ts';
import { temporaryDirectory } from '../cli/ctl.ts';
import { codesOf, expectToFollow, groveOf, type OperatedNode, operatedNode } from '../daemon/secret-nodes.ts';

const { pragma } = Database.prototype;
const poison = () =>
  Object.defineProperty({}, 'type', {
    get: () => {
      throw new Error('a mistake of ours');
    },
  });
const soon = (check: () => unknown) => vi.waitFor(check, 30_000);

/**
 * Makes an actor fail six times. Returns the delay of the planned new beginning, and a function that skips
 * that delay.
 */
function giveUp({ system: { supervisor } }: OperatedNode, name = 'tree') {
  return planned(() => {
    for (let count = 0; count < 6; count += 1) supervisor.system.get(name).send(poison());
  });
}

function planned(fail: () => void) {
  const timers = vi.spyOn(systemClock, 'setTimeout');
  fail();
  const index = timers.mock.calls.findLastIndex(([, delayMs]) => [5_000, 10_000, 20_000].includes(delayMs));
  const [due, delayMs] = timers.mock.calls[index] ?? [];
  systemClock.clearTimeout(timers.mock.results[index]?.value);
  timers.mockRestore();
  return { delayMs, begin: () => due?.() };
}

function warningsOfProcess() {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  return warn;
}

async function healthOf({ metricsUrl }: OperatedNode): Promise<number[]> {
  const ask = async (path: string) => (await fetch(new URL(path, metricsUrl ?? ''))).status;
  return [await ask('/healthz'), await ask('/readyz')];
}

/** Makes the next opening of the database fail, until the returned function is called. */
function blockDatabase({ dataDir }: OperatedNode): () => void {
  const reading = vi.spyOn(Database.prototype, 'pragma').mockImplementation(function (
    this: Database.Database,
    ...given
  ) {
    if (this.name.startsWith(dataDir)) throw new Database.SqliteError('disk I/O error', 'SQLITE_IOERR');
    return pragma.apply(this, given);
  });
  onTestFinished(() => reading.mockRestore());
  return () => reading.mockRestore();
}

// g[verify membership.begin-again]
it('a node that has given up reports its failure everywhere, and waits longer each time before it begins again', async () => {
  const warn = warningsOfProcess();
  const node = await operatedNode({ metrics: '127.0.0.1:0' });
  await node.request('/grove/init', { label: 'office' });
  const first = giveUp(node);
  expect(codesOf(node)).toContain('node-failed');
  expect(await healthOf(node)).toEqual([503, 503]);
  expect(await node.run('status')).toContain('tree failed again after 5 restarts');
  expect(await node.request('/grove/params/set', { name: 'motd', value: 'lost' })).toMatchObject({
    reason: { message: expect.stringContaining('will begin again by itself') },
  });
  first.begin();
  const second = giveUp(node);
  second.begin();
  expect([first.delayMs, second.delayMs, warn.mock.calls.length]).toEqual([5_000, 10_000, 1]);
  expect(await node.request('/grove/params/set', { name: 'motd', value: 'hi' })).toMatchObject({ ok: true });
  expect(codesOf(node)).not.toContain('node-failed');
  expect(await healthOf(node)).toEqual([200, 200]);
});

it('warns and begins again when failed is false and the log has no level for errors', async () => {
  const warn = warningsOfProcess();
  const node = await operatedNode({ failed: false, log: { info: () => {} } } as never);
  expect([giveUp(node).delayMs, warn.mock.calls.length]).toEqual([5_000, 1]);
});

// g[verify membership.begin-again]
it('stays failed with the option failed', async () => {
  const [failed, warn] = [vi.fn(), warningsOfProcess()];
  const node = await operatedNode({ failed });
  expect(giveUp(node).delayMs).not.toBe(5_000);
  expect([failed.mock.calls.length, warn.mock.calls.length]).toEqual([1, 0]);
  expect(node.control.status().problems[0]?.message).toContain('until it is restarted');
});

// g[verify membership.begin-again]
it('keeps its lock and its status while the database does not open, and closes', async () => {
  warningsOfProcess();
  const [node] = (await groveOf()) as [OperatedNode];
  const first = giveUp(node);
  const unblock = blockDatabase(node);
  const second = planned(first.begin);
  expect(second.delayMs).toBe(10_000);
  expect(await node.run('status')).toContain('the database could not be opened again');
  expect(await node.request('/grove/params/set', { name: 'motd', value: 'lost' })).toMatchObject({
    ok: false,
  });
  unblock();
  await expect(startNode({ dataDir: node.dataDir, listen: ['127.0.0.1:0'] })).rejects.toThrow(
    'this very process',
  );
  second.begin();
  expect(await node.request('/grove/params/set', { name: 'motd', value: 'hi' })).toMatchObject({ ok: true });

  const third = giveUp(node);
  const unblockAgain = blockDatabase(node);
  third.begin();
  await node.close();
  unblockAgain();
  expect((await operatedNode({ dataDir: node.dataDir })).control.params()).toMatchObject({
    value: [{ value: 'hi' }],
  });
});

// g[verify membership.begin-again]
it.each(['links', 'apps'])(
  'closes the links of a member whose %s has failed, and catches up',
  async (name) => {
    warningsOfProcess();
    const [leader, member] = (await groveOf('site')) as [OperatedNode, OperatedNode];
    // XState warns of the events for a failed child.
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const seen: unknown[] = [];
    member.watch('motd', (value) => seen.push(value));
    const { begin } = giveUp(member, name);
    await soon(() => expect(leader.system.linkCount()).toBe(0));
    await leader.request('/grove/params/set', { name: 'motd', value: 'meanwhile' });
    begin();
    await expectToFollow(leader, member);
    expect(seen).toEqual([undefined, 'meanwhile']);
  },
);

// g[verify membership.begin-again]
it('resumes the change of an app that was running', async () => {
  warningsOfProcess();
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  const [node] = (await groveOf()) as [OperatedNode];
  const script = 'cd "$0"; test -e begun && exec touch done; touch begun; exec sleep 600';
  const on_change = { command: ['/bin/sh', '-c', script, path] };
  await node.request('/apps/create', {
    app: 'shop',
    params: [{ name: 'text' }],
    follow: { text: 'motd' },
    on_change,
  });
  await node.request('/apps/install/invoke', { app: 'shop' });
  await node.request('/grove/params/set', { name: 'motd', value: 'hi' });
  await soon(() => expect(existsSync(join(path, 'begun'))).toBe(true));
  giveUp(node).begin();
  await soon(() => expect(existsSync(join(path, 'done'))).toBe(true));
  await soon(() => expect(listApps(node.served)).toMatchObject([{ state: 'idle' }]));
});

it('closes its links, and stops its actors, when the supervisor itself throws', async () => {
  const warn = warningsOfProcess();
  const [leader, member] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const { supervisor } = member.system;
  const children = Object.values(supervisor.getSnapshot().children);
  supervisor.send({ type: 'links.changed' } as never);
  await soon(() => expect(leader.system.linkCount()).toBe(0));
  expect(children.map((child) => child?.getSnapshot().status)).not.toContain('active');
  expect([codesOf(member)[0], warn.mock.calls.length]).toEqual(['node-failed', 1]);
});

// g[verify membership.reread] g[verify membership.begin-again]
it.each(['at once', 'when it begins again'])(
  'finds the version that its publisher stored before it threw, %s',
  async (when) => {
    warningsOfProcess();
    const [node] = (await groveOf()) as [OperatedNode];
    const seen: unknown[] = [];
    node.watch('motd', (value) => seen.push(value));
    const set = (value: string) => node.request('/grove/params/set', { name: 'motd', value });
    vi.spyOn(RecoveryFileKeeper.prototype, 'noteVersion').mockImplementationOnce(() => {
      throw new Error('a mistake of ours');
    });
    onTestFinished(() => void vi.restoreAllMocks());
    if (when === 'at once') expect(await set('stored')).toMatchObject({ ok: false });
    else {
      // After two failures nothing is reread. Each new publisher then begins from the version before, and
      // breaks an invariant.
      for (const name of ['tree', 'reports']) node.system.supervisor.system.get(name).send(poison());
      for (const value of ['stored', '2', '3', '4']) expect(await set(value)).toMatchObject({ ok: false });
      node.system.supervisor.send({ type: 'beginning.due' });
    }
    expect(await set('next')).toMatchObject({ ok: true });
    expect(seen).toEqual([undefined, 'stored', 'next']);
  },
);
