/** Shows actions of the leader. On other nodes it names the leader instead of showing a disabled button. */
import type { ComponentChildren } from 'preact';
import type { GroveStatus, MethodName } from '../../contract.ts';
import { about, can, membership, nameOf } from '../data/node.ts';

export type StatusInGrove = Extract<GroveStatus, { is_member: true }>;

/** Whether this node leads, and this page may call `method` on it. */
export function leads(method: MethodName): boolean {
  const status = membership.value;
  return status?.role === 'leader' && can(method) && status.state !== 'revoked';
}

interface LeaderOnlyProps {
  /** Of the methods behind the buttons, the one that needs the highest role. */
  readonly method: MethodName;
  readonly what: string;
  readonly children: ComponentChildren;
}

export function LeaderOnly({ method, what, children }: LeaderOnlyProps) {
  const status = membership.value;
  if (leads(method)) return <>{children}</>;
  if (about.value?.read_only === true) return <p class="note">This page only reads.</p>;
  if (status === null || status.state === 'revoked') return null;
  if (status.role === 'leader') return <p class="note">{what} with a key that has the role admin.</p>;
  return (
    <p class="note">
      {what} on the leader, <strong>{nameOf(status.leader_fp)}</strong>{' '}
      <code>{status.leader_fp.slice(0, 8)}</code>.
    </p>
  );
}
