/** How a change affects an app: which values it sets, what has to run, and which values do not fit. */
import { describe, expect, it } from 'vitest';
import type { AppDefinition, AppParam } from '../../../../src/deploy/apps/rules/app-types.ts';
import {
  type AppPlan,
  type AppRequestChange,
  effectiveValues,
  type HeldApp,
  type HeldValue,
  planChange,
  type WaitingValue,
} from '../../../../src/deploy/apps/rules/index.ts';
import type { Param } from '../../../../src/node/protocol/types.ts';

const param = (name: string, change: Partial<AppParam> = {}): AppParam => {
  return {
    name,
    kind: 'text',
    required: false,
    default_value: null,
    description: '',
    secret: false,
    ...change,
  };
};

const definition: AppDefinition = {
  name: 'web',
  params: [
    param('contact', { kind: 'email' }),
    param('greeting'),
    param('key', { secret: true }),
    param('motto', { default_value: 'none yet' }),
    param('notes', { kind: 'multiline' }),
  ],
  install: null,
  on_change: { command: ['/bin/changed'], timeout_ms: 1_000, working_directory: null },
  render: [],
  signal: null,
  restart: null,
};

/** An app whose last command received all current values. */
function held(change: Partial<HeldApp> = {}): HeldApp {
  return {
    definition,
    installed: true,
    generation: 4,
    appliedGeneration: 4,
    attempts: 0,
    pendingRun: null,
    values: { greeting: { value: 'hello', appliedValue: 'hello', generation: 3 } },
    mappings: [{ appParam: 'greeting', groveParam: 'hail', appliedSeq: 6 }],
    ...change,
  };
}

const value = (current: string | null, applied: string | null, generation = 4): HeldValue => {
  return { value: current, appliedValue: applied, generation };
};
const waiting = (groveValue: string | null, change: Partial<WaitingValue> = {}): WaitingValue => ({
  appParam: 'greeting',
  groveParam: 'hail',
  pendingSeq: 9,
  groveValue: groveValue === null ? null : { name: 'hail', kind: 'text', value: groveValue },
  ...change,
});
const set = (name: string, wanted: string): AppRequestChange => ({ kind: 'set', name, value: wanted });
const map = (appParam: string, groveValue: (Param & { seq: number }) | null): AppRequestChange => {
  return { kind: 'map', appParam, groveParam: 'hail', groveValue };
};

function planned(app: HeldApp, values: readonly WaitingValue[], request: AppRequestChange | null): AppPlan {
  const result = planChange(app, values, request);
  if (!result.ok) throw new Error(result.reason.message);
  return result.value;
}

function refusal(app: HeldApp, request: AppRequestChange) {
  const result = planChange(app, [], request);
  return result.ok ? null : result.reason;
}

const nothing: AppPlan = { map: null, values: [], generation: 4, isApplied: false, progress: [], run: null };

