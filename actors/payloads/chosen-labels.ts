/**
 * The leader records which labels an admin has chosen, and for which keys.
 *
 * A params file names a site by its label, so the machine with that label gets the site's secrets. That can
 * go wrong in two ways:
 * - A machine that enrols with a token can influence its label, through its host name or the moment at which
 *   it joins. So it could pose as a site that has not joined yet.
 * - If the label belonged to another machine before, the params file may still list that machine's secrets
 *   under it.
 *
 * What must always hold: only an admin's `invite` or `rename` records a label for a key.
 */
import type { PublishRequest } from '../../machines/publisher/publisher-events.ts';
import type { GroveStore } from '../../src/node/ports/index.ts';
import type { LabelOrigin } from '../../src/node/protocol/index.ts';
import type { Member, Payload } from '../../src/node/protocol/types.ts';

// g[impl secret.own-label]
/**
 * Records that an admin has given a label to a key, with `invite` or `rename`. The caller must have checked
 * that the change is valid for the payload `before`.
 *
 * If the label belonged to another key before, it is not recorded yet. The admin has to confirm the label
 * first, by running `rename` once more with the same label.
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
 * Returns a function that tells where a member's label came from: an admin chose it, it was reused from a
 * former member, or its origin is unknown. The function reads the former labels from the store at most once,
 * because a params file may give secrets to thousands of members.
 */
export function labelOrigins(store: GroveStore): (member: Member) => LabelOrigin {
  let former: ReadonlySet<string> | undefined;
  return ({ fp, label }) => {
    if (store.labelChosenFor(label) === fp) return 'admin';
    former ??= new Set(store.formerLabels().map((one) => one.toLowerCase()));
    return former.has(label.toLowerCase()) ? 'reused' : 'unknown';
  };
}
