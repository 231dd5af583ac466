/**
 * Tells from the node's history of payloads which waiting values of the grove must not wait for an app's
 * `spread`.
 */

import { storedVersions } from '../../../../actors/payloads/last-listing.ts';
import { paramOfApp, parseTimestamp, payloadView } from '../../../node/protocol/index.ts';
import type { Needs } from '../../actors/resources.ts';
import type { PendingMapping } from '../../ports.ts';
import type { AppDefinition, AppPlan } from '../rules/index.ts';
import { isSecretParam } from './app-values.ts';
import { untriedText } from './grove-value.ts';
import type { BegunChange } from './redefine-app.ts';

type HistoryNeeds = Needs<never, 'store' | 'signer'>;

/**
 * Whether a waiting value came with the node's first payload, or is a secret whose key had to follow that
 * payload.
 */
export function areFirstValues({ ports }: HistoryNeeds, { held, waiting }: BegunChange): boolean {
  return waiting.some(({ appParam, appliedSeq, pendingSeq, misfit }) =>
    appliedSeq === null
      ? ports.store.history({ limit: 1, beforeSeq: pendingSeq }).length === 0
      : misfit !== null && held.values[appParam] === undefined && isSecretParam(held.definition, appParam),
  );
}

// g[impl change.spread]
/**
 * Whether the newest waiting version only rolls the app's values back, as `undo` and `revert` do.
 *
 * A payload has no mark for an undo, so the member compares values. A flag that an operator turns on and
 * later off looks like an undo, but must not restart a whole fleet at once. So a change counts as a rollback
 * only within twice the app's `spread`.
 */
export function takesChangeBack(
  { ports }: HistoryNeeds,
  { held, waiting }: BegunChange,
  { values }: AppPlan,
): boolean {
  const wanted = new Map(values.map(({ name, value }) => [name, value]));
  const changing = waiting.filter(({ appParam }) => wanted.has(appParam));
  if (changing.length === 0) return false;
  const payloadsUpTo = (seq: number, limit: number) =>
    ports.store.history({ limit, beforeSeq: seq + 1 }).map(({ signed }) => payloadView(signed.payload));
  const newestSeq = Math.max(...changing.map(({ pendingSeq }) => pendingSeq));
  const [newest] = payloadsUpTo(newestSeq, 1);
  const goesBack = ({ appParam, groveParam, appliedSeq }: PendingMapping) => {
    const [applied, before] = appliedSeq === null ? [] : payloadsUpTo(appliedSeq, 2);
    if (newest === undefined || applied === undefined || before === undefined) return false;
    const ageMs = (parseTimestamp(newest.created_at) ?? 0) - (parseTimestamp(applied.created_at) ?? 0);
    const isRecent = ageMs <= 2 * (held.definition.spread_ms ?? 0);
    return isRecent && untriedText(ports, before, groveParam) === wanted.get(appParam);
  };
  return changing.filter(({ pendingSeq }) => pendingSeq === newestSeq).every(goesBack);
}

const versionsLookedMax = 16;

// g[impl change.spread]
/**
 * Like `takesChangeBack`, for a signed definition: whether the member had this definition within twice the
 * app's `spread`.
 */
export function takesDefinitionBack(
  { ports }: HistoryNeeds,
  { name, signed, spread_ms = 0 }: AppDefinition,
): boolean {
  const later: { readonly hasDefinition: boolean; readonly atMs: number }[] = [];
  // Read the history lazily and stop early: each version may have megabytes.
  for (const row of storedVersions(ports.store)) {
    const payload = payloadView(row.signed.payload);
    const hasDefinition = untriedText(ports, payload, paramOfApp(name)) === signed?.value;
    if (hasDefinition && later.at(-1)?.hasDefinition === false) return true;
    const atMs = parseTimestamp(payload.created_at) ?? 0;
    later.push({ hasDefinition, atMs });
    if ((later[0]?.atMs ?? atMs) - atMs > 2 * spread_ms || later.length === versionsLookedMax) break;
  }
  return false;
}
