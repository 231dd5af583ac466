/** The params and apps that a stored version has changed. */
import { appOfParam } from '../../../node/protocol/index.ts';
import type { DeployStore } from '../../ports.ts';

// g[impl store.scopes]
/**
 * What a version has changed, without reading its payload. `apps` names an app once for each changed place,
 * and once more for a trial. Null after a gap in the history, and for a version without a stored scope:
 * another leader's, an old one, or a very large change.
 */
export function appChangesAt(store: DeployStore, seq: number) {
  const [head, previous] = store.historyHeads({ limit: 2, beforeSeq: seq + 1 });
  const scope = head && previous?.seq === seq - 1 ? store.scopeAt(seq, head.signature) : null;
  if (scope === null || scope.previous.signature !== previous?.signature) return null;
  const apps = scope.places.flatMap(({ name }) => appOfParam(name) ?? []);
  const moved = [...scope.moved, ...scope.added];
  return { places: scope.places, apps, moved, movesMembers: moved.length > 0 };
}
