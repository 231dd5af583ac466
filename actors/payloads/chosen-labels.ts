/**
 * The leader's record of the labels that an admin chose.
 *
 * A params file names a site by its label, so the machine with that label gets the site's secrets. That can
 * go wrong in two ways. A machine that enrols with a token can influence its label, through its host name or
 * the moment at which it joins, and so could pose as a site that has not joined yet. And if a label belonged
 * to another machine before, the params file may still list that machine's secrets under the label.
 *
 * What must always hold: a label is recorded for a key only by an admin's `invite` or `rename`.
 */
import type { PublishRequest } from '../../machines/publisher/publisher-events.ts';
import type { GroveStore } from '../../src/node/ports/index.ts';
import type { LabelOrigin } from '../../src/node/protocol/index.ts';
import type { Member, Payload } from '../../src/node/protocol/types.ts';

// g[impl secret.own-label]
/**
 * Records the label that an `invite` or a `rename` gives to a key. The change must be valid on top of
 * `before`. A label that another key had earlier is not recorded for the new key at once. The admin has to
 * confirm it, by renaming the member to the label that it already has.
 */
export function noteChosenLabel(
  store: GroveStore,
  change: PublishRequest['change'],
  before: Payload | null,
): void {
  if (change.kind !== 'invite' && change.kind !== 'rename') return;
  const { fp, label } = change.kind === 'invite' ? change.member : change;
  const isSame = (other: string) => other.toLowerCase() === label.toLowerCase();
  if (store.labelChosenFor(label) === fp) return;
  const holder = before?.members.find((member) => isSame(member.label));
  const isOwn = holder === undefined ? !store.formerLabels().some(isSame) : holder.fp === fp;
  store.chooseLabel(label, isOwn ? fp : null);
}

/**
 * Returns a function that tells whether a member's label was chosen by an admin, was reused from a former
 * member, or has an unknown origin. It reads the former labels at most once, because a params file may give
 * secrets to thousands of members.
 */
export function labelOrigins(store: GroveStore): (member: Member) => LabelOrigin {
  let former: ReadonlySet<string> | undefined;
  return ({ fp, label }) => {
    if (store.labelChosenFor(label) === fp) return 'admin';
    former ??= new Set(store.formerLabels().map((one) => one.toLowerCase()));
    return former.has(label.toLowerCase()) ? 'reused' : 'unknown';
  };
}
