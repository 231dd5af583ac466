/** Plays a scenario of the library, with one seed. */
import { type Plan, type Played, type PlayOptions, play } from '../plan/index.ts';
import { SeededRandom } from '../world/seeded-random.ts';
import type { Violation } from '../world/world.ts';
import { type ExpectedFailure, nodesMinDefault, type Scenario, type Script } from './scenario.ts';

interface ScenarioOptions extends Omit<PlayOptions, 'plan' | 'nodes'> {
  /** Default: the scenario's own number of nodes. */
  readonly nodes?: number;
  /** Played in place of the scenario's own plan: the same one with actions left out. */
  readonly plan?: Plan;
}

/** The scenario's choices for this seed and size. */
export function scriptOf(scenario: Scenario, seed: number, nodes: number = scenario.nodes): Script {
  const count = Math.max(nodes, scenario.nodesMin ?? nodesMinDefault);
  const written = scenario.write(new SeededRandom(seed, `scenario ${scenario.name}`), count);
  return 'plan' in written ? written : { plan: written };
}

/**
 * Removes the expected violations from the result, and adds one for each expected violation that did not
 * occur.
 */
export function playScenario(scenario: Scenario, options: ScenarioOptions): Played {
  const nodes = Math.max(options.nodes ?? scenario.nodes, scenario.nodesMin ?? nodesMinDefault);
  const { mustFail = [], mustBeIn = [], ...script } = scriptOf(scenario, options.seed, nodes);
  const played = play({ ...script, ...options, plan: options.plan ?? script.plan, nodes });
  return { ...played, violations: [...judge(played, mustFail), ...missing(played, mustBeIn)] };
}

function judge({ world, violations }: Played, mustFail: readonly ExpectedFailure[]): readonly Violation[] {
  const isMeant = (violation: Violation) => (expected: ExpectedFailure) =>
    violation.check === expected.check && violation.node === `n${expected.node}`;
  const unfailed = mustFail.filter((expected) => !violations.some((one) => isMeant(one)(expected)));
  return [
    ...violations.filter((violation) => !mustFail.some(isMeant(violation))),
    ...unfailed.map(({ check, node }) => violationAt(world, node, `${check} was to fail here, and did not`)),
  ];
}

/** Nodes that the scenario expects as members at the end, and that are outside the grove. */
function missing({ world }: Played, mustBeIn: readonly number[]): readonly Violation[] {
  const members = new Set(world.leader.context?.membership?.members ?? []);
  return mustBeIn.flatMap((number) => {
    const node = world.node(number);
    const isIn = members.has(node.fingerprint) && node.version?.hash === world.leader.version?.hash;
    return isIn
      ? []
      : [violationAt(world, number, `holds ${node.version?.seq ?? 'nothing'} and should be a member`)];
  });
}

function violationAt(world: Played['world'], node: number, detail: string): Violation {
  const [check, name, at] = ['scenario-goes-as-told', `n${node}`, world.time.now];
  world.trace.note({ at, node: name, event: 'violation', detail: `${check}: ${detail}` });
  return { check, node: name, at, step: world.time.steps, detail };
}
