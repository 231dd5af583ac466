/** Who leads the grove and who may when the leader is lost, with a button for each change of that. */
import { isHandedOver, nameOf, type StandbyList, successionQuery } from '../data/node.ts';
import type { StatusInGrove } from '../grove/leader-only.tsx';
import { Fact } from '../parts/fact.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { Opens } from '../parts/opens.tsx';

export function LeadersCard({ status }: { readonly status: StatusInGrove }) {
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
  readonly succession: StandbyList;
}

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
              <Opens dialog={{ kind: 'take-over' }} needs="/grove/take-over">
                Use the recovery key…
              </Opens>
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
    return (
      <Opens dialog={{ kind: 'take-back' }} needs="/grove/take-over">
        Take back the hand-over…
      </Opens>
    );
  return (
    <>
      {status.members_count > 1 && (
        <Opens dialog={{ kind: 'choose-standby' }} needs="/grove/standby/add">
          Choose a standby…
        </Opens>
      )}
      <Opens dialog={{ kind: 'no-standby' }} needs="/grove/standby/none">
        Have no standby…
      </Opens>
      {succession.recovery_key === null && (
        <Opens dialog={{ kind: 'recovery-key' }} needs="/grove/recovery-key/create">
          Create a recovery key…
        </Opens>
      )}
    </>
  );
}

function OfMember() {
  return (
    <>
      <Opens dialog={{ kind: 'take-over' }} needs="/grove/take-over">
        Take over…
      </Opens>
      <Opens dialog={{ kind: 'join-instead' }} needs="/grove/join">
        Join another grove instead…
      </Opens>
      <Opens dialog={{ kind: 'found-again' }} needs="/grove/found-again">
        Found the grove again…
      </Opens>
    </>
  );
}
