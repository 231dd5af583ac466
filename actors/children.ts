/**
 * The table of the children that other layers add to the supervisor: deploying through its extension, and the
 * daemon with `supervise`.
 *
 * The supervisor's context has only each child's name and `ChildTerms`. The rest of each row stays in this
 * table, so that no context or event refers to the daemon's objects or to a secret.
 */
import { type AnyActorLogic, type AnyActorRef, enqueueActions } from 'xstate';
import type { ChildNews, ChildStart, ChildTerms } from '../machines/child-events.ts';
import { sendFrom } from '../machines/index.ts';
import type { SupervisorContext } from '../machines/supervisor/supervisor-context.ts';
import { assert } from '../src/node/protocol/index.ts';
import type { Child, Children } from './extension.ts';
import { actorOfEachSystem } from './per-node.ts';

type Table = Map<string, Child & { readonly logic: AnyActorLogic }>;

/**
 * The table of each node, keyed by the `children` object of its supervisor's input. It cannot be one of the
 * node's resources, because the supervisor starts its children before those are available.
 */
const tables = new WeakMap<object, Table>();

/** Creates the table of one node, and returns the `children` object for its supervisor's input. */
export function openTable(children: Children) {
  const table: Table = new Map();
  const terms = addRows(table, children);
  tables.set(terms, table);
  return terms;
}

/**
 * Adds children to a running node. This is for actors that depend on objects which can only be built once the
 * node exists. Call `close` to stop the children before those objects are closed.
 */
export function supervise(supervisor: AnyActorRef, rows: Children): { close(): void } {
  const children = addRows(tableOf(supervisor.getSnapshot().context), rows);
  sendFrom(supervisor, supervisor, { type: 'children.set', children });
  const none = Object.fromEntries(Object.keys(children).map((name) => [name, null]));
  return { close: () => sendFrom(supervisor, supervisor, { type: 'children.set', children: none }) };
}

/**
 * The supervisor's actions that start the table's children and send them news. The casts are needed because
 * the supervisor does not declare these actors among its children.
 */
export const childActions = {
  spawnChild: enqueueActions(({ enqueue, context }, { name, ...start }: ChildStart & { name: string }) => {
    const child = tableOf(context).get(name);
    assert(child !== undefined, 'the supervisor starts only actors of the table');
    enqueue.spawnChild(child.logic, { id: name, systemId: name, input: child.input?.(start) ?? {} });
  }) as never,
  tellChildren: enqueueActions(({ enqueue, context, system }, news: ChildNews) => {
    for (const [name, { eventOf }] of tableOf(context)) {
      const [child, event] = [system.get(name), eventOf?.(news)];
      if (child !== undefined && event) enqueue.sendTo(child, event);
    }
  }) as never,
};

function addRows(table: Table, rows: Children): SupervisorContext['children'] {
  const terms: { [name: string]: ChildTerms } = {};
  for (const [name, row] of Object.entries<Child>(rows)) {
    const { logic, lifetime = 'always', isVital = false, holdsSecrets = false } = row;
    if (logic === false) continue;
    // Wrap a callback actor so that its clean-up function also runs when it throws. XState would not call the
    // function in that case.
    table.set(name, { ...row, logic: 'root' in logic ? logic : actorOfEachSystem(() => logic) });
    terms[name] = { lifetime, isVital, holdsSecrets };
  }
  return terms;
}

function tableOf({ input }: Partial<SupervisorContext>): Table {
  const table = input && tables.get(input.children);
  assert(table !== undefined, 'the input of a supervisor has its children from `openTable`');
  return table;
}
