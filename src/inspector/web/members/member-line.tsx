/** One member in the list: how it stands, and, unfolded, why, its apps, its addresses and its actions. */
import { useState } from 'preact/hooks';
import { roomText } from '../../../support/text/index.ts';
import type { MemberName, MemberRow, ResultOf } from '../../contract.ts';
import { addressOf, route } from '../app/route.ts';
import { isStandby } from '../data/node.ts';
import { query } from '../data/query.ts';
import { categoryTones } from '../data/verdict.ts';
import { AppLine, AppsTable } from '../fleet/app-line.tsx';
import { AdviceText } from '../grove/advice.tsx';
import { leads, type StatusInGrove } from '../grove/leader-only.tsx';
import { ShortHex } from '../parts/copy.tsx';
import { Fact } from '../parts/fact.tsx';
import { Icon } from '../parts/icon.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { Opens } from '../parts/opens.tsx';
import { capitalised, opened, WithCommands } from '../parts/sentence.tsx';
import { Ago, localMomentText } from '../parts/time.tsx';
import { type Chosen, withChoice } from './selection.tsx';

interface MemberProps {
  readonly member: MemberRow;
  readonly status: StatusInGrove;
}

interface MemberLineProps extends MemberProps {
  /** Null where members cannot be changed. */
  readonly chosen: Chosen | null;
  readonly choose: (chosen: Chosen) => void;
}

export function MemberLine({ member, status, chosen, choose }: MemberLineProps) {
  const { fingerprint, label, stand: category, text, groups, program } = member;
  const [isOpen, setOpen] = useState(() => fingerprint.startsWith(route.peek().options.open ?? '-'));
  return (
    <li data-member={label}>
      <div class="member">
        {chosen !== null && (
          <input
            type="checkbox"
            aria-label={`Select ${label}`}
            disabled={category === 'revoked'}
            checked={chosen.has(fingerprint)}
            onChange={(event) => choose(withChoice(chosen, [member], event.currentTarget.checked))}
          />
        )}
        <span class="member-who">
          <button
            type="button"
            class="unfold"
            aria-expanded={isOpen}
            aria-label={`More about ${label}`}
            onClick={() => setOpen(!isOpen)}
          >
            <Icon name="more" />
            <bdi class="member-name">{label}</bdi>
          </button>
          {fingerprint === status.leader_fp && <span class="tag">leader</span>}
          {member.is_in_trial && <span class="tag plain-tag">in the trial</span>}
          {isStandby(fingerprint) && <span class="tag plain-tag">standby</span>}
          {fingerprint === status.own_fp && <span class="tag plain-tag">this node</span>}
        </span>
        <span class={`member-state ${categoryTones[category]}`}>
          <span class={`dot ${categoryTones[category]}`} /> {text}
        </span>
        <span class="member-groups">
          {groups.map((group) => (
            <bdi key={group} class="chip">
              {group}
            </bdi>
          ))}
        </span>
        <span class="member-program faint">
          {program !== null && (
            <>
              <span class="unseen">program </span>
              {program}
            </>
          )}
        </span>
      </div>
      {isOpen && <Details member={member} status={status} />}
    </li>
  );
}

/** The text of a member in these states has its reason in it. */
const explained: ReadonlySet<MemberRow['stand']> = new Set([
  'behind',
  'failing',
  'undid',
  'probation',
  'fetching',
]);

function Details({ member, status }: MemberProps) {
  const { fingerprint, label, seq, heard_at, reason, next, peer, text } = member;
  return (
    <div class="unfolded">
      <dl class="details">
        {reason !== null && reason !== text && !explained.has(member.stand) && (
          <Fact name="Why">
            <WithCommands text={opened(reason)} />
          </Fact>
        )}
        {next !== null && (
          <Fact name="What to do">
            <AdviceText text={capitalised(next)} actions={member.actions} member={member} />
          </Fact>
        )}
        {member.stand !== 'revoked' && <MemberAppFacts member={member} />}
        <Fact name="Has">
          {seq === null ? <span class="faint">no version that this node knows of</span> : `version ${seq}`}
        </Fact>
        {member.stand !== 'revoked' && (
          <Fact name="Values">
            <a href={addressOf('params', { options: { on: fingerprint } })}>
              Show the values of <bdi>{label}</bdi>
            </a>
          </Fact>
        )}
        <Fact name="Last heard">
          {fingerprint === status.own_fp ? (
            'now'
          ) : heard_at === null && member.stand !== 'invited' ? (
            <span class="faint">not known here</span>
          ) : (
            <Ago time={heard_at} />
          )}
        </Fact>
        <Fact name="Fingerprint">
          <ShortHex hex={fingerprint} what={`the fingerprint of ${label}`} />
        </Fact>
        {peer !== undefined && (
          <Fact name="Link" class="wrap">
            {peer.connected
              ? `linked with this node over ${peer.carrier === 'tcp' ? 'TCP' : 'QUIC'}`
              : 'not linked with this node'}
            {!peer.connected && peer.last_error !== null && <span class="faint">: {peer.last_error}</span>}
          </Fact>
        )}
      </dl>
      {member.stand !== 'revoked' && (
        <div class="unfolded-actions">
          <Actions member={member} status={status} />
        </div>
      )}
    </div>
  );
}

