/** Drafts one file and puts it in place, as a change without a check does. */
import type { ActionOutcome, AppActions, RenderRequest, RenderResult } from '../../src/deploy/ports.ts';

export function renderFile(
  actions: AppActions,
  request: RenderRequest,
): Promise<ActionOutcome<RenderResult>> {
  const { app, known, render } = request;
  const { target, make_directory: makesDirectory = false } = render;
  const secrets = request.secretNames.flatMap((name) => request.values[name] ?? []);
  return new Promise((resolve) => {
    actions.draftFile(request, (draft) => {
      if (draft.ok)
        actions.putFile({ app, known, secrets, target, makesDirectory, ...draft.result }, resolve);
      else resolve(draft);
    });
  });
}
