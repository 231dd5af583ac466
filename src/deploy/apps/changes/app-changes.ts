/** The port for changes of apps: it runs the tasks of one app one at a time, in their order. */
import type { AppChanges, AppTask, ChangeFailure, ChangeHandler, RunningTask } from '../../ports.ts';
import { compare, confirm, forget, prepare, recover, runChange, undo } from './change-steps.ts';
import { diagnose } from './diagnose-steps.ts';
import { type AppChangesParts, drive, type Ending, TaskRun } from './task-run.ts';

export interface ClosableChanges extends AppChanges {
  /** Cancels every task, and calls `done` when unchecked files are back. */
  close(done: () => void): void;
}

interface Queued {
  readonly task: RunningTask;
  readonly begin: () => void;
}

export function createAppChanges(parts: AppChangesParts): ClosableChanges {
  const systemParts = { ...parts, actions: parts.systemActions ?? parts.actions };
  const partsFor = ({ definition }: AppTask) => (definition.user === undefined ? parts : systemParts);
  /** By app, and for the diagnoses of each app. The first task of a queue runs. */
  const queues = new Map<string, Queued[]>();
  /** Comparisons that no task of their app has overtaken. */
  const comparing = new Set<TaskRun>();
  const closing: (() => void)[] = [];

  function enqueue(
    request: AppTask,
    handler: ChangeHandler,
    steps: (run: TaskRun) => Ending,
    queueName = request.definition.name,
  ): RunningTask {
    const run = new TaskRun(partsFor(request), request, handler);
    const queue = queues.getOrInsert(queueName, []);
    let isCancelled = false;
    const task = {
      stop: () => run.stop(),
      cancel: () => {
        isCancelled = true;
        run.cancel();
      },
    };
    const leave = () => {
      if (queue[0]?.task !== task) return;
      queue.shift();
      if (queue.length === 0) queues.delete(queueName);
      queue[0]?.begin();
      if (queues.size === 0) for (const done of closing.splice(0)) done();
    };
    const end = (failure: ChangeFailure | null) => {
      run.ledger.write();
      leave();
      if (!isCancelled) handler.done(run.outcome(failure));
    };
    const begin = () => (isCancelled ? leave() : drive(steps(run), end, leave));
    for (const comparison of comparing) if (comparison.app === queueName) comparing.delete(comparison);
    if (queue.push({ task, begin }) === 1) begin();
    return task;
  }

  return {
    prepare: (task, handler) => enqueue(task, handler, (run) => prepare(run, task.isGoodPrepare)),
    change: (request, handler) => enqueue(request, handler, (run) => runChange(run, request)),
    undo: (request, handler) => enqueue(request, handler, (run) => undo(run, request)),
    confirm: (request, handler) => enqueue(request, handler, (run) => confirm(run, request)),
    diagnose: (request, handler) =>
      enqueue(request, handler, (run) => diagnose(run, request), `${request.definition.name}/diagnose`),
    recover: (task, handler) => enqueue(task, handler, recover),
    forget: (task, handler) => enqueue(task, handler, forget),
    compare(request, done) {
      const run = new TaskRun(partsFor(request), request);
      let isCancelled = false;
      if (request.remembers && !queues.has(run.app)) comparing.add(run);
      drive(
        compare(run, request, () => comparing.has(run)),
        (comparison) => {
          if (comparing.delete(run)) run.ledger.write();
          if (!isCancelled) done(comparison);
        },
        () => comparing.delete(run),
      );
      return {
        stop: () => run.stop(),
        cancel: () => {
          isCancelled = true;
          comparing.delete(run);
          run.cancel();
        },
      };
    },
    close(done) {
      comparing.clear();
      if (queues.size === 0) return done();
      closing.push(done);
      for (const { task } of [...queues.values()].flat().reverse()) task.cancel();
    },
  };
}
