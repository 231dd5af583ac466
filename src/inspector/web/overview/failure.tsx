/** A failure, once for all members with its cause. The members' own words and outputs are fetched on demand. */
import { useState } from 'preact/hooks';
import { ctlStep } from '../../../protocol/index.ts';
import type { MemberName, SharedFailure } from '../../contract.ts';
import { addressOf } from '../app/route.ts';
import { query } from '../data/query.ts';
import { Advice } from '../grove/advice.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { capitalised } from '../parts/sentence.tsx';

// w[impl view.standing]
export function Failure({
  failure,
  hasDetails,
}: {
  readonly failure: SharedFailure;
  readonly hasDetails: boolean;
}) {
  const { app, text, cause, cause_seq, next, actions, trial, members, members_count } = failure;
  const [first] = members;
  const [isOpen, setOpen] = useState(false);
  return (
    <li class="failure bad">
      <p>
        <strong>{text}</strong>
      </p>
      <dl>
        <dt>Cause</dt>
        <dd>{cause}</dd>
        <dt>Next</dt>
        <dd>
          <Advice text={capitalised(next ?? 'wait')} actions={actions} member={first} />
        </dd>
        {cause_seq !== undefined && (
          <>
            <dt>Or</dt>
            <dd>
              <Advice {...ctlStep('undo', String(cause_seq))} />
            </dd>
          </>
        )}
      </dl>
      {hasDetails && (
        <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
          <summary>Details</summary>

          {trial !== undefined ? (
            <a href={addressOf('params')}>Show trial {trial}</a>
          ) : (
            isOpen && first && <Reported app={app} member={first} />
          )}
          <p class="failure-members">
            {members.map(({ fingerprint, label }) => (
              <a
                key={fingerprint}
                href={addressOf('members', { options: { find: label, open: fingerprint.slice(0, 12) } })}
              >
                <bdi>{label}</bdi>
              </a>
            ))}
            {members_count > members.length && (
              <a href={addressOf('apps', { options: { open: app } })}>
                and {members_count - members.length} more
              </a>
            )}
          </p>
        </details>
      )}
    </li>
  );
}

function Reported({ app, member }: { readonly app: string; readonly member: MemberName }) {
  return (
    <Loaded of={query('/grove/members/show', { member: member.fingerprint })} what="the details">
      {({ apps }) => {
        const { reason, output = '' } = apps.find((one) => one.app === app) ?? {};
        return (
          <pre>
            {member.label}: {reason}
            {!reason?.includes(output) && `\n${output}`}
          </pre>
        );
      }}
    </Loaded>
  );
}
