/**
 * Trials among replicas that start, answer, refuse, hang and die at random. `FOLLOW_SEEDS` sets the number of
 * seeds.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isLongRun } from '../../long-run.ts';
import { type FollowedNode, followedNode, never, type Process, pass, processAt } from './followed-node.ts';

const seeds = Array.from(
  { length: Number(process.env.FOLLOW_SEEDS ?? (isLongRun ? 100 : 4)) },
  (_, index) => index + 1,
);
const trialsOfSeed = 6;
const stepMs = 500;
/** A trial that has not ended by then waits for ever. */
const trialStepsMax = 1_200;

/** What the tried value does to the processes of one worker. */
const reactions = fc.constantFrom('accepts', 'accepts', 'refuses', 'hangs', 'dies', 'dies later');
const workersMax = 5;
const worker = fc.nat(workersMax - 1);
const eventOf = <Kind extends string>(...kinds: Kind[]) =>
  fc.record({
    step: fc.nat(50),
    worker,
    kind: fc.constantFrom(...kinds),
    pauseMs: fc.integer({ min: 100, max: 8_000 }),
  });

const common = {
  name: fc.constantFrom('mode', 'flag-a', 'flag-b'),
  bakeSeconds: fc.integer({ min: 3, max: 25 }),
  answerMs: fc.array(fc.integer({ min: 0, max: 2_000 }), { minLength: workersMax, maxLength: workersMax }),
};
const plans = fc.oneof(
  fc.record({
    ...common,
    reactions: fc.constant([]),
    events: fc.array(eventOf('restart', 'restart', 'restart', 'restart all', 'restart the node'), {
      maxLength: 12,
      size: 'max',
    }),
  }),
  fc.record({
    ...common,
    reactions: fc.array(reactions, { minLength: workersMax, maxLength: workersMax }),
    events: fc.array(eventOf('restart', 'crash', 'restart the node'), { maxLength: 5, size: 'max' }),
  }),
);
type Plan = typeof plans extends fc.Arbitrary<infer Value> ? Value : never;

/** A service manager, which starts the successor of each process. */
class Workers {
  readonly processes: Process[] = [];
  /** The processes that have objected to the tried value. */
  readonly objectors = new Set<Process>();
  tried: { readonly plan: Plan; readonly value: string } | undefined;
  readonly #path: string;
  readonly #pausesMs = new Map<Process, number>();
  isStopped = false;

  constructor({ path }: FollowedNode, count: number) {
    this.#path = path;
    for (let index = 0; index < count; index += 1) this.#start(index);
  }

  end(index: number, how: 'stop' | 'crash', pauseMs: number): void {
    const own = this.processes[index % this.processes.length];
    if (own === undefined || own.socket.destroyed) return;
    this.#pausesMs.set(own, pauseMs);
    own[how]();
  }

  #start(index: number): void {
    if (this.isStopped) return;
    const own = processAt(
      this.#path,
      { follow: ['mode', 'flag-*'], health: index % 2 === 0 },
      async (values) => {
        const { plan, value } = this.tried ?? {};
        if (values === undefined || plan === undefined) return undefined;
        await new Promise((done) => setTimeout(done, plan.answerMs[index]));
        const reaction = values[plan.name] === value ? (plan.reactions[index] ?? 'accepts') : 'accepts';
        if (reaction === 'refuses' || reaction === 'hangs') this.objectors.add(own);
        if (reaction === 'dies') own.crash();
        if (reaction === 'dies later')
          setTimeout(() => own.runs?.[plan.name] === value && own.crash(), 1_000);
        return reaction === 'hangs' ? never() : reaction === 'refuses' ? 'no good' : undefined;
      },
    );
    own.socket.on('close', () => setTimeout(() => this.#start(index), this.#pausesMs.get(own) ?? 600));
    this.processes[index] = own;
  }
}

// g[verify follow.verdict] g[verify follow.ends]
it.each(seeds)(
  'promotes no value that a live replica has refused, and aborts for no orderly restart: seed %i',
  async (seed) => {
    const world = await followedNode();
    const workers = new Workers(world, 1 + (seed % workersMax));
    const inForce: Record<string, string> = { mode: 'one' };
    await pass(5_000);
    for (const [round, plan] of (await fc.sample(plans, { seed, numRuns: trialsOfSeed })).entries()) {
      const value = `value ${round}`;
      const context = `round ${round}: ${JSON.stringify(plan)}`;
      workers.tried = { plan, value };
      workers.objectors.clear();
      await world.tryOut(plan.name, value, plan.bakeSeconds);
      let objectors: readonly Process[] = [];
      for (
        let step = 0;
        step < trialStepsMax && world.node.system.membership?.trial !== undefined;
        step += 1
      ) {
        for (const { kind, worker, pauseMs } of plan.events.filter((event) => event.step === step)) {
          if (kind === 'restart the node') await world.restart();
          else if (kind !== 'restart all') workers.end(worker, kind === 'crash' ? 'crash' : 'stop', pauseMs);
          else for (const index of workers.processes.keys()) workers.end(index, 'stop', pauseMs);
        }
        objectors = [...workers.objectors].filter(({ socket }) => !socket.destroyed);
        await pass(stepMs);
      }
      const trial = await world.trial();
      const isHarmless = plan.reactions.slice(0, workers.processes.length).every((one) => one === 'accepts');
      const isOrderly = plan.events.every(({ kind }) => kind !== 'crash');
      expect(trial?.state, `${trial?.reason} in ${context}`).toMatch(
        isHarmless && isOrderly ? /promoted/ : /promoted|aborted/,
      );
      if (trial?.state === 'promoted') {
        expect(objectors, context).toHaveLength(0);
        inForce[plan.name] = value;
      }
      // The operator ends the processes that hang. After that, every replica must come to run the values in
      // force.
      workers.tried = undefined;
      // A process that is still busy with the tried value may yet hang.
      await pass(2_500);
      for (const one of workers.objectors) one.stop();
      await pass(75_000, 1_500);
      expect(
        workers.processes.map(({ runs }) => runs),
        context,
      ).toEqual(workers.processes.map(() => inForce));
      expect(world.problems(), context).toEqual([]);
    }
    workers.isStopped = true;
  },
);
