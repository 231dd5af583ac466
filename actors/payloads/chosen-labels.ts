/**
 * The leader's record of the labels that an admin chose.
 *
 * A params file names a site by its label, so the machine with that label gets the site's secrets. A machine
 * with a token chooses its label by its host name or by the moment at which it joins, and could pose as a
 * site that is still to come. A label that another key had may still stand in the file beside that key's
 * secrets.
 *
 * What must always hold: a label is recorded for a key only by an admin's `invite` or `rename`.
 */
import type { PublishRequest } from '../../machines/publisher/publisher-events.ts';
import type { GroveStore } from '../../src/node/ports/index.ts';
import type { LabelOrigin } from '../../src/node/protocol/index.ts';
import type { Member, Payload } from '../../src/node/protocol/types.ts';

// g[impl secret.own-label]
/**
 * For a valid change on top of `before`. A rename to the label that the member has confirms that label,
 * whoever had it earlier.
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

/** Reads the former labels at most once, because a file may give secrets to thousands of members. */
export function labelOrigins(store: GroveStore): (member: Member) => LabelOrigin {
  let former: ReadonlySet<string> | undefined;
  return ({ fp, label }) => {
    if (store.labelChosenFor(label) === fp) return 'admin';
    former ??= new Set(store.formerLabels().map((one) => one.toLowerCase()));
    return former.has(label.toLowerCase()) ? 'reused' : 'unknown';
  };
}
