/**
 * The supervisor and its links actor as one pure machine. The rules of links and of a node's life hold for
 * the two together, so tests give them an event and see what leaves them. Their own messages are delivered as
 * XState does: at once, unless the receiver is in the middle of a step.
 */
import {
  type AnyActorScope,
  type AnyEventObject,
  type AnyMachineSnapshot,
  type AnyStateMachine,
  createEmptyActor,
  type ExecutableActionObject,
  fromCallback,
  type ParameterizedObject,
  type SnapshotFrom,
  type StateMachine,
} from 'xstate';
import { childActions, openTable } from '../../../actors/children.ts';
import type { ChildRequest } from '../../../machines/child-events.ts';
import { type LinksEvent, linksMachine } from '../../../machines/links/links-machine.ts';
import type { SupervisorEvent } from '../../../machines/supervisor/supervisor-context.ts';
import { supervisorMachine } from '../../../machines/supervisor/supervisor-machine.ts';
import { deployChildren } from '../../../src/deploy/extension.ts';

export type Pair = WithEvents<typeof supervisorMachine, SupervisorEvent | LinksEvent>;

type WithEvents<Machine, Event extends AnyEventObject> =
  Machine extends StateMachine<
    infer Context,
    infer _Event,
    infer Children,
    infer Actor,
    infer _Action,
    infer Guard,
    infer Delay,
    infer Value,
    infer Tag,
    infer Input,
    infer Output,
    infer Emitted,
    infer Meta,
    infer Config
  >
    ? StateMachine<
        Context,
        Event,
        Children,
        Actor,
        ParameterizedObject,
        Guard,
        Delay,
        Value,
        Tag,
        Input,
        Output,
        Emitted,
        Meta,
        Config
      >
    : never;

type Name = 'supervisor' | 'links';
type PairSnapshot = AnyMachineSnapshot & { readonly ofLinks?: AnyMachineSnapshot | undefined };

export function withLinks(supervisor: AnyStateMachine, links: AnyStateMachine): Pair {
  const machines = { supervisor, links };
  return {
    id: 'supervisor and links',
    roots: [supervisor.root, links.root],
    provide: (parts: never) => withLinks(supervisor.provide(parts), links.provide(parts)),
    getInitialSnapshot: (scope: AnyActorScope, input: unknown) => {
      const turn = new Turn(machines, scope);
      turn.take('supervisor', (inner) => supervisor.getInitialSnapshot(inner, input));
      return turn.result;
    },
    transition: (before: PairSnapshot, event: AnyEventObject, scope: AnyActorScope) => {
      const turn = new Turn(machines, scope, before);
      const isForLinks = links.events.includes(event.type) || event.actorId?.startsWith('peer.');
      turn.send(isForLinks ? 'links' : 'supervisor', event);
      return turn.result;
    },
  } as unknown as Pair;
}

export const pair = withLinks(supervisorMachine.provide({ actions: childActions }), linksMachine);

/** For the supervisor's input: the children of deploying, with logic that does nothing. */
export function idleChildren() {
  const logic = fromCallback(() => undefined);
  return openTable(
    Object.fromEntries(Object.entries(deployChildren).map(([name, row]) => [name, { ...row, logic }])),
  );
}

export function appRequest(requestId: string): ChildRequest {
  const event = { type: 'app.request', requestId, app: 'web', what: 'set' };
  const words = { waits: 'the apps wait', lost: 'the apps failed inside the node' };
  return { type: 'child.request', requestId, child: 'apps', event, words };
}

/** The snapshot of the links actor. The rest of a pair's snapshot is that of the supervisor. */
export function linksIn(snapshot: SnapshotFrom<Pair>): SnapshotFrom<typeof linksMachine> {
  return Reflect.get(snapshot, 'ofLinks');
}

/** The parent of all children. Its system must not mind that a name is given again and again. */
const self = createEmptyActor();
Object.assign(self.system, { _set: () => undefined });

/** Tests of whole nodes show what these hear. */
const unwatched = ['reports', 'replaced', 'enrolments', 'postLife', 'postLinks'];

/** One event from outside, with all steps that follow from it. */
class Turn {
  readonly #machines: Record<Name, AnyStateMachine>;
  readonly #outer: AnyActorScope;
  readonly #snapshots: Record<Name, AnyMachineSnapshot | undefined>;
  readonly #mailboxes: Record<Name, ((scope: AnyActorScope) => AnyMachineSnapshot)[]> = {
    supervisor: [],
    links: [],
  };

  constructor(machines: Record<Name, AnyStateMachine>, outer: AnyActorScope, before?: PairSnapshot) {
    this.#machines = machines;
    this.#outer = outer;
    this.#snapshots = { supervisor: before, links: before?.ofLinks };
  }

  get result() {
    return { ...this.#snapshots.supervisor, ofLinks: this.#snapshots.links };
  }

  send(name: Name, event: AnyEventObject): void {
    this.take(name, (scope) => this.#machines[name].transition(this.#snapshots[name] as never, event, scope));
  }

  take(name: Name, step: (scope: AnyActorScope) => AnyMachineSnapshot): void {
    const mailbox = this.#mailboxes[name];
    if (mailbox.push(step) > 1) return;
    const system = Object.create(self.system, { get: { value: (id: string) => this.#find(id) } });
    for (const next of mailbox) {
      const actions: ExecutableActionObject[] = [];
      this.#snapshots[name] = next({
        ...this.#outer,
        self,
        system,
        actionExecutor: (action) => actions.push(action),
      });
      for (const action of actions) this.#carryOut(action);
    }
    mailbox.length = 0;
  }

  #find(name: string) {
    const runs = Object.values(this.#snapshots).some((snapshot) => snapshot?.children[name] !== undefined);
    return runs || name === 'supervisor' ? { name } : undefined;
  }

  #carryOut(action: ExecutableActionObject): void {
    const params = Object(action.params);
    const targetId = params.targetId ?? params.to?.name;
    if (targetId === 'links' || targetId === 'supervisor') this.send(targetId, params.event);
    else if (action.type === 'xstate.spawnChild' && params.id === 'links') {
      // The peer actors of an earlier links actor have ended with it.
      for (const id of Object.keys(this.#snapshots.links?.children ?? {}))
        this.#outer.actionExecutor({ ...action, type: 'xstate.stopChild', params: { id } });
      this.take('links', (scope) => this.#machines.links.getInitialSnapshot(scope, params.input));
    } else if (!unwatched.includes(params.event?.to ?? targetId ?? action.type))
      this.#outer.actionExecutor(
        targetId === undefined ? action : { ...action, params: { ...params, targetId } },
      );
  }
}
