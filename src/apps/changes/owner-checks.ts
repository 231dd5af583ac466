/** What a new definition's `owner` must pass before a change touches anything. The helper cannot judge this, because it takes the manifests. */
import type { ChangeFailure, ChangeRequest } from '../../ports/index.ts';
import type { Manifest } from '../../protocol/index.ts';
import {
  type AppRender,
  chownPrepare,
  givenAwayProblems,
  isDirectoryTarget,
  sourcePathOn,
} from '../rules/index.ts';
import { directoriesOf } from './source-directories.ts';
import { manifestOf } from './source-store.ts';
import type { Steps, TaskRun } from './task-run.ts';

// i[impl app.given-away]
export function* refuseGivenAway(run: TaskRun, step: 'prepare' | 'render'): Steps<ChangeFailure | null> {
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

// i[impl helper.noted-owners]
/** A target that has stayed root's may have directories of an earlier `owner`, who would get the new files in them. */
export function refuseFormerOwners(run: TaskRun, { formerOwners = [] }: ChangeRequest): ChangeFailure | null {
  if (formerOwners.length === 0) return null;
  for (const render of run.definition.render) {
    const copies = [...(run.copied?.values() ?? [])].filter((copy) => copy.render === render);
    for (const path of directoriesOf(run, copies)) {
      const entry = run.copies.entryAt(path);
      const former = formerOwners.find(({ uid }) => entry?.is === 'directory' && entry.rights.uid === uid);
      if (former === undefined) continue;
      const cure = chownPrepare(render, render.target, former.name);
      return { step: 'render', message: `${path} still belongs to ${former.name}: write \`${cure}\`` };
    }
  }
  return null;
}
