/** A member's label, as a link to its open row in the list of members. */
import type { MemberName } from '../../contract.ts';
import { addressOf } from '../app/route.ts';

export function MemberLink({ member: { fingerprint, label } }: { readonly member: MemberName }) {
  return (
    <a href={addressOf('members', { options: { find: label, open: fingerprint.slice(0, 12) } })}>
      <bdi>{label}</bdi>
    </a>
  );
}