describe('a change by an operator', () => {
  it('sets the value, counts, and runs what it is for', () => {
    expect(planned(held(), [], set('motto', 'onward'))).toEqual({
      ...nothing,
      values: [{ name: 'motto', value: 'onward' }],
      generation: 5,
      run: {
        reason: 'operator',
        attempt: 1,
        groveSeq: null,
        changes: [{ name: 'motto', old_value: 'none yet', new_value: 'onward' }],
      },
    });
  });

  // g[verify apps.same-value]
  it('setting a mapping that exists already does nothing', () => {
    const app = held({ mappings: [] });
    expect(planned(app, [], set('greeting', 'hello'))).toEqual(nothing);
    expect(planned(app, [], { kind: 'unset', name: 'motto' })).toEqual(nothing);
  });

  // g[verify apps.defaults]
  it('setting a param to its default stores the value and runs nothing, since the app already has it', () => {
    const plan = planned(held(), [], set('motto', 'none yet'));
    expect(plan).toMatchObject({ generation: 5, isApplied: true, run: null });
    expect(effectiveValues(definition, {})).toMatchObject({ motto: 'none yet', greeting: null });
  });

  // g[verify apps.runs]
  it.each([
    ['none to a value', {}, set('notes', 'a'), [null, 'a']],
    ['a value to another', { notes: value('a', 'a') }, set('notes', 'b'), ['a', 'b']],
    ['a value to none', { notes: value('a', 'a') }, { kind: 'unset', name: 'notes' }, ['a', null]],
  ] as const)('runs from %s', (_title, values, request, [old_value, new_value]) => {
    expect(planned(held({ values }), [], request).run?.changes).toEqual([
      { name: 'notes', old_value, new_value },
    ]);
  });

  // g[verify mapping.bound]
  it('of a bound param is refused, and the grove param named', () => {
    for (const request of [set('greeting', 'x'), { kind: 'unset', name: 'greeting' } as const]) {
      expect(refusal(held(), request)).toMatchObject({
        code: 'requirements_invalid',
        message: expect.stringContaining('hail'),
        details: { grove_param: 'hail' },
      });
    }
  });

  it.each([
    ['an unknown param', set('nothing', 'x'), 'not_found'],
    ['two lines in one', set('motto', 'a\nb'), 'requirements_invalid'],
    ['an address that is none', set('contact', 'nobody'), 'requirements_invalid'],
    ['more than a value may be', set('notes', 'x'.repeat(65_537)), 'requirements_invalid'],
  ])('is refused: %s', (_title, request, code) => {
    const reason = refusal(held(), request);
    expect(reason?.code).toBe(code);
    if (request.kind === 'set') expect(reason?.message).not.toContain('a\nb');
  });

  it('a change runs nothing for an app that is not installed or that has no command', () => {
    expect(planned(held({ installed: false }), [], set('motto', 'x'))).toMatchObject({
      isApplied: false,
      run: null,
    });
    const silent = { ...definition, on_change: null };
    expect(planned(held({ definition: silent }), [], set('motto', 'x'))).toMatchObject({
      isApplied: true,
      run: null,
    });
  });

  // g[verify apps.required]
  it('waits with what is to be run until every required param has a value', () => {
    const strict = { ...definition, params: [param('greeting'), param('port', { required: true })] };
    const app = held({ definition: strict, mappings: [], values: {} });
    expect(planned(app, [], set('greeting', 'x'))).toMatchObject({
      generation: 5,
      isApplied: false,
      run: null,
    });
    const half = { ...app, generation: 5, values: { greeting: value('x', null, 5) } };
    expect(planned(half, [], set('port', '80')).run?.changes.map(({ name }) => name)).toEqual([
      'greeting',
      'port',
    ]);
    expect(
      refusal({ ...half, values: { port: value('80', '80') } }, { kind: 'unset', name: 'port' })?.code,
    ).toBe('requirements_invalid');
  });
});

describe('a mapping', () => {
  const hail = { name: 'hail', kind: 'text' as const, value: 'kia ora', seq: 8 };

  // g[verify mapping.create]
  it('gives the param the value the grove has now', () => {
    expect(planned(held({ mappings: [] }), [], map('motto', hail))).toEqual({
      map: { appParam: 'motto', groveParam: 'hail' },
      values: [{ name: 'motto', value: 'kia ora' }],
      generation: 5,
      isApplied: false,
      progress: [{ appParam: 'motto', appliedSeq: 8, misfit: null }],
      run: {
        reason: 'bound',
        attempt: 1,
        groveSeq: 8,
        changes: [{ name: 'motto', old_value: 'none yet', new_value: 'kia ora' }],
      },
    });
  });

  it('of a param that has the value already sets and runs nothing', () => {
    const plan = planned(held({ mappings: [] }), [], map('greeting', { ...hail, value: 'hello' }));
    expect(plan).toMatchObject({ values: [], generation: 4, run: null });
    expect(plan.progress).toEqual([{ appParam: 'greeting', appliedSeq: 8, misfit: null }]);
  });

  // g[verify mapping.create] g[verify mapping.fits]
  it.each([
    ['an unknown param', 'nothing', hail, 'not_found'],
    ['an unknown grove param', 'motto', null, 'not_found'],
    ['a bound param', 'greeting', hail, 'already_installed'],
    ['several lines in one', 'motto', { ...hail, kind: 'multiline' as const }, 'requirements_invalid'],
    ['no address for one', 'contact', hail, 'requirements_invalid'],
  ])('is refused: %s', (_title, name, groveValue, code) => {
    expect(refusal(held(), map(name, groveValue))?.code).toBe(code);
  });
});

