/** The actors that the daemon adds to the supervisor, on whole nodes with a virtual clock. */
import { expect, it, onTestFinished } from 'vitest';
import { type AnyActorRef, createMachine, fromCallback } from 'xstate';
import { callbackActor, supervise } from '../../actors/index.ts';
import { runDaemonActors } from '../../src/daemon/daemon-actors.ts';
import { deployActor } from '../../src/deploy/actors/resources.ts';
import { showContext } from '../../src/inspector/feed/records.ts';
import { problemOf } from '../../src/node/protocol/index.ts';
import { TestGrove } from '../actors/test-grove.ts';
import { codesOf, expectToFollow, groveOf, type OperatedNode, operatedNode } from '../daemon/secret-nodes.ts';

const patient = { timeout: 30_000 };

function mistake(): never {
  throw new Error('a mistake of ours');
}

/** An actor that throws at every event, and counts its starts and clean-ups. */
function brittle() {
  const counts = { started: 0, cleanedUp: 0 };
  const logic = fromCallback(({ receive }) => {
    counts.started += 1;
    receive(mistake);
    return () => {
      counts.cleanedUp += 1;
    };
  });
  return { counts, logic };
}

function nodeOnVirtualClock() {
  const grove = new TestGrove();
  onTestFinished(() => grove.close());
  const { system } = grove.node(1);
  const child = (name: string): AnyActorRef => system.supervisor.system.get(name);
  return { grove, system, supervisor: system.supervisor, child };
}

it('an actor that keeps throwing is cleaned up, replaced ever later, and a problem until it has worked for a minute', () => {
  const { grove, system, supervisor, child } = nodeOnVirtualClock();
  const { counts, logic } = brittle();
  const actors = runDaemonActors(system, {
    brittle: { logic, problems: () => [] },
    unused: { logic: false, problems: () => [] },
  });
  const problems = () => actors.problems().map(({ message }) => message);
  for (const [failures, pauseMs] of [1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 64_000].entries()) {
    expect(problems()).toHaveLength(failures < 3 ? 0 : 1);
    child('brittle').send({ type: 'anything' });
    grove.advance(pauseMs - 1);
    expect(counts).toEqual({ started: failures + 1, cleanedUp: failures + 1 });
    grove.advance(1);
  }
  expect(supervisor.getSnapshot().context).toMatchObject({ restarts: 0, failure: null });
  expect(problems()).toEqual([expect.stringMatching(/brittle keeps failing.*a mistake of ours/)]);
  grove.advance(60_000);
  expect([counts.started, problems()]).toEqual([8, []]);
});

// g[verify membership.failure-logged]
it('an actor of deploying that throws is cleaned up once, and the log has its own error', () => {
  const grove = new TestGrove();
  onTestFinished(() => grove.close());
  const { system, failedActors } = grove.node(1);
  const { counts, logic } = brittle();
  supervise(system.supervisor, { brittle: { logic: deployActor(() => logic) } });
  system.supervisor.system.get('brittle').send({ type: 'anything' });
  expect(counts).toEqual({ started: 1, cleanedUp: 1 });
  expect(failedActors).toMatchObject([{ actor: 'brittle', detail: 'a mistake of ours' }]);
});

it('the supervisor’s context, as the page and a bug report show it, lacks the message of an actor’s error', () => {
  const { supervisor, child } = nodeOnVirtualClock();
  supervise(supervisor, { brittle: { logic: brittle().logic } });
  child('brittle').send({ type: 'anything' });
  const shown = showContext('supervisor', supervisor.getSnapshot().context);
  expect(shown).toMatchObject({ children: { brittle: { failures: 1 } } });
  expect(JSON.stringify(shown)).not.toContain('a mistake of ours');
});

it('the problem of an actor that holds secrets lacks the message of its error', () => {
  const { grove, system, child } = nodeOnVirtualClock();
  const actors = runDaemonActors(system, {
    brittle: { logic: brittle().logic, holdsSecrets: true, problems: () => [] },
  });
  for (let count = 0; count < 3; count += 1) {
    child('brittle').send({ type: 'anything' });
    grove.advance(5_000);
  }
  expect(actors.problems()).toMatchObject([{ code: 'actor-failing' }]);
  expect(JSON.stringify(actors.problems())).not.toContain('a mistake of ours');
});

