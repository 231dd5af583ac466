import { expect, it, onTestFinished } from 'vitest';
import { createActor, fromCallback } from 'xstate';
import { changeAppActor, removeAppActor } from '../../actors/apps/change-actor.ts';
import { offerDefinitionsActor } from '../../actors/apps/offers-actor.ts';
import {
  prepareOperationActor,
  runOperationActor,
  stopLeftoversActor,
} from '../../actors/apps/operation-actor.ts';
import { awaitLinkActor, recordVerdictActor } from '../../actors/apps/probation-actor.ts';
import { recordOperationActor } from '../../actors/apps/record-actor.ts';
import { registryActor } from '../../actors/apps/registry-actor.ts';
import { actorOfEachNode } from '../../actors/per-node.ts';
import { providedSupervisor } from '../../actors/provide.ts';
import { actuatorMachine } from '../../machines/index.ts';
import { appMachine } from '../../src/released/app-machine.ts';
import { probeChangeActor } from '../../src/released/exports/probation-actor.ts';
import { appOf, create, paramOf } from '../actors/apps/app-fixture.ts';
import { TestGrove, type TestNode } from '../actors/test-grove.ts';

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
  expect(node.told('AppConfirmed')).toHaveLength(1);

  await node.set('hail', 'bad');
  grove.advance(40_000);
  expect(node.told('AppRolledBack')).toHaveLength(1);
  expect([node.hooks.files.text('/etc/web.conf'), node.failures]).toEqual(['good', []]);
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
  const input = {
    app: 'web',
    installed: true,
    attempts: 0,
    work: true,
    installAgain: false,
    failed: false,
    leftovers: [],
  };
  createActor(machine, { input }).start().stop();
  expect(verdicts).toEqual([{ app: 'web', verdict: 'good' }]);
});
