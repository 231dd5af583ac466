/**
 * The values of the grove's params that apply to this node, each with the level (grove, group or member) on
 * which it is set.
 */
import { lastListing } from '../../../actors/index.ts';
import { isListed, isParamKind, isSealed, isSecretKind, refusalOf, valuesOf } from '../protocol/index.ts';
import type { Payload, Refusal, Result } from '../protocol/types.ts';
import { currentPayload } from './grove-view.ts';
import type { NodeView } from './node-view.ts';
import type { ParamStatus } from './results.ts';
import type { ValueSource } from './settings/types.ts';
import { showValue, sourceOf } from './settings/views.ts';

type OwnParts = Pick<NodeView, 'system' | 'store' | 'ownFingerprint'>;

/**
 * A node that was removed from the grove reads its values from an earlier payload. That payload is cached
 * here, because finding it means searching the history. The cache key is the payload that removed the node.
 */
const keptPayloads = new WeakMap<Payload, Payload>();

// g[impl levels.removal]
/**
 * Returns the payload from which this node reads its own values, or null outside a grove. Normally that is
 * the payload in force.
 *
 * A node that was removed from the grove reads the last version that still listed it. Later versions lack its
 * groups and its own values. With those versions it would fall back to the grove-wide values, which were
 * never meant for it.
 */
export function ownPayload(parts: OwnParts): Payload | null {
  const { system, store, ownFingerprint } = parts;
  const current = currentPayload(parts);
  if (current === null || isListed(system.membership?.members ?? [], ownFingerprint)) return current;
  const find = () => lastListing(store, ownFingerprint)?.payload ?? withStoredValues(current, store);
  return keptPayloads.getOrInsertComputed(current, find);
}

/**
 * A removed node reads its values from the last version that listed it. If that version is no longer in the
 * history, this builds a substitute. It takes the values from the store's table of params, which apps read
 * and which still has the node's values. Secrets are left out.
 */
function withStoredValues({ trial: _trial, ...current }: Payload, store: OwnParts['store']): Payload {
  const params = store
    .params()
    .flatMap(({ name, kind, value }) =>
      isParamKind(kind) && isSecretKind(kind) ? [] : [{ name, kind, value }],
    );
  return { ...current, params, secrets: [], values: [] };
}

/**
 * Maps the name of each param to the level (grove, group or member) from which this node gets its value.
 * Empty outside a grove.
 */
export function ownSources(parts: OwnParts): ReadonlyMap<string, ValueSource> {
  const payload = ownPayload(parts);
  if (payload === null) return new Map();
  return new Map(
    valuesOf(payload, parts.ownFingerprint).map((value) => [value.name, sourceOf(payload, value)]),
  );
}

/** Lists the value that each param has on this node, or just the value of the param `only`. */
export function ownParams(node: OwnParts, only?: string): Result<readonly ParamStatus[], Refusal> {
  const payload = ownPayload(node);
  if (payload === null) return refusalOf('no-grove');
  const changedAt = new Map(node.store.params().map(({ name, version_seq }) => [name, version_seq]));
  const params = valuesOf(payload, node.ownFingerprint)
    .filter(({ name }) => only === undefined || name === only)
    .map((value) => ({
      ...showValue(payload, value),
      version_seq: isSealed(value) ? value.seq : (changedAt.get(value.name) ?? payload.seq),
    }));
  return { ok: true, value: params };
}
