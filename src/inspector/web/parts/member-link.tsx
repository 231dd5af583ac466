/** A member's label, as a link to its row in the list of members. */
import type { MemberName } from '../../contract.ts';
import { addressOf } from '../app/route.ts';

interface MemberLinkProps {
  readonly member: MemberName;
  readonly find?: string;
  readonly unfolds?: boolean;
}

export function MemberLink({
  member: { fingerprint, label },
  find = label,
  unfolds = true,
}: MemberLinkProps) {
  return (
    <a href={addressOf('members', { options: { find, open: unfolds ? fingerprint.slice(0, 12) : null } })}>
      <bdi>{label}</bdi>
    </a>
  );
}
