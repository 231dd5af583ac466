/** The steps of an app's operation, and the input of its command. */
import { describe, expect, it } from 'vitest';
import {
  type AppDefinition,
  type HookNews,
  hookEnvironment,
  hookInput,
  isStepDue,
  operationSteps,
} from '../../../../src/deploy/apps/rules/index.ts';

const command = (program: string) => ({ command: [program], timeout_ms: 1_000, working_directory: null });
const file = (target: string) => ({ template: '', template_file: null, target, mode: null });
const signal = { pid_file: '/run/x.pid', signal: 'SIGHUP', process_name: null } as const;
const restart = { unit: 'web', action: 'restart', timeout_ms: 1_000 } as const;
const definition: AppDefinition = {
  name: 'web',
  params: [],
  install: command('install'),
  on_change: command('on-change'),
  render: [file('/a'), file('/b')],
  signal,
  restart: null,
};

const news: HookNews = {
  app: 'web',
  operation: 'on_change',
  reason: 'changed',
  groveSeq: 12,
  values: { 'max-clients': '5', 'api-token': null, Banner: 'a\nb' },
  changes: [{ name: 'max-clients', old_value: null, new_value: '5' }],
};

describe('the steps of an operation', () => {
  it('are files, command, signal for a change, and files, command for an installation', () => {
    expect(operationSteps(definition, 'on_change')).toEqual([
      { kind: 'render', render: file('/a') },
      { kind: 'render', render: file('/b') },
      { kind: 'command', command: command('on-change') },
      { kind: 'signal', signal },
    ]);
    expect(operationSteps(definition, 'install')).toEqual([
      { kind: 'render', render: file('/a') },
      { kind: 'render', render: file('/b') },
      { kind: 'command', command: command('install') },
    ]);
    const bare = { ...definition, install: null, on_change: null, render: [], signal: null, restart };
    expect(operationSteps(bare, 'install')).toEqual([]);
    expect(operationSteps(bare, 'on_change')).toEqual([{ kind: 'restart', restart }]);
  });

  it('omit the signal only when every file was unchanged and the previous operation succeeded', () => {
    const steps = [
      { kind: 'signal', signal },
      { kind: 'restart', restart },
    ] as const;
    for (const step of steps) {
      const due = (anyRendered: boolean, anyChanged: boolean, isAfterFailure: boolean): boolean =>
        isStepDue(step, { reason: 'changed', anyRendered, anyChanged, isAfterFailure });
      expect(due(true, false, false)).toBe(false);
      expect(due(true, true, false)).toBe(true);
      expect(due(true, false, true)).toBe(true);
      expect(due(false, false, false)).toBe(true);
    }
    const unchanged = {
      reason: 'changed',
      anyRendered: true,
      anyChanged: false,
      isAfterFailure: false,
    } as const;
    expect(isStepDue({ kind: 'command', command: command('x') }, unchanged)).toBe(true);
    expect(isStepDue({ kind: 'render', render: file('/a') }, unchanged)).toBe(true);
  });

  it('leave the command out of a run about files, of which none had to be written', () => {
    const step = { kind: 'command', command: command('x') } as const;
    const unchanged = { anyRendered: true, anyChanged: false, isAfterFailure: false };
    for (const reason of ['drift', 'template'] as const) {
      expect(isStepDue(step, { reason, ...unchanged })).toBe(false);
      expect(isStepDue(step, { reason, ...unchanged, anyChanged: true })).toBe(true);
      expect(isStepDue(step, { reason, ...unchanged, isAfterFailure: true })).toBe(true);
    }
    expect(isStepDue(step, { reason: 'definition', ...unchanged })).toBe(true);
    expect(isStepDue({ kind: 'signal', signal }, { reason: 'definition', ...unchanged })).toBe(false);
    expect(isStepDue({ kind: 'signal', signal }, { reason: 'run', ...unchanged })).toBe(true);
  });

  it('send the signal whenever the command runs, also when no file has changed', () => {
    const unchanged = { anyRendered: true, anyChanged: false, isAfterFailure: false, hasCommand: true };
    const isDue = (reason: 'changed' | 'drift') =>
      isStepDue({ kind: 'signal', signal }, { reason, ...unchanged });
    expect([isDue('changed'), isDue('drift')]).toEqual([true, false]);
  });
});

describe('what a command receives', () => {
  it('have one variable for each value and one for each fact about the change', () => {
    expect(hookEnvironment(news)).toEqual({
      APP: 'web',
      OPERATION: 'on_change',
      REASON: 'changed',
      GROVE_SEQ: '12',
      CHANGED_PARAMS: 'max-clients',
      NEW_VALUE: '5',
      PARAM_MAX_CLIENTS: '5',
      PARAM_BANNER: 'a\nb',
    });
  });

  it('has each earlier value, OLD_VALUE only for a single change, and no number without the grove', () => {
    const changes = [
      { name: 'one-name', old_value: 'a', new_value: 'b' },
      { name: 'two-name', old_value: 'c', new_value: null },
    ];
    const several = hookEnvironment({ ...news, groveSeq: null, reason: 'operator', values: {}, changes });
    expect(several).toEqual({
      APP: 'web',
      OPERATION: 'on_change',
      REASON: 'operator',
      CHANGED_PARAMS: 'one-name two-name',
      OLD_PARAM_ONE_NAME: 'a',
      OLD_PARAM_TWO_NAME: 'c',
    });
    const removed = hookEnvironment({ ...news, values: {}, changes: changes.slice(1) });
    expect(removed).toMatchObject({ OLD_VALUE: 'c' });
    expect(removed).not.toHaveProperty('NEW_VALUE');
  });

  it('has a variable for a value of any size', () => {
    const values = { large: 'x'.repeat(65_536), wide: 'ā'.repeat(2_049) };
    const changes = [{ name: 'large', old_value: values.wide, new_value: values.large }];
    expect(hookEnvironment({ ...news, values, changes })).toMatchObject({
      PARAM_LARGE: values.large,
      PARAM_WIDE: values.wide,
      OLD_VALUE: values.wide,
      NEW_VALUE: values.large,
    });
  });

  it('has no earlier values where they would keep the command from starting', () => {
    const large = 'x'.repeat(65_536);
    const changes = [...'abcdefgh'].map((name) => ({ name, old_value: large, new_value: large }));
    const values = Object.fromEntries(changes.map(({ name }) => [name, large]));
    expect(Object.keys(hookEnvironment({ ...news, values, changes })).join()).not.toContain('OLD_');
  });

  it('is one line of JSON', () => {
    const line = hookInput(news);
    expect(line.indexOf('\n')).toBe(line.length - 1);
    expect(JSON.parse(line)).toEqual({
      app: 'web',
      operation: 'on_change',
      reason: 'changed',
      grove_seq: 12,
      changed: [{ name: 'max-clients', old_value: null, new_value: '5' }],
      params: { 'max-clients': '5', 'api-token': null, Banner: 'a\nb' },
    });
  });
});
