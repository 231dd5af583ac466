/**
 * The field for a member's label. If another member has that label, the operator confirms that the other
 * machine is to be removed.
 */

import { useState } from 'preact/hooks';
import { shortFingerprint } from '../../../node/protocol/index.ts';
import { plainFingerprint, plainLabel } from '../../../support/text/index.ts';
import type { MemberName } from '../../contract.ts';
import { members, membership } from '../data/node.ts';
import { Field } from '../parts/field.tsx';
import { Tick } from '../parts/tick.tsx';

export const labelHint = 'The name people know it by: a place or a machine. 64 characters at most.';

type Replacement = ReturnType<typeof useReplacement>;

/** `fingerprint`: the machine that is to have the label, as it was typed. */
export function useReplacement(fingerprint: string, label: string) {
  // The confirmation is for one machine: another label asks again.
  const [removed, remove] = useState<string | null>(null);
  const holder = holderOf(label, plainFingerprint(fingerprint));
  const isMeant = holder !== null && removed === holder.fingerprint;
  return {
    /** The member that has the typed label and may be removed for it; null if the label is free. */
    holder,
    isMeant,
    mean: (isTicked: boolean) => remove(isTicked && holder !== null ? holder.fingerprint : null),
    /** The request's params. */
    params: isMeant ? { replace: true } : {},
  };
}

/** The leader cannot be replaced, and the node's refusal says so. */
function holderOf(label: string, fingerprint: string): MemberName | null {
  const leader = membership.value?.leader_fp;
  const wanted = plainLabel(label).toLowerCase();
  const holder = members.value.find(
    (member) => member.fingerprint !== fingerprint && member.label.toLowerCase() === wanted,
  );
  return holder === undefined || holder.fingerprint === leader ? null : holder;
}

interface LabelFieldProps {
  readonly value: string;
  readonly change: (label: string) => void;
  readonly replacement: Replacement;
}

export function LabelField({ value, change, replacement: { holder, isMeant, mean } }: LabelFieldProps) {
  return (
    <>
      <Field label="Label" value={value} change={change} hint={labelHint} required />
      {holder !== null && (
        <>
          <p class="warning" role="alert">
            {holder.label} is the label of another machine, {shortFingerprint(holder.fingerprint)}. Type
            another one, or replace that machine.
          </p>
          <Tick
            text={`Revoke ${shortFingerprint(holder.fingerprint)} in the same version`}
            value={isMeant}
            change={mean}
            required
          />
        </>
      )}
    </>
  );
}