describe('what the grove changed', () => {
  // g[verify actuation.one-path] g[verify actuation.once-per-payload]
  it('sets all that waits together, and runs once', () => {
    const app = held({
      values: { greeting: value('hello', 'hello', 3), motto: value('old', 'old', 2) },
      mappings: [
        { appParam: 'greeting', groveParam: 'hail', appliedSeq: 6 },
        { appParam: 'motto', groveParam: 'motto', appliedSeq: 2 },
      ],
    });
    const motto = waiting('new', { appParam: 'motto', groveParam: 'motto', pendingSeq: 9 });
    expect(planned(app, [waiting('kia ora'), motto], null)).toEqual({
      map: null,
      values: [
        { name: 'greeting', value: 'kia ora' },
        { name: 'motto', value: 'new' },
      ],
      generation: 5,
      isApplied: false,
      progress: [
        { appParam: 'greeting', appliedSeq: 9, misfit: null },
        { appParam: 'motto', appliedSeq: 9, misfit: null },
      ],
      run: {
        reason: 'changed',
        attempt: 1,
        groveSeq: 9,
        changes: [
          { name: 'greeting', old_value: 'hello', new_value: 'kia ora' },
          { name: 'motto', old_value: 'old', new_value: 'new' },
        ],
      },
    });
  });

  // g[verify mapping.unset]
  it('a removed grove value lets the app param fall back to its default', () => {
    const app = held({
      values: { motto: value('set', 'set') },
      mappings: [{ appParam: 'motto', groveParam: 'motto', appliedSeq: 2 }],
    });
    const plan = planned(app, [waiting(null, { appParam: 'motto', groveParam: 'motto' })], null);
    expect(plan.values).toEqual([{ name: 'motto', value: null }]);
    expect(plan.run).toMatchObject({
      reason: 'removed',
      groveSeq: 9,
      changes: [{ name: 'motto', old_value: 'set', new_value: 'none yet' }],
    });
  });

  // g[verify mapping.incompatible]
  it.each([
    ['of another kind', waiting('x', { groveValue: { name: 'hail', kind: 'multiline', value: 'x' } })],
    ['that breaks the line', waiting('a\nb')],
  ])('to a value %s leaves the last good one', (_title, misfit) => {
    expect(planned(held(), [misfit], null)).toEqual({
      ...nothing,
      progress: [{ appParam: 'greeting', appliedSeq: 9, misfit: expect.stringContaining('hail') }],
    });
  });

  it('an unchanged grove value is recorded and runs nothing', () => {
    expect(planned(held(), [waiting('hello')], null)).toEqual({
      ...nothing,
      progress: [{ appParam: 'greeting', appliedSeq: 9, misfit: null }],
    });
  });
});

describe('a change whose earlier operation failed', () => {
  const undelivered = held({
    generation: 5,
    attempts: 2,
    values: { greeting: value('kia ora', 'hello', 5) },
    mappings: [{ appParam: 'greeting', groveParam: 'hail', appliedSeq: 9 }],
  });

  // g[verify actuation.retry]
  it('runs again with the number of its payload', () => {
    expect(planned(undelivered, [], null)).toEqual({
      ...nothing,
      generation: 5,
      run: {
        reason: 'retry',
        attempt: 3,
        groveSeq: 9,
        changes: [{ name: 'greeting', old_value: 'hello', new_value: 'kia ora' }],
      },
    });
  });

  it('runs again together with later changes, even if a later change restores the old value', () => {
    const plan = planned(undelivered, [waiting('hello', { pendingSeq: 10 })], null);
    expect(plan).toMatchObject({ generation: 6, isApplied: false });
    expect(plan.run).toMatchObject({
      attempt: 3,
      groveSeq: 10,
      changes: [{ name: 'greeting', old_value: 'hello', new_value: 'hello' }],
    });
  });

  it('does not run again after it succeeded', () => {
    expect(planned(held(), [], null)).toEqual(nothing);
  });
});
