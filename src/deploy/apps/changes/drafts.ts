/** The files that a task has rendered and not yet written. */

import type {
  AppContent,
  AppFileRow,
  ChangeFailure,
  EarlierFile,
  FileDraft,
  RenderRequest,
} from '../../ports.ts';
import type { AppRender, AppValues } from '../rules/index.ts';
import { hasSameBytes } from './contents.ts';
import { putBackForOthers, takenAway } from './dropped-files.ts';
import { placedLinkAbove } from './placed-links.ts';
import { type Copy, failedStep, outcomeOfAction, type Steps, type TaskRun } from './task-run.ts';

export interface Drafted extends Omit<FileDraft, 'content' | 'found'> {
  readonly render: AppRender;
  readonly content: AppContent;
  readonly found: AppContent | null;
  /** What the check in `render` judges in place of this one file. */
  readonly directory?: { readonly target: string; readonly files: readonly Copy[] };
}

export function* draftAll(
  run: TaskRun,
  renders: readonly AppRender[],
  values: AppValues,
  stamp: string | null,
): Steps<Drafted[] | ChangeFailure> {
  const drafts: Drafted[] = [];
  for (const render of renders) {
    const request = renderRequest(run, render, values, stamp);
    const draft = yield* outcomeOfAction(run.parts.actions.draftFile, request);
    if (!draft.ok) return failedStep('render', draft.failure);
    const missing = placedLinkAbove(run, render.target) !== null && {
      found: null,
      seal: null,
      isSame: false,
    };
    drafts.push({ ...draft.result, ...missing, render });
  }
  return drafts;
}

export function renderRequest(
  run: TaskRun,
  render: AppRender,
  values: AppValues,
  stamp: string | null,
): RenderRequest {
  const known = run.known(render.target);
  return {
    app: run.app,
    render,
    values,
    secretNames: run.definition.params.filter(({ secret }) => secret).map(({ name }) => name),
    // The names of the secrets stay: they are the lines after the first.
    known:
      known !== null && stamp === null ? { ...known, madeFrom: known.madeFrom.replace(/^.*/, '') } : known,
    stamp: stamp ?? 'unstamped',
  };
}

export function fileOf({ render: { target }, content }: Drafted): EarlierFile {
  return { target, content, isLost: false };
}

export function isRendered({ content }: Pick<EarlierFile, 'content'>): boolean {
  return content !== null && 'bytes' in content;
}

/** The journal leaves out the copies that are in place: their manifest has them. */
export function needsEntry(draft: Drafted): boolean {
  return isRendered(draft) || !draft.isSame;
}

export function isSameFile(one: EarlierFile, other: EarlierFile): boolean {
  return (
    one.target === other.target &&
    one.content !== null &&
    other.content !== null &&
    hasSameBytes(one.content, other.content)
  );
}

export function isWritten(known: AppFileRow | null): boolean {
  return known !== null && known.seal !== takenAway;
}

/** Whether the target is the node's own file, which nobody has edited. */
export function isAsWritten(run: TaskRun, { render, seal }: Drafted): boolean {
  const known = run.known(render.target);
  return seal === known?.seal && known.madeFrom !== putBackForOthers;
}
