/** The part of the store's contract that concerns apps: their values, operations and mappings. */
import { expect, it } from 'vitest';
import type { AppChange, AppRow, NewOperation } from '../../src/deploy/apps/ports/app-store.ts';
import type { AppDefinition } from '../../src/deploy/apps/rules/app-types.ts';
import { leftSecretsMax } from '../../src/deploy/apps/rules/index.ts';
import type { DeployStore } from '../../src/deploy/ports.ts';
import { groveId, leaderFingerprint, payloadCommit, text } from '../node/store/payload-fixture.ts';

const at = '2026-05-07T12:35:00Z';
const actor = { kind: 'ctl', id: 'ab', display: 'kim' };

function definitionOf(name: string): AppDefinition {
  const param = {
    kind: 'text',
    required: false,
    default_value: null,
    description: '',
    secret: false,
  } as const;
  return {
    name,
    params: ['greeting', 'motto'].map((paramName) => ({ name: paramName, ...param })),
    install: null,
    on_change: { command: ['/bin/changed'], timeout_ms: 1_000, working_directory: null },
    render: [],
    signal: null,
    restart: null,
  };
}

export function rowOf(name: string, change: Partial<AppRow> = {}): AppRow {
  return {
    definition: definitionOf(name),
    installed: true,
    generation: 1,
    appliedGeneration: 1,
    attempts: 0,
    lastError: null,
    createdAt: at,
    revision: 1,
    pendingRun: null,
    filesState: 'unseen',
    difference: null,
    failedStep: null,
    hasGoodValues: false,
    phase: { is: 'settled' },
    hold: null,
    lastGood: null,
    triedParams: [],
    prepared: null,
    inherited: null,
    ...change,
  };
}

const operation: NewOperation = {
  kind: 'on_change',
  reason: 'changed',
  attempt: 1,
  generation: 2,
  groveSeq: 5,
  changes: [{ name: 'greeting', seq: 5, sha256: 'aa' }],
  actor,
};

function changeOf(app: string, change: Partial<AppChange> = {}): AppChange {
  return {
    app,
    at,
    map: null,
    values: [],
    generation: 1,
    isApplied: false,
    progress: [],
    operation: null,
    durable: true,
    ...change,
  };
}

const mapped = (appParam = 'greeting', groveParam = 'hail', appliedSeq = 1): Partial<AppChange> => ({
  map: { appParam, groveParam },
  progress: [{ appParam, appliedSeq, misfit: null }],
});
const ending = { app: 'web', at, durationMs: 12, exitCode: 0, signal: null, detail: null, output: 'done' };

