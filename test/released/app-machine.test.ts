import { expect, it, onTestFinished } from 'vitest';
import { createActor, fromCallback } from 'xstate';
import { removeAppActor } from '../../actors/apps/change-actor.ts';
import { offerDefinitionsActor } from '../../actors/apps/offers-actor.ts';
import {
  prepareOperationActor,
  runOperationActor,
  stopLeftoversActor,
} from '../../actors/apps/operation-actor.ts';
import { actorOfEachNode, oncePerNode } from '../../actors/per-node.ts';
import { providedSupervisor } from '../../actors/provide.ts';
import { actuatorMachine } from '../../machines/index.ts';
import { initialAppContext } from '../../src/released/app-context.ts';
import { appMachine } from '../../src/released/app-machine.ts';
import { noteRecorded, noteRefused } from '../../src/released/app-steps.ts';
import { changeAppActor } from '../../src/released/exports/change-actor.ts';
import {
  awaitLinkActor,
  probeChangeActor,
  recordVerdictActor,
} from '../../src/released/exports/probation-actor.ts';
import { recordOperationActor } from '../../src/released/exports/record-actor.ts';
import { registryActor } from '../../src/released/exports/registry-actor.ts';
import { appOf, create, paramOf } from '../actors/apps/app-fixture.ts';
import { TestGrove, type TestNode } from '../actors/test-grove.ts';

const input = {
  app: 'web',
  installed: true,
  attempts: 0,
  work: true,
  installAgain: false,
  failed: false,
  leftovers: [],
};

const asReleased = appMachine.provide({
  actors: {
    stopLeftovers: actorOfEachNode(stopLeftoversActor),
    changeApp: actorOfEachNode(changeAppActor),
    prepareOperation: actorOfEachNode(prepareOperationActor),
    runOperation: actorOfEachNode(runOperationActor),
    probeChange: actorOfEachNode(probeChangeActor),
    recordVerdict: actorOfEachNode(recordVerdictActor),
    awaitLink: actorOfEachNode(awaitLinkActor),
    recordOperation: actorOfEachNode(recordOperationActor),
    removeApp: actorOfEachNode(removeAppActor),
  },
});

it('an app machine that is provided as in 0.2.0 confirms a good value, and undoes a bad one after its own delay', async () => {
  const app = asReleased.provide({ delays: { within: 20_000 } });
  const actors = {
    registry: actorOfEachNode(registryActor),
    offerDefinitions: actorOfEachNode(offerDefinitionsActor),
    app,
  };
  const supervisor = providedSupervisor.provide({
    actors: { paramActuator: actuatorMachine.provide({ actors }) },
  });
  const grove = new TestGrove();
  onTestFinished(() => grove.close());
  const [node] = (await grove.formed(1, () => ({ supervisor }))) as [TestNode];
  node.hooks.manner = ({ environment }) => ({
    exitCode: Number(environment.OPERATION === 'confirm' && environment.PARAM_GREETING === 'bad'),
  });
  const command = { command: ['health'], timeout_ms: 1_000, working_directory: null };
  await node.set('hail', 'good');
  await create(
    node,
    appOf('web', {
      params: [paramOf('greeting')],
      follow: { greeting: 'hail' },
      render: [{ target: '/etc/web.conf', template: '{{greeting}}', template_file: null, mode: null }],
      confirm: { command, link: false, for_ms: 10_000, within_ms: 600_000 },
    }),
  );
  grove.advance(15_000);
  expect(node.eventsOfType('AppConfirmed')).toHaveLength(1);

  await node.set('hail', 'bad');
  grove.advance(40_000);
  expect(node.eventsOfType('AppRolledBack')).toHaveLength(1);
  expect([node.hooks.files.text('/etc/web.conf'), node.failures]).toEqual(['good', []]);
  const { pace } = oncePerNode((resources) => resources)(node.system.supervisor.system);
  expect(node.store.apps.apps().map((row) => pace.follow(row))).toEqual([
    { kind: 'rolled-back', isInDoubt: false },
  ]);

  const exitCodes = [75];
  node.hooks.manner = () => ({ exitCode: exitCodes.pop() ?? 0 });
  await node.set('hail', 'late');
  grove.advance(60_000);
  expect([node.eventsOfType('AppRolledBack').length, node.hooks.files.text('/etc/web.conf')]).toEqual([
    2,
    'late',
  ]);
});

it('an app machine takes the `course` with which the actors of a program answer', () => {
  const verdicts: unknown[] = [];
  const course = { kind: 'probation', withinMs: 60_000 };
  const machine = appMachine.provide({
    actors: {
      changeApp: fromCallback(({ sendBack }) =>
        sendBack({ type: 'change.made', operation: null, attempts: 0, value: {}, events: [], course }),
      ),
      probeChange: fromCallback(({ sendBack }) => sendBack({ type: 'probation.passed' })),
      recordVerdict: fromCallback(({ input }) => void verdicts.push(input)),
    },
  });
  createActor(machine, { input }).start().stop();
  expect(verdicts).toEqual([{ app: 'web', verdict: 'good' }]);
});

it('an app machine runs the `awaitLink` of a program after an undo, and then decides again', () => {
  const courses = [{ kind: 'rolled-back', isInDoubt: true }, { kind: 'baking' }];
  const made = { type: 'change.made', operation: null, attempts: 0, value: {}, events: [] };
  const machine = appMachine.provide({
    actors: {
      changeApp: fromCallback(({ sendBack }) => sendBack({ ...made, course: courses.shift() })),
      awaitLink: fromCallback(({ sendBack }) => sendBack({ type: 'link.back' })),
    },
  });
  expect(createActor(machine, { input }).start().stop().getSnapshot().value).toBe('baking');
});

it('the released steps take and give a `course`', () => {
  const context = initialAppContext(input);
  const course = { kind: 'rolled-back', isInDoubt: true } as const;
  const recorded = { type: 'operation.recorded', succeeded: false, events: [] } as const;
  const refused = { type: 'change.refused', refusal: { code: 'internal', message: '' } } as const;
  expect([
    noteRecorded(context, { ...recorded, course }).changes,
    noteRecorded({ ...context, course }, recorded).changes,
    noteRefused({ ...context, course }, refused).changes,
  ]).toEqual([
    { operation: null, course, failed: false },
    { operation: null, course: null, failed: true },
    { installAgain: false, course, waitMs: null },
  ]);
});
