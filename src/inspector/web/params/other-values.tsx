/**
 * A param has one kind on all levels. So a new secret needs the param's plain values on other levels sealed
 * in the same version.
 */
import { someOf } from '../../../node/protocol/index.ts';
import { Tick } from '../parts/tick.tsx';
import { hasSecretKind, kindFor, type TypedValue } from './typed-value.ts';
import { forLevel, type ListedValue, levelKey, levelParams, valuesNamed } from './values.ts';

function plainOthers(typed: TypedValue): readonly ListedValue[] {
  const isOther = (value: ListedValue) => value.tried !== true && levelKey(value) !== levelKey(typed.level);
  return hasSecretKind(typed)
    ? valuesNamed(typed.name).filter((value) => isOther(value) && !hasSecretKind(value))
    : [];
}

/** The entries of the request. Each value stays with the members that get it now. */
export function sealedOthers(typed: TypedValue) {
  return (typed.sealsOthers === true ? plainOthers(typed) : []).map((other) => ({
    name: other.name,
    kind: kindFor(typed),
    value: other.value,
    ...(levelKey(other) === '' ? { for_all: true } : levelParams(other)),
  }));
}

export function SealOthers({ typed, change }: { typed: TypedValue; change: (typed: TypedValue) => void }) {
  const places = plainOthers(typed).map((other) => forLevel(other).trim() || 'for everybody');
  if (places.length === 0) return null;
  const text = `Seal its other values too, in the same version: ${someOf(places)}. Their plain text stays in the history.`;
  const agree = (sealsOthers: boolean) => change({ ...typed, sealsOthers });
  return <Tick text={text} value={typed.sealsOthers === true} change={agree} required />;
}
