/** The daemon, the inspector and the simulation run the same machines in the same way. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { AnyActorRef, InspectionEvent } from 'xstate';
import { providedSupervisor } from '../../actors/provide.ts';
import { startNode } from '../../src/daemon/node.ts';
import { scenarioNamed } from '../../src/simulation/scenarios/index.ts';
import { playScenario } from '../../src/simulation/scenarios/play-scenario.ts';
import type { WorldInspector } from '../../src/simulation/world/simulated-node.ts';
import { isLongRun, variations } from '../long-run.ts';

function play(name: string, inspector: WorldInspector | null) {
  const scenario = scenarioNamed(name);
  if (scenario === undefined) throw new Error(`there is no scenario ${name}`);
  const played = playScenario(scenario, {
    seed: 1,
    nodes: isLongRun ? scenario.nodes : 5,
    prepare: (world) => {
      world.inspector = inspector;
    },
  });
  onTestFinished(() => played.world.close());
  return played;
}

it.each(variations('everything-briefly', 'everything', 'leader-dies'))(
  'the scenario %s has the same trace with and without an inspector',
  (name) => {
    expect(play(name, { of: () => () => {} }).hash).toBe(play(name, null).hash);
  },
);

it('a node of the daemon and a simulated node come from the same function, with the same machines', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'one-way-'));
  const real = await startNode({ dataDir, listen: ['127.0.0.1:0'] });
  onTestFinished(async () => {
    await real.close();
    rmSync(dataDir, { recursive: true, force: true });
  });
  const simulated = play('leader-dies', null).world.leader.process?.system;
  // `createGroveSystem` alone creates actors from this logic: see the tidy test.
  for (const system of [real.system, simulated])
    expect(system?.supervisor).toHaveProperty('logic.config', providedSupervisor.config);
  expect(Object.keys(simulated ?? {})).toEqual(Object.keys(real.system));
});

it('an inspector sees each message of the protocol with its sender and its receiver', () => {
  const seen = new Set<string>();
  const nameOf = (actor: unknown) => (actor as AnyActorRef | undefined)?.id.replace(/\..*/, '') ?? 'nobody';
  const note = (inspected: InspectionEvent) => {
    if (inspected.type === '@xstate.event')
      seen.add(`${inspected.event.type}: ${nameOf(inspected.sourceRef)} → ${nameOf(inspected.actorRef)}`);
  };
  play('leader-dies', { of: () => note });
  expect([...seen]).toEqual(
    expect.arrayContaining([
      'version: wire → peer',
      'candidate: peer → applier',
      'payload.verified: applier → tree',
      'payload.verified: publisher → tree',
      'version: tree → wire',
      'hello: tree → wire',
      'peers: peer → wire',
      'reports: reports → wire',
      'reports.heard: wire → reports',
    ]),
  );
  // Operators are no actors.
  const unsigned = [...seen].filter((line) => line.includes('nobody') && !line.endsWith('→ supervisor'));
  expect(unsigned).toEqual([]);
});
