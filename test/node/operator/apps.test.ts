/** The operator methods for apps and mappings: their answers and refusals. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { appDefinitionSchema, definitionToJson } from '../../../src/deploy/apps/index.ts';
import { listApps, showApp } from '../../../src/deploy/operate/local/app-views.ts';
import type { ClosableOperatorClient } from '../../../src/node/operator/index.ts';
import { type OperatorNode, startNode } from './fixture.ts';

let node: OperatorNode;
let client: ClosableOperatorClient;
beforeEach(async () => {
  node = await startNode();
  client = await node.connect();
});
afterEach(() => node.stop());

const described = {
  app: 'web',
  params: [
    { name: 'greeting', default_value: 'hello' },
    { name: 'api-key', kind: 'password' },
  ],
  on_change: ['/usr/local/bin/changed', '--now'],
};
const definition = appDefinitionSchema.parse(described);

const scheduled = (generation: number) => ({ schedule: 'accepted', generation });

describe('a method of apps', () => {
  it('answers with its documented fields only, or with the refusal of the node', async () => {
    expect(await client.request('/grove/mappings')).toMatchObject({ reason: { code: 'not_found' } });
    await node.own.found();
    await node.own.set('hail', 'kia ora');
    const mapping = { app: 'web', app_param: 'greeting', grove_param: 'hail' };
    expect(await client.request('/apps/create', { ...described, install: ['/bin/install'] })).toEqual({
      ok: true,
      value: { generation: 1 },
    });
    const steps = [
      ['/apps/install/invoke', {}, scheduled(1)],
      ['/apps/params/set', { name: 'greeting', value: 'hei' }, scheduled(2)],
      ['/apps/params/unset', { name: 'greeting' }, scheduled(3)],
      ['/grove/map', mapping, { ...mapping, applied: true, seq: 2, ...scheduled(4) }],
      ['/grove/unmap', { app_param: 'greeting' }, {}],
      ['/apps/remove', {}, {}],
    ] as const;
    for (const [method, params, value] of steps) {
      expect(await client.request(method, { ...params, app: 'web' }), method).toEqual({ ok: true, value });
      expect(await client.request(method, { ...params, app: 'mail' }), method).toMatchObject({
        reason: { code: 'not_found' },
      });
      node.grove.advance(500);
    }
  });

  it.each([
    ['/apps/create', { ...described, on_chnage: ['x'] }, 'on_chnage'],
    ['/apps/create', { app: 'w' }, 'app'],
    ['/apps/create', { app: 'web', params: [{ name: 'greeting', kind: 'number' }] }, 'params.0.kind'],
    ['/apps/create', { app: 'web', on_change: 'changed' }, 'on_change'],
    ['/apps/params/set', { app: 'web', name: 'greeting', value: 7 }, 'value'],
    ['/grove/map', { app: 'web', app_param: 'greeting' }, 'grove_param'],
    ['/apps/show', { app: '../web' }, 'app'],
  ])('names the field that is wrong: %s %j', async (method, params, field) => {
    expect(await client.request(method, params as never)).toMatchObject({
      ok: false,
      reason: { code: 'invalid_request', details: { field } },
    });
    expect(listApps(node.served)).toEqual([]);
  });
});

describe('an app that is described by a text', () => {
  it('creates an app from its file, and reports every mistake with line and field', async () => {
    const text =
      'app: web\nparams:\n  - name: greeting\n    default_value: hello\n  - {name: api-key, kind: password}\non_change: [/usr/local/bin/changed, --now]\n';
    expect(await client.request('/apps/create-from', { text })).toEqual({
      ok: true,
      value: { app: 'web', generation: 1 },
    });
    expect(showApp(node.served, 'web')).toMatchObject({ value: { definition } });
    const wrong = await client.request('/apps/create-from', { text: `${text}on_chnage: [x]\nsignal: 7\n` });
    expect(wrong).toMatchObject({
      ok: false,
      reason: {
        code: 'invalid_request',
        message: expect.stringMatching(/^line \d: \S+ .*\nline \d: \S+ /),
        details: {
          problems: expect.arrayContaining([
            {
              line: 7,
              field: 'on_chnage',
              problem: expect.stringMatching(/^no such field: must have app, and may have/),
            },
            expect.objectContaining({ line: 8, field: 'signal' }),
          ]),
        },
      },
    });
    expect(listApps(node.served)).toHaveLength(1);
  });
});

describe('what is shown of an app', () => {
  it('recreates the same app from the definition that it returned', async () => {
    await client.request('/apps/create', described);
    for (let round = 0; round <= 20; round += 1) {
      await node.own.askApp('web', { what: 'set', name: 'greeting', value: String(round) });
      node.grove.advance(500);
    }
    const shown = await client.request('/apps/show', { app: 'web' });
    expect(shown.ok && (shown.value as { operations: unknown[] }).operations).toHaveLength(20);
    if (!shown.ok) throw new Error('it is shown');
    await client.request('/apps/remove', { app: 'web' });
    expect(await client.request('/apps/create', shown.value as never)).toMatchObject({ ok: true });
    expect(showApp(node.served, 'web')).toMatchObject({ value: { definition } });
    expect(shown.value).toMatchObject({
      ...definitionToJson(definition),
      params: expect.anything(),
      state: 'idle',
    });
  });
});
