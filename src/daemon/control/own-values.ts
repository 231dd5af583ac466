/** This node's own values of the grove's params, each with the level that it comes from. */
import { type ParamStatus, showValue, sourceOf, type ValueSource } from '../../operator/index.ts';
import { isSealed, valuesOf } from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';
import type { ControlSources } from './control-sources.ts';
import { currentPayload } from './grove-view.ts';

/** By the name of the param. */
export type Sources = ReadonlyMap<string, ValueSource>;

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
export function ownSources(parts: Pick<ControlSources, 'system' | 'ownFingerprint'>): Sources {
  const payload = currentPayload(parts);
  if (payload === null) return new Map();
  return new Map(
    valuesOf(payload, parts.ownFingerprint).map((value) => [value.name, sourceOf(payload, value)]),
  );
}
