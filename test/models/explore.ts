/**
 * Combines a machine, its surroundings and an oracle into one graph for XState's graph utilities. An event
 * leads from one situation to the next, and a step that the oracle rejects is a fault. Equal situations are
 * one node of the graph.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  type ActorLogic,
  type AnyActorRef,
  type AnyActorScope,
  type AnyMachineSnapshot,
  type AnyStateMachine,
  createActor,
  createEmptyActor,
  type EventFrom,
  type ExecutableActionObject,
  fromTransition,
  type Snapshot,
} from 'xstate';
import { getShortestPaths } from 'xstate/graph';
import { rowOf } from '../machines/transition-rows.ts';
import { isMark, marked, marksIn } from './marks.ts';
import { Complaint, demand, type Model, type Moment, type Possible, type Start } from './model.ts';
import {
  afterwards,
  labelOf,
  nobody,
  type Surroundings,
  withoutAnswer,
  withoutPlan,
} from './surroundings.ts';

/** A situation is a snapshot to the graph utilities. */
export type Situation<Machine extends AnyStateMachine, Memory> = Snapshot<unknown> &
  Moment<Machine, Memory> & { readonly key: string };

/** An event to the graph utilities: its type is the label, so that two of one type are told apart. */
export interface Choice<Machine extends AnyStateMachine> {
  readonly type: string;
  readonly event: EventFrom<Machine>;
  /** Which of the planned events; null for one from outside. */
  readonly plan: number | null;
  readonly answers: boolean;
}

/** The oracle and the machine do not agree. */
export class Fault extends Error {}

type AnyModel<Machine extends AnyStateMachine, Memory> = Model<Machine, Memory>;

/** One machine being walked: takes steps, and notes which parts of the machine they took. */
export class Walker<Machine extends AnyStateMachine, Memory> {
  readonly parts = new Set<string>();
  readonly #model: AnyModel<Machine, Memory>;
  readonly #machine: Machine;
  readonly #reach: 'graph' | 'walk';
  readonly #self = withoutNames(
    createActor(
      fromTransition(() => undefined, undefined),
      { parent: createEmptyActor() },
    ),
  );

  constructor(
    model: AnyModel<Machine, Memory>,
    { machine = model.machine, reach }: { machine?: Machine; reach: 'graph' | 'walk' },
  ) {
    this.#model = model;
    this.#machine = marked(machine);
    this.#reach = reach;
  }

  begin(start: Start<Machine>): Situation<Machine, Memory> {
    return this.#blaming(`start ${start.name}`, () => {
      const [snapshot, actions] = this.#run((scope) => this.#machine.getInitialSnapshot(scope, start.input));
      const { rows, after } = this.#note(nobody, actions);
      const memory = this.#model.oracle.begin(start, { rows, after });
      const first = this.#situation(start, snapshot as Moment<Machine, Memory>['snapshot'], after, memory);
      return (start.before ?? []).reduce(
        (situation, possible) => this.step(situation, choiceOf(possible)),
        first,
      );
    });
  }

  step(before: Situation<Machine, Memory>, choice: Choice<Machine>): Situation<Machine, Memory> {
    return this.#blaming(choice.type, () => {
      const { event, plan, answers } = choice;
      const from = plain(before.snapshot);
      const [snapshot, actions] = this.#run((scope) => this.#machine.transition(from as never, event, scope));
      const planned = plan === null ? before.surroundings : withoutPlan(before.surroundings, plan);
      const surroundings = answers ? withoutAnswer(planned) : planned;
      const { rows, after } = this.#note(surroundings, actions);
      const happening = { event, rows, planned: plan !== null, after };
      const memory = this.#model.oracle.judge(before.memory, happening, before.start);
      const next = snapshot as Moment<Machine, Memory>['snapshot'];
      return this.#situation(before.start, next, after, memory);
    });
  }

  /** Everything that may happen now, from outside and by the machine's own timers. */
  choices(situation: Situation<Machine, Memory>): readonly Choice<Machine>[] {
    if (plain(situation.snapshot).status !== 'active') return [];
    const outside = this.#model.alphabet(situation).map(choiceOf);
    const planned = situation.surroundings.planned.map((one, plan): Choice<Machine> => {
      return { type: labelOf(one), event: one.event as EventFrom<Machine>, plan, answers: false };
    });
    const { only } = situation.start;
    return [...outside, ...planned].filter(({ type }) => only === undefined || only.test(type));
  }

  /** XState's `transition()`, which makes an actor for each call, with one actor for all of them. */
  #run(take: (scope: AnyActorScope) => unknown): [Snapshot<unknown>, ExecutableActionObject[]] {
    const actions: ExecutableActionObject[] = [];
    const nothing = () => undefined;
    const snapshot = take({
      self: this.#self,
      system: this.#self.system,
      id: '',
      sessionId: '',
      logger: nothing,
      defer: nothing,
      emit: nothing,
      stopChild: nothing,
      actionExecutor: (action) => void actions.push(action),
    });
    return [snapshot as Snapshot<unknown>, actions];
  }

  #note(before: Surroundings, actions: readonly Parameters<typeof rowOf>[0][]) {
    for (const part of marksIn(actions)) this.parts.add(part);
    const done = actions.filter((action) => !isMark(action));
    return { rows: done.map(rowOf), after: afterwards(before, done as never) };
  }

  #situation(
    start: Start<Machine>,
    snapshot: Moment<Machine, Memory>['snapshot'],
    surroundings: Surroundings,
    memory: Memory,
  ): Situation<Machine, Memory> {
    const { oracle, view, matters } = this.#model;
    const { status, value, error } = plain(snapshot);
    demand(status !== 'error', `the machine failed: ${String(error)}`);
    const known = view(snapshot);
    const expected = oracle.view(memory);
    if (!isDeepStrictEqual(known, expected)) {
      throw new Complaint(`knows ${JSON.stringify(known)}, should know ${JSON.stringify(expected)}`);
    }
    const { planned, children, gone, unanswered } = surroundings;
    const key = JSON.stringify([
      value,
      known,
      matters(snapshot),
      planned.map((one) => `${one.id === null ? '!' : ''}${labelOf(one)}`).toSorted(),
      [children, gone].map((some) => some.map(({ id }) => id).toSorted()),
      unanswered,
      oracle.matters?.(memory) ?? memory,
    ]);
    const seen = { start, snapshot, surroundings, memory, key, reach: this.#reach };
    return { ...seen, status: 'active', output: undefined, error: undefined };
  }

  #blaming<Result>(what: string, take: () => Result): Result {
    try {
      return take();
    } catch (cause) {
      const why = cause instanceof Error ? cause.message : String(cause);
      const kind = cause instanceof Complaint ? '' : 'the machine threw: ';
      throw new Fault(`on ${what}: ${kind}${why}`, { cause });
    }
  }
}