export function apps(store: () => DeployStore): void {
  // g[verify apps.store]
  it('returns the created apps in ascending order', () => {
    const [mail, web] = [rowOf('mail', { installed: false }), rowOf('web')];
    store().apps.createApp(web);
    store().apps.createApp(mail);
    expect(store().apps.apps()).toEqual([mail, web]);
    expect(store().apps.app('web')).toEqual(web);
    expect(store().apps.app('cache')).toBeNull();
    expect(() => store().apps.createApp(web)).toThrow();
    expect(store().apps.appsCount()).toBe(2);
  });

  it('keeps the changed values with their generation, and separates them from values that a command has received', () => {
    store().apps.createApp(rowOf('web'));
    const values = [{ name: 'greeting', value: 'kia ora' }];
    expect(store().apps.changeApp(changeOf('web', { values, generation: 2 }))).toBeNull();
    expect(store().apps.values('web')).toEqual([
      { name: 'greeting', value: 'kia ora', appliedValue: null, generation: 2 },
    ]);
    expect(store().apps.untoldApps()).toEqual(['web']);
    const unset = [{ name: 'greeting', value: null }];
    store().apps.changeApp(
      changeOf('web', { values: unset, generation: 3, isApplied: true, durable: false }),
    );
    expect(store().apps.values('web')).toEqual([
      { name: 'greeting', value: null, appliedValue: null, generation: 3 },
    ]);
    expect(store().apps.app('web')).toMatchObject({ generation: 3, appliedGeneration: 3 });
    expect(store().apps.untoldApps()).toEqual([]);
  });

  it('writes no part of a change of an unknown app', () => {
    expect(() => store().apps.changeApp(changeOf('web', mapped()))).toThrow();
    expect(store().apps.mappings()).toEqual([]);
  });

  it('keeps the newest secrets of removed apps for their own files only, and no plain value', () => {
    const { apps } = store();
    const plain = definitionOf('web');
    const params = plain.params.map((param) => ({ ...param, secret: param.name === 'motto' }));
    const sealed = Array.from({ length: leftSecretsMax + 1 }, (_, index) => `sealed ${index}`);
    for (const value of sealed) {
      apps.createApp(rowOf('web', { definition: { ...plain, params } }));
      const values = params.map(({ name, secret }) => ({ name, value: secret ? value : 'kia ora' }));
      apps.changeApp(changeOf('web', { values, generation: 2 }));
      apps.saveFile('web', { target: '/etc/web.conf', seal: 'a', madeFrom: 'b' });
      apps.removeApp('web');
    }
    expect(apps.leftSecrets(['/etc/web.conf']).map(({ value }) => value)).toEqual(sealed.slice(1));
    expect(apps.leftSecrets(['/etc/other.conf'])).toEqual([]);
  });

  it('removes an app with its values, operations and mappings', () => {
    store().apps.createApp(rowOf('web'));
    const values = [{ name: 'greeting', value: 'kia ora' }];
    const id = store().apps.changeApp(changeOf('web', { values, generation: 2, operation, ...mapped() }));
    store().apps.removeApp('web');
    expect(store().apps.app('web')).toBeNull();
    expect(store().apps.values('web')).toEqual([]);
    expect(store().apps.operations('web', 10)).toEqual([]);
    expect(store().apps.mappings()).toEqual([]);
    store().apps.createApp(rowOf('web'));
    expect(store().apps.changeApp(changeOf('web', { operation }))).toBeGreaterThan(id ?? 0);
  });
}

