/**
 * Prints how a file changes the grove: groups first, then the values in the order of the file, then those
 * that go.
 */
import { listedValue, type Param, placeKey } from '../../node/protocol/index.ts';
import { namedPlaces, type PlannedRequest, type ShownChange } from '../../settings/index.ts';
import type { ChangeAnswer } from '../answer-types.ts';
import { levelRemark, showChanges } from '../change-lines.ts';
import { type Output, onOneLine, safe } from '../output.ts';
import { valueChange } from '../value-change.ts';

export type AppliedChange = ShownChange<ChangeAnswer> & { readonly kind?: string | undefined };

export function isOfValue({ change }: ChangeAnswer): boolean {
  return change === 'param-set' || change === 'param-unset';
}

export function inFileOrder<Change extends ChangeAnswer>(
  changes: readonly Change[],
  request: PlannedRequest,
): readonly Change[] {
  const places = namedPlaces(request).map(placeKey);
  const ranks = new Map(places.map((place, index) => [place, index]));
  const rank = (change: Change) => {
    if (change.change.startsWith('group-')) return -1;
    if (!isOfValue(change)) return places.length + 1;
    return ranks.get(`${change.name} ${change.group ?? change.member?.fingerprint ?? ''}`) ?? places.length;
  };
  return changes.toSorted((left, right) => rank(left) - rank(right));
}

/** `before`: the params as they were, for their kinds. */
export function showApplied(
  output: Output,
  changes: readonly AppliedChange[],
  before: readonly Pick<Param, 'name' | 'kind'>[],
): void {
  const kinds = new Map(before.map(({ name, kind }) => [name, kind]));
  const isOfGroup = ({ change }: ChangeAnswer) => change.startsWith('group-');
  showChanges(output, changes.filter(isOfGroup));
  for (const change of changes.filter(isOfValue)) showValue(output, change, kinds.get(change.name ?? ''));
  const others = changes.filter((change) => !isOfGroup(change) && !isOfValue(change));
  showChanges(output, others);
}

function showValue({ line, style }: Output, change: AppliedChange, oldKind: string | undefined): void {
  const { name = '', kind, old_value: from = null, new_value: to = null, hidden = false } = change;
  const isSet = change.change === 'param-set';
  const isConverted = isSet && oldKind !== undefined && kind !== oldKind;
  const remark = levelRemark(change, isConverted ? [`${safe(oldKind)} → ${safe(kind ?? '')}`] : []);
  const named = `${safe(name)}${remark}`;
  const notShown = 'not shown: it looks like a secret';
  if (!isSet) {
    const was =
      from === null
        ? ', a secret'
        : hidden
          ? ` (${notShown})`
          : ` (was ${onOneLine(listedValue({ kind: oldKind ?? '', value: from }))})`;
    line(style.bad(`- ${named}${was}`));
  } else if (to === null) line(`~ ${named}: a secret is set`);
  else {
    const lines = hidden
      ? [`${from === null ? '+' : '~'} ${named} (${notShown})`]
      : valueChange(name, from, to, remark);
    for (const text of lines) line(from === null ? style.good(text) : text);
  }
}