function choiceOf<Machine extends AnyStateMachine>({
  label,
  event,
  answers = false,
}: Possible<Machine>): Choice<Machine> {
  return { type: label, event, plan: null, answers };
}

/**
 * One actor stands for the parent in every step: its system must not mind that a child is spawned again and
 * again.
 */
function withoutNames(parent: AnyActorRef): AnyActorRef {
  Object.assign(parent.system, { _set: () => undefined });
  return parent;
}

export interface Path {
  readonly start: string;
  readonly labels: readonly string[];
  /** The key of the situation that the path leads to. */
  readonly end: string;
}

export interface Exploration {
  readonly states: number;
  /** State, event and next state: each is one step that was checked. */
  readonly steps: number;
  /** The shortest path to every state as a list of labels, without paths that are the start of another. */
  readonly paths: readonly Path[];
  readonly longest: number;
  readonly parts: ReadonlySet<string>;
}

/**
 * Visits every situation that the events can reach, from every start. Throws at the first violated check,
 * with the events that lead there.
 */
export function explore<Machine extends AnyStateMachine, Memory>(
  model: AnyModel<Machine, Memory>,
  machine?: Machine,
): Exploration {
  const walker = new Walker(model, { reach: 'graph', ...(machine === undefined ? {} : { machine }) });
  let states = 0;
  let steps = 0;
  const paths: Path[] = [];
  for (const start of model.starts) {
    const seen = new Map<string, Situation<Machine, Memory>>();
    const ways = new Map<string, readonly string[]>();
    const canonical = (situation: Situation<Machine, Memory>, way: () => readonly string[]) => {
      const known = seen.get(situation.key);
      if (known !== undefined) return known;
      seen.set(situation.key, situation);
      ways.set(situation.key, way());
      if (states + seen.size > model.statesMax) throw new Error(`more than ${model.statesMax} states`);
      return situation;
    };
    const logic = {
      getInitialSnapshot: () => canonical(walker.begin(start), () => []),
      transition: (before: Situation<Machine, Memory>, choice: Choice<Machine>) => {
        steps += 1;
        const way = () => [...(ways.get(before.key) ?? []), choice.type];
        return withWay(way, () => canonical(walker.step(before, choice), way));
      },
    } as unknown as ActorLogic<Situation<Machine, Memory>, Choice<Machine>>;
    const found = getShortestPaths(logic, {
      events: (situation) => walker.choices(situation),
      serializeState: ({ key }) => key,
      serializeEvent: ({ type }) => type,
    });
    const inner = new Set(
      found.flatMap(({ steps: taken }) => taken.slice(0, -1).map(({ state }) => state.key)),
    );
    for (const { state } of found) {
      if (inner.has(state.key)) continue;
      paths.push({ start: start.name, labels: ways.get(state.key) ?? [], end: state.key });
    }
    states += seen.size;
  }
  const longest = Math.max(0, ...paths.map(({ labels }) => labels.length));
  return { states, steps, paths, longest, parts: walker.parts };
}

function withWay<Result>(way: () => readonly string[], take: () => Result): Result {
  try {
    return take();
  } catch (fault) {
    if (!(fault instanceof Fault)) throw fault;
    throw new Fault(`${fault.message}\n  ${way().join('\n  ')}`, { cause: fault.cause });
  }
}

function plain(snapshot: unknown): AnyMachineSnapshot {
  return snapshot as AnyMachineSnapshot;
}

/** Replays one path from its start and demands the same final situation. */
export function replay<Machine extends AnyStateMachine, Memory>(
  model: AnyModel<Machine, Memory>,
  walker: Walker<Machine, Memory>,
  { start: name, labels }: Path,
): Situation<Machine, Memory> {
  const start = model.starts.find((one) => one.name === name);
  if (start === undefined) throw new Error(`no start is called ${name}`);
  return labels.reduce((situation, label) => {
    const choice = walker.choices(situation).find(({ type }) => type === label);
    if (choice === undefined) throw new Error(`${label} cannot happen here`);
    return walker.step(situation, choice);
  }, walker.begin(start));
}
