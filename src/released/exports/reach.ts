/** Released exports of `src/daemon/problems/reach.ts`, which Grove no longer uses. */
import type { ControlSources } from '../../daemon/control/control-sources.ts';
import { noLinks } from '../../daemon/problems/reach.ts';

/** @deprecated Use `noLinks`, which has the actions too. */
export function noLinksMessage(parts: Pick<ControlSources, 'system'>): string {
  return noLinks(parts).message;
}
