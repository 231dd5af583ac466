/**
 * Other layers can add child actors to the supervisor. The layer that deploys apps does so through its
 * `Extension`, and the daemon calls `supervise`. This file keeps a table of those children.
 *
 * The supervisor's context holds only each child's name and its rules for supervision (`ChildTerms`).
 * Everything else, such as the child's logic, stays in this table. That way no context or event refers to the
 * daemon's objects or to a secret.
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
 * For each node, the table of the child actors that other layers have added to its supervisor. The map's key
 * is the `children` object in the supervisor's input. The table cannot be kept with the node's resources,
 * because the supervisor starts its children before the resources are available.
 */
const tables = new WeakMap<object, Table>();

/**
 * Creates one node's table of the child actors that other layers add to its supervisor. Pass the result to
 * the supervisor as `children` in its input.
 */
export function openTable(children: Children) {
  const table: Table = new Map();
  const terms = addRows(table, children);
  tables.set(terms, table);
  return terms;
}

/**
 * Adds child actors to a running node. Use it for actors that need objects which can only be built after the
 * node has started. Before you close such objects, call `close` to stop the actors.
 */
export function supervise(supervisor: AnyActorRef, rows: Children): { close(): void } {
  const children = addRows(tableOf(supervisor.getSnapshot().context), rows);
  sendFrom(supervisor, supervisor, { type: 'children.set', children });
  const none = Object.fromEntries(Object.keys(children).map((name) => [name, null]));
  return { close: () => sendFrom(supervisor, supervisor, { type: 'children.set', children: none }) };
}

/**
 * The supervisor's actions for the child actors that other layers have added: one starts a child, and one
 * sends the children events. The casts are needed because these children are not declared in the supervisor's
 * types.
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