export function operations(store: () => DeployStore): void {
  const begun = (): number => {
    store().apps.createApp(rowOf('web'));
    const values = [{ name: 'greeting', value: 'kia ora' }];
    return store().apps.changeApp(changeOf('web', { values, generation: 2, operation })) ?? 0;
  };

  // g[verify apps.recorded] g[verify apps.history]
  it('an operation stores its reason at the start and its result at the end', () => {
    const id = begun();
    expect(store().apps.operation(id)).toEqual({
      ...operation,
      id,
      app: 'web',
      state: 'running',
      startedAt: at,
      finishedAt: null,
      durationMs: null,
      exitCode: null,
      signal: null,
      restartBegun: false,
      detail: null,
      output: null,
    });
    expect(store().apps.app('web')).toMatchObject({ attempts: 1, appliedGeneration: 1 });
    store().apps.finishOperation({ ...ending, id, state: 'succeeded' });
    expect(store().apps.operations('web', 10)).toMatchObject([
      { id, state: 'succeeded', finishedAt: at, durationMs: 12, exitCode: 0, output: 'done' },
    ]);
    expect(store().apps.app('web')).toMatchObject({ attempts: 0, appliedGeneration: 2, lastError: null });
    expect(store().apps.values('web')).toMatchObject([{ appliedValue: 'kia ora' }]);
  });

  it('that fails leaves the values undelivered, with the reason', () => {
    const id = begun();
    store().apps.finishOperation({ ...ending, id, state: 'failed', exitCode: 3, detail: 'exited with 3' });
    expect(store().apps.app('web')).toMatchObject({
      attempts: 1,
      appliedGeneration: 1,
      lastError: 'exited with 3',
    });
    expect(store().apps.failingApps()).toEqual([
      {
        app: 'web',
        installed: true,
        held: false,
        attempts: 1,
        lastError: 'exited with 3',
        step: null,
        exitCode: 3,
      },
    ]);
    expect(store().apps.untoldApps()).toEqual(['web']);
  });

  it('that installs makes the app installed', () => {
    store().apps.createApp(rowOf('web', { installed: false }));
    const install: NewOperation = { ...operation, kind: 'install', generation: 1 };
    const id = store().apps.changeApp(changeOf('web', { operation: install })) ?? 0;
    store().apps.finishOperation({ ...ending, id, state: 'succeeded' });
    expect(store().apps.app('web')).toMatchObject({ installed: true, appliedGeneration: 1 });
  });

  // g[verify actuation.interrupted]
  it('a running operation is marked as interrupted once and cannot end afterwards', () => {
    const id = begun();
    expect(store().apps.interruptOperations(at)).toMatchObject([{ id, app: 'web', state: 'interrupted' }]);
    expect(store().apps.interruptOperations(at)).toEqual([]);
    store().apps.finishOperation({ ...ending, id, state: 'succeeded' });
    expect(store().apps.operation(id)).toMatchObject({ state: 'interrupted', finishedAt: at });
    expect(store().apps.app('web')).toMatchObject({ appliedGeneration: 1, attempts: 1 });
  });

  // g[verify actuation.own-restart]
  it('that was restarting a unit when the node ended counts as done', () => {
    const id = begun();
    store().apps.noteRestart(id);
    expect(store().apps.interruptOperations(at)).toMatchObject([{ id, state: 'succeeded' }]);
    expect(store().apps.operation(id)).toMatchObject({ state: 'succeeded', finishedAt: at });
    expect(store().apps.app('web')).toMatchObject({ appliedGeneration: 2, attempts: 0 });
  });

  // g[verify actuation.held]
  it('that an operator cancelled leaves the app held until something is run for it', () => {
    const id = begun();
    const phase = { is: 'stopped', why: 'cancelled', resumes: { is: 'settled' } } as const;
    const failure = { step: 'on_change', message: 'cancelled', exitCode: null } as const;
    store().apps.finishOperation({ ...ending, id, state: 'failed', safety: { phase, failure } });
    expect(store().apps.app('web')).toMatchObject({
      phase: { is: 'stopped', why: 'cancelled' },
      lastError: 'cancelled',
    });
    const again = store().apps.changeApp(changeOf('web', { generation: 2, operation })) ?? 0;
    expect(store().apps.app('web')).toMatchObject({ phase: { is: expect.not.stringMatching('stopped') } });
    store().apps.finishOperation({ ...ending, id: again, state: 'succeeded' });
    expect(store().apps.app('web')).toMatchObject({
      phase: { is: expect.not.stringMatching('stopped') },
      lastError: null,
    });
  });

  // g[verify apps.history]
  it('each app keeps its newest 64 operations', () => {
    store().apps.createApp(rowOf('web'));
    store().apps.createApp(rowOf('mail'));
    const mail = store().apps.changeApp(changeOf('mail', { operation }));
    const ids = Array.from({ length: 70 }, () =>
      store().apps.changeApp(changeOf('web', { operation, durable: false })),
    );
    expect(
      store()
        .apps.operations('web', 100)
        .map(({ id }) => id),
    ).toEqual(ids.slice(-64).reverse());
    expect(
      store()
        .apps.operations('mail', 100)
        .map(({ id }) => id),
    ).toEqual([mail]);
  });

  it('an operation without a command counts as an attempt', () => {
    store().apps.createApp(rowOf('web'));
    store().apps.noteFailure('web', 'the key file is gone');
    expect(store().apps.app('web')).toMatchObject({ attempts: 1, lastError: 'the key file is gone' });
  });
}

