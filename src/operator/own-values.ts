/** This node's own values of the grove's params, each with the level that it comes from. */
import { lastListing } from '../../actors/index.ts';
import { isListed, isParamKind, isSealed, isSecretKind, valuesOf } from '../protocol/index.ts';
import type { Payload } from '../protocol/types.ts';
import { currentPayload } from './grove-view.ts';
import { type ParamStatus, showValue, sourceOf, type ValueSource } from './index.ts';
import type { ControlSources } from './node-view.ts';

/** By the name of the param. */
export type Sources = ReadonlyMap<string, ValueSource>;

type OwnParts = Pick<ControlSources, 'system' | 'store' | 'ownFingerprint'>;

/** By the payload that has removed the node. The search reads the history. */
const keptPayloads = new WeakMap<Payload, Payload>();

// g[impl levels.removal]
/**
 * The payload that this node's own values are read from; null outside a grove. A removal drops the node's groups and own values,
 * and the grove's values were never meant for it. So a removed node reads the last version that listed it.
 */
export function ownPayload(parts: OwnParts): Payload | null {
  const { system, store, ownFingerprint } = parts;
  const held = currentPayload(parts);
  if (held === null || isListed(system.standing?.members ?? [], ownFingerprint)) return held;
  const kept =
    keptPayloads.get(held) ?? lastListing(store, ownFingerprint)?.payload ?? withStoredValues(held, store);
  keptPayloads.set(held, kept);
  return kept;
}

/** For a history that has lost that version. The rows that apps follow still have the node's plain values. */
function withStoredValues({ trial: _trial, ...held }: Payload, store: OwnParts['store']): Payload {
  const params = store
    .params()
    .flatMap(({ name, kind, value }) =>
      isParamKind(kind) && isSecretKind(kind) ? [] : [{ name, kind, value }],
    );
  return { ...held, params, secrets: [], values: [] };
}

export function ownParams(
  { store, ownFingerprint }: ControlSources,
  payload: Payload,
): readonly ParamStatus[] {
  const changedAt = new Map(store.params().map(({ name, version_seq }) => [name, version_seq]));
  return valuesOf(payload, ownFingerprint).map((value) => ({
    ...showValue(payload, value),
    version_seq: isSealed(value) ? value.seq : (changedAt.get(value.name) ?? payload.seq),
  }));
}

// i[impl settings.source]
/** Empty outside a grove. */
export function ownSources(parts: OwnParts): Sources {
  const payload = ownPayload(parts);
  if (payload === null) return new Map();
  return new Map(
    valuesOf(payload, parts.ownFingerprint).map((value) => [value.name, sourceOf(payload, value)]),
  );
}
