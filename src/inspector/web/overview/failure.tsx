/**
 * A failure, once for all members with its cause. The output is asked for apart, because the role `read` does
 * not get it.
 */
import { useState } from 'preact/hooks';
import { ctlStep } from '../../../node/protocol/index.ts';
import type { MemberName, SharedFailure } from '../../contract.ts';
import { addressOf } from '../app/route.ts';
import { query } from '../data/query.ts';
import { AdviceText } from '../grove/advice.tsx';
import { Fact } from '../parts/fact.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { MemberLink } from '../parts/member-link.tsx';
import { capitalised, opened, WithCommands } from '../parts/sentence.tsx';

export function Failure({
  failure,
  hasDetails,
}: {
  readonly failure: SharedFailure;
  readonly hasDetails: boolean;
}) {
  const { app, text, cause, cause_seq, way_back, next, actions, trial, members, members_count } = failure;
  const first = members[0] && { ...members[0], hasOthers: members_count > 1 };
  const [isOpen, setOpen] = useState(false);
  return (
    <li class="failure bad">
      <p>
        <strong>{text}</strong>
      </p>
      <dl>
        <Fact name="Cause">
          <WithCommands text={opened(cause)} />
          {hasDetails && first && <Printed failure={failure} member={first} />}
        </Fact>
        <Fact name="Next">
          <AdviceText text={capitalised(next ?? 'wait')} actions={actions} member={first} />
        </Fact>
        {way_back?.next && (
          <Fact name="Or">
            <AdviceText text={capitalised(way_back.next)} actions={way_back.actions} member={first} />
          </Fact>
        )}
        {way_back === undefined && cause_seq !== undefined && (
          <Fact name="Or">
            <AdviceText {...ctlStep('undo', String(cause_seq))} />
          </Fact>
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
            {members.map((member) => (
              <MemberLink key={member.fingerprint} member={member} />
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

function Printed({
  failure: { app, cause, trial },
  member,
}: {
  readonly failure: SharedFailure;
  readonly member: MemberName;
}) {
  const outputs =
    trial === undefined
      ? query('/grove/members/show', { member: member.fingerprint }).value.value?.apps
      : query('/grove/trial', { id: trial }).value.value?.trial?.outputs?.filter(
          ({ fingerprint }) => fingerprint === member.fingerprint,
        );
  const output = outputs?.find((one) => one.app === app)?.output;
  return output && !output.endsWith(cause) ? <pre>{output}</pre> : null;
}

function Reported({ app, member }: { readonly app: string; readonly member: MemberName }) {
  return (
    <Loaded of={query('/grove/members/show', { member: member.fingerprint })} what="the details">
      {({ apps }) => (
        <pre>
          {member.label}: {apps.find((one) => one.app === app)?.reason}
        </pre>
      )}
    </Loaded>
  );
}
