/** The checks of `owner` that need a source's list of files. The others are in `helper/trusted-paths.ts`. */

import type { Manifest } from '../../files/rules/manifest.ts';
import type { AppChangeRequest, ChangeFailure } from '../../ports.ts';
import {
  type AppRender,
  chownPrepare,
  givenAwayProblems,
  isDirectoryTarget,
  sourcePathOn,
} from '../rules/index.ts';
import { directoriesOf } from './source-directories.ts';
import { manifestOf } from './source-store.ts';
import type { Copy, Ending, TaskRun } from './task-run.ts';

export function* refuseGivenAway(run: TaskRun, step: 'prepare' | 'render'): Ending {
  const { definition } = run;
  if (definition.render.every(({ owner }) => owner === undefined)) return null;
  const files = new Map<AppRender, Manifest['files']>();
  for (const render of definition.render.filter(({ target }) => run.mayCarry && isDirectoryTarget(target))) {
    const manifest = yield* manifestOf(run, sourcePathOn(render, run.copies.architecture) ?? '', 'directory');
    // The change fails for an unreadable manifest, and names it.
    if ('files' in manifest) files.set(render, manifest.files);
  }
  const [message] = givenAwayProblems(definition, (render) => files.get(render) ?? []);
  return message === undefined ? null : { step, message };
}

/** A new definition must not give its files to an earlier `owner`. */
export function refuseFormerOwners(run: TaskRun, { isConfirmed }: AppChangeRequest): ChangeFailure | null {
  for (const copy of isConfirmed ? [] : (run.copied?.values() ?? [])) {
    const former = formerOwnerAbove(run, copy);
    if (former === undefined) continue;
    const cure = chownPrepare(copy.render, copy.render.target, former.owner);
    return { step: 'render', message: `${former.path} still belongs to ${former.owner}: write \`${cure}\`` };
  }
  return null;
}

/**
 * A target that has stayed root's may have directories of another definition's `owner`, who gets every file
 * in them.
 */
export function formerOwnerAbove(run: TaskRun, copy: Pick<Copy, 'render' | 'target'>) {
  for (const { target, owner, uid } of run.task.formerOwners ?? []) {
    if (owner === copy.render.owner || !copy.target.startsWith(target)) continue;
    for (const path of directoriesOf(run, [copy])) {
      const entry = run.copies.entryAt(path);
      if (entry?.is === 'directory' && entry.rights.uid === uid) return { path, owner };
    }
  }
  return undefined;
}