it('an actor with the lifetime `leading` runs while the node leads, also if it is added later', async () => {
  const grove = new TestGrove();
  onTestFinished(() => grove.close());
  const node = grove.node(1);
  const [early, late] = [brittle(), brittle()];
  supervise(node.system.supervisor, { early: { logic: early.logic, lifetime: 'leading' } });
  expect(early.counts.started).toBe(0);
  await node.found();
  supervise(node.system.supervisor, { late: { logic: late.logic, lifetime: 'leading' } });
  await node.leave(true);
  for (const { counts } of [early, late]) expect(counts).toEqual({ started: 1, cleanedUp: 1 });
});

it('the children of a chart that throws are cleaned up', () => {
  const { supervisor, child } = nodeOnVirtualClock();
  const { counts, logic } = brittle();
  supervise(supervisor, {
    chart: { logic: createMachine({ invoke: { src: logic }, on: { '*': { actions: mistake } } }) },
  });
  child('chart').send({ type: 'anything' });
  expect(counts).toEqual({ started: 1, cleanedUp: 1 });
});

it('an actor that waits for its replacement is not started after a close', () => {
  const { grove, supervisor, child } = nodeOnVirtualClock();
  const { counts, logic } = brittle();
  const actors = supervise(supervisor, { brittle: { logic } });
  child('brittle').send({ type: 'anything' });
  actors.close();
  grove.advance(10_000);
  expect(counts.started).toBe(1);
});

it('nodes whose actors throw at every start go on publishing and applying', async () => {
  const [leader, member] = (await groveOf('clinic')) as [OperatedNode, OperatedNode];
  for (const { system } of [leader, member]) {
    supervise(system.supervisor, {
      callback: { logic: callbackActor(mistake) },
      chart: { logic: createMachine({ entry: mistake }) },
    });
    for (let round = 0; round < 6; round += 1)
      for (const name of ['callback', 'chart']) system.supervisor.send({ type: 'replacement.due', name });
  }
  await leader.run('set', 'motd', 'hello');
  await expectToFollow(leader, member);
  for (const node of [leader, member])
    expect(codesOf(node).filter((code) => code !== 'loopback-only')).toEqual([
      'actor-failing',
      'actor-failing',
    ]);
});

it('the leader has the problem of a member’s actor while it lasts, if the table has words for that', async () => {
  const [leader, member] = (await groveOf('clinic')) as [OperatedNode, OperatedNode];
  const shown = () => leader.control.status().problems.filter(({ code }) => code === 'dpkg-broken');
  const local = problemOf('notify-failing', { failures: 3, cause: 'status 500' });
  let found = [problemOf('dpkg-broken', ['till']), local];
  const system = member.system;
  runDaemonActors(system, { watch: { logic: callbackActor(() => {}), problems: () => found } });
  expect(system.reporter.daemonProblems()).toEqual(['dpkg-broken']);
  system.reportFacts();
  await expect
    .poll(shown, patient)
    .toMatchObject([{ message: expect.stringContaining('packages on clinic,') }]);
  found = [];
  system.reportFacts();
  await expect.poll(shown, patient).toEqual([]);
});

it('the actors rest while the node has given up, begin again with it, and are the first to stop at a close', async () => {
  const log = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };
  const node = await operatedNode({ log, metrics: '127.0.0.1:0' });
  const { supervisor } = node.system;
  const definitions = (): AnyActorRef | undefined => supervisor.getSnapshot().children.definitions;
  const first = definitions();
  const broken = { type: 'xstate.error.actor.tree', actorId: 'tree', error: new Error('a mistake') };
  for (let count = 0; count < 6; count += 1) supervisor.send(broken as never);
  expect([first?.getSnapshot().status, definitions()]).toEqual(['stopped', undefined]);
  supervisor.send({ type: 'beginning.due' });
  await expect.poll(() => definitions()?.getSnapshot().status).toBe('active');
  const second = definitions();
  const closed = node.close();
  expect([second?.getSnapshot().status, supervisor.getSnapshot().value]).toEqual(['stopped', 'outside']);
  await closed;
});