export function mappings(store: () => DeployStore): void {
  const hail = (value: string) => ({ params: [text('hail', value), text('other', 'x')] });
  const follow = (): void => {
    store().commitPayload(payloadCommit(1, hail('hello')));
    store().apps.createApp(rowOf('web'));
    store().apps.createApp(rowOf('mail'));
    store().apps.changeApp(changeOf('web', mapped()));
    store().apps.changeApp(changeOf('mail', mapped('motto', 'other')));
  };

  it('a mapping is listed with its progress and can be removed once', () => {
    follow();
    expect(store().apps.mappings()).toEqual([
      { app: 'mail', appParam: 'motto', groveParam: 'other', appliedSeq: 1, pendingSeq: null, misfit: null },
      { app: 'web', appParam: 'greeting', groveParam: 'hail', appliedSeq: 1, pendingSeq: null, misfit: null },
    ]);
    expect(store().apps.mappingsOf('web')).toHaveLength(1);
    expect(store().apps.unmap('web', 'greeting')).toBe(true);
    expect(store().apps.unmap('web', 'greeting')).toBe(false);
    expect(store().apps.mappingsCount()).toBe(1);
  });

  // g[verify actuation.same-transaction] g[verify actuation.touched-only]
  it('waits from the very commit that changed its param, and no other does', () => {
    follow();
    store().commitPayload(payloadCommit(2, hail('kia ora')));
    expect(store().apps.pending()).toEqual([{ app: 'web', appParam: 'greeting', seq: 2 }]);
    expect(store().apps.pendingOf('mail')).toEqual([]);
    expect(store().apps.pendingOf('web')).toMatchObject([
      { pendingSeq: 2, appliedSeq: 1, groveValue: { name: 'hail', kind: 'text', value: 'kia ora' } },
    ]);
    // The newest only.
    store().commitPayload(payloadCommit(3, hail('mōrena')));
    expect(store().apps.pendingOf('web')).toMatchObject([{ pendingSeq: 3, groveValue: { value: 'mōrena' } }]);
    store().commitPayload(payloadCommit(4, { params: [text('other', 'x')] }));
    expect(store().apps.pendingOf('web')).toMatchObject([{ pendingSeq: 4, groveValue: null }]);
    const taken = [{ appParam: 'greeting', appliedSeq: 4, misfit: null }];
    store().apps.changeApp(changeOf('web', { progress: taken, durable: false }));
    expect(store().apps.pending()).toEqual([]);
    expect(store().apps.mappingsOf('web')).toMatchObject([{ appliedSeq: 4, pendingSeq: null }]);
  });

  it('a mapping stores why a value does not fit until a newer value arrives', () => {
    follow();
    const misfit = [{ appParam: 'greeting', appliedSeq: 2, misfit: 'too odd' }];
    store().apps.changeApp(changeOf('web', { progress: misfit }));
    expect(store().apps.misfits()).toMatchObject([{ app: 'web', misfit: 'too odd' }]);
    store().commitPayload(payloadCommit(3, hail('kia ora')));
    expect(store().apps.misfits()).toEqual([]);
  });

  // g[verify actuation.catch-up]
  it('a mapping waits when a search finds a newer or removed grove value', () => {
    follow();
    const values = [{ name: 'greeting', value: 'hello' }];
    const behind = [{ appParam: 'greeting', appliedSeq: 0, misfit: null }];
    store().apps.changeApp(changeOf('web', { values, generation: 2, progress: behind }));
    expect(store().apps.markMissed()).toBe(1);
    expect(store().apps.pending()).toEqual([{ app: 'web', appParam: 'greeting', seq: 1 }]);
    expect(store().apps.markMissed()).toBe(0);
    store().commitPayload(payloadCommit(2, { params: [text('other', 'x')] }));
    const applied = [{ appParam: 'greeting', appliedSeq: 2, misfit: null }];
    store().apps.changeApp(changeOf('web', { progress: applied }));
    expect(store().apps.markMissed()).toBe(1);
    store().apps.changeApp(
      changeOf('web', { values: [{ name: 'greeting', value: null }], generation: 3, progress: applied }),
    );
    expect(store().apps.markMissed()).toBe(0);
  });

  // g[verify mapping.leave]
  it('a mapping stays after the node leaves, and takes no value of the next grove', () => {
    follow();
    const values = [{ name: 'greeting', value: 'hello' }];
    store().apps.changeApp(changeOf('web', { values, generation: 2 }));
    store().leave({ groveId, leaderFingerprint, seqMax: 0 });
    expect(store().apps.mappings()).toMatchObject([
      { app: 'mail', appliedSeq: null, pendingSeq: null },
      { app: 'web', appliedSeq: null, pendingSeq: null },
    ]);
    expect(store().apps.markMissed()).toBe(0);
    expect(store().apps.values('web')).toMatchObject([{ value: 'hello' }]);
    expect(store().apps.groveId()).toBeNull();
  });

  it('finds a grove param with the number of its last change', () => {
    follow();
    store().commitPayload(payloadCommit(2, hail('kia ora')));
    expect(store().apps.groveId()).toBe(groveId);
    expect(store().apps.groveParam('hail')).toEqual({ name: 'hail', kind: 'text', value: 'kia ora', seq: 2 });
    expect(store().apps.groveParam('other')).toMatchObject({ seq: 1 });
    expect(store().apps.groveParam('nothing')).toBeNull();
  });
}
