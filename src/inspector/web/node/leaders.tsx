/** Who leads the grove and who may when the leader is lost, with a button for each change of that. */
import type { MethodName } from '../../contract.ts';
import { can, isHandedOver, nameOf, type Succession, successionQuery } from '../data/node.ts';
import { type OpenDialog, openDialog } from '../grove/dialog-state.ts';
import type { StatusInGrove } from '../grove/leader-only.tsx';
import { Fact } from '../parts/fact.tsx';
import { Loaded } from '../parts/loaded.tsx';

export function Leaders({ status }: { readonly status: StatusInGrove }) {
  return (
    <section class="card" aria-labelledby="leaders-title">
      <h2 id="leaders-title">Leader and standbys</h2>
      <Loaded of={successionQuery} what="the standbys">
        {(succession) => (
          <>
            <Who status={status} succession={succession} />
            <div class="card-actions">
              {status.role === 'leader' ? <OfLeader status={status} succession={succession} /> : <OfMember />}
            </div>
          </>
        )}
      </Loaded>
    </section>
  );
}

interface LeadersProps {
  readonly status: StatusInGrove;
  readonly succession: Succession;
}

// w[impl view.former-leaders]
function Who({ status, succession: { standbys, recovery_key, can_still_lead = [] } }: LeadersProps) {
  const others = can_still_lead.filter(({ is_destroyed }) => !is_destroyed);
  return (
    <dl class="details">
      <Fact name="Leader">
        <bdi>{nameOf(status.leader_fp)}</bdi>
        {status.leader_fp === status.own_fp && <span class="faint"> (this node)</span>}
      </Fact>
      <Fact name="Standbys">
        {standbys.length === 0 &&
          (others.length > 0 ? 'None.' : 'None: no member may take over if the leader is lost.')}
        <ol>
          {standbys.map(({ fingerprint, rank }) => (
            <li key={fingerprint}>
              <bdi>{nameOf(fingerprint)}</bdi> <code class="faint">{fingerprint.slice(0, 8)}</code>
              {rank === 0 && ' (the grove is handed over to it)'}
            </li>
          ))}
        </ol>
      </Fact>
      {others.length > 0 && (
        <Fact name="Can take over too">
          {others.map(({ fingerprint, label, why, is_member }) => (
            <p key={fingerprint}>
              <bdi>{label ?? nameOf(fingerprint)}</bdi>
              {!is_member && ' (revoked)'},{' '}
              {why === 'former-leader' ? 'as a former leader' : 'with the grant of an earlier leader'}, and
              without the recovery key.
            </p>
          ))}
          <p>
            To end that, take over on the leader with the recovery key:{' '}
            <code>seedling-ctl take-over --recovery-key FILE</code>{' '}
            {status.role === 'leader' && recovery_key !== null && (
              <Open dialog={{ kind: 'take-over' }} method="/grove/take-over" text="Use the recovery key…" />
            )}
          </p>
        </Fact>
      )}
      <Fact name="Recovery key">
        {recovery_key === null ? 'None yet.' : 'The grove has one: with it, any member can take over.'}
      </Fact>
    </dl>
  );
}

function OfLeader({ status, succession }: LeadersProps) {
  if (isHandedOver())
    return <Open dialog={{ kind: 'take-back' }} method="/grove/take-over" text="Take back the hand-over…" />;
  return (
    <>
      {status.members_count > 1 && (
        <Open dialog={{ kind: 'choose-standby' }} method="/grove/standby/add" text="Choose a standby…" />
      )}
      <Open dialog={{ kind: 'no-standby' }} method="/grove/standby/none" text="Have no standby…" />
      {succession.recovery_key === null && (
        <Open
          dialog={{ kind: 'recovery-key' }}
          method="/grove/recovery-key/create"
          text="Create a recovery key…"
        />
      )}
    </>
  );
}

function OfMember() {
  return (
    <>
      <Open dialog={{ kind: 'take-over' }} method="/grove/take-over" text="Take over…" />
      <Open dialog={{ kind: 'join-instead' }} method="/grove/join" text="Join another grove instead…" />
      <Open dialog={{ kind: 'found-again' }} method="/grove/found-again" text="Found the grove again…" />
    </>
  );
}

function Open({
  dialog,
  method,
  text,
}: {
  readonly dialog: OpenDialog;
  readonly method: MethodName;
  readonly text: string;
}) {
  if (!can(method)) return null;
  return (
    <button type="button" onClick={() => (openDialog.value = dialog)}>
      {text}
    </button>
  );
}