function Actions({ member, status }: MemberProps) {
  const { label, fingerprint } = member;
  const isOther = fingerprint !== status.own_fp;
  const address = isOther && (
    <Opens
      needs="/grove/peers/add"
      dialog={{ kind: 'add-address', member }}
      aria-label={`Add an address of ${label}`}
    >
      Add an address…
    </Opens>
  );
  if (!leads('/grove/revoke')) return <>{address}</>;
  const isNext = isStandby(fingerprint);
  return (
    <>
      <Opens dialog={{ kind: 'groups', members: [member] }} aria-label={`Groups of ${label}`}>
        Groups…
      </Opens>
      <Opens dialog={{ kind: 'rename', member }} aria-label={`Rename ${label}`}>
        Rename…
      </Opens>
      {address}
      {isOther && (
        <>
          <Opens dialog={{ kind: 'invitation', member }} aria-label={`Show the invite of ${label}`}>
            Show the invite…
          </Opens>
          <Opens
            dialog={{ kind: 'standby', member }}
            aria-label={isNext ? `Remove the standby ${label}` : `Make it a standby: ${label}`}
          >
            {isNext ? 'Remove the standby…' : 'Make it a standby…'}
          </Opens>
          <Opens
            dialog={{ kind: 'hand-over', member }}
            aria-label={`Hand over to ${label}`}
            class="quiet-danger"
          >
            Hand over…
          </Opens>
          <Opens dialog={{ kind: 'revoke', member }} aria-label={`Revoke ${label}`} class="quiet-danger">
            Revoke…
          </Opens>
        </>
      )}
    </>
  );
}

/** The entries of an unfolded member for its apps, machine, host name and addresses. */
export function MemberAppFacts({ member }: { readonly member: MemberName }) {
  const reading = query('/grove/members/show', { member: member.fingerprint }).value;
  const shown = reading.value;
  return (
    <>
      <Fact name="Apps" class="member-apps">
        <Loaded of={reading} what="the apps">
          {({ apps, apps_gap }) => (
            <>
              {apps.length > 0 && (
                <AppsTable label={`Apps of ${member.label}`} names="App">
                  {apps.map((app) => (
                    <AppLine key={app.app} app={app} member={member}>
                      <a href={addressOf('apps', { options: { open: app.app } })}>{app.app}</a>
                    </AppLine>
                  ))}
                </AppsTable>
              )}
              {apps_gap !== null && (
                <p class="faint">
                  <WithCommands text={opened(apps_gap.text)} />
                </p>
              )}
            </>
          )}
        </Loaded>
      </Fact>
      <Fact name="Machine" class="wrap">
        {shown &&
          (shown.machine ? <Machine machine={shown.machine} /> : <span class="faint">not reported</span>)}
      </Fact>
      <Fact name="Host name" class="wrap">
        {shown && (shown.hostname ?? <span class="faint">not reported</span>)}
      </Fact>
      <Fact name="Addresses">
        <code class="wrap">{shown && (shown.addresses.join(', ') || 'none known')}</code>
        {shown?.heard_through != null && (
          <span class="faint">
            ; heard through <bdi>{shown.heard_through}</bdi>
          </span>
        )}
      </Fact>
    </>
  );
}

function Machine({ machine }: { readonly machine: NonNullable<ResultOf<'/grove/members/show'>['machine']> }) {
  const { os, kernel, arch, memory_bytes, disk_bytes, disk_free_bytes, booted_at, as_of } = machine;
  return (
    <>
      <bdi>{os}</bdi>, kernel <bdi>{kernel}</bdi>, <bdi>{arch}</bdi>
      <br />
      {`${roomText(memory_bytes)} memory, ${roomText(disk_free_bytes)} of ${roomText(disk_bytes)} disk free`}
      <br />
      booted {localMomentText(booted_at)} <span class="faint">(as of {localMomentText(as_of)})</span>
    </>
  );
}
