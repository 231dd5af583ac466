/** How the tasks of apps get the objects of their sources, and learn that they must keep all of them. */

import type { NodeSources } from '../../files/actors/node-sources.ts';
import type { AppChanges, AppTask, BlockStore } from '../../ports.ts';

// g[impl copies.try-later]
/** Lets the tasks of an app read objects through `sources`, which has a damaged one fetched again. */
export function readingSources(
  changes: AppChanges,
  sources: Pick<NodeSources, 'read'> & Pick<BlockStore, 'isPinned'>,
): AppChanges {
  const readObject: AppTask['readObject'] = (sha256, done) => done(sources.read(sha256));
  const reading = <Task extends AppTask>(task: Task): Task =>
    task.definition.sources === undefined ? task : { ...task, readObject };
  // g[impl copies.kept]
  // A definition without sources may follow one that had some.
  const keeping = <Task extends AppTask>(task: Task): Task =>
    task.definition.signed !== undefined && sources.isPinned() ? { ...task, keepsObjects: true } : task;
  return {
    prepare: (task, handler) => changes.prepare(keeping(reading(task)), handler),
    change: (request, handler) => changes.change(keeping(reading(request)), handler),
    undo: (request, handler) => changes.undo(reading(request), handler),
    recover: (task, handler) => changes.recover(reading(task), handler),
    compare: (request, done) => changes.compare(reading(request), done),
    confirm: (request, handler) => changes.confirm(keeping(request), handler),
    diagnose: (request, handler) => changes.diagnose(request, handler),
    forget: (task, handler) => changes.forget(task, handler),
  };
}
