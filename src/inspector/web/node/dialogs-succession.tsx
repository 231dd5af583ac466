/** The dialogs for a change of the leader, for standbys and for the recovery key. */

import { useEffect, useRef, useState } from 'preact/hooks';
import { recoveryKeyFileText, signerOfSeed } from '../../../node/protocol/index.ts';
import type { MemberName, PeerStatus, ResultOf } from '../../contract.ts';
import { dismissNotice, notify } from '../app/notices.tsx';
import { randomHex } from '../data/changes.ts';
import { isStandby, nameOf, status, succession } from '../data/node.ts';
import { query } from '../data/query.ts';
import { request } from '../data/request.ts';
import { ChangeDialog } from '../grove/change-dialog.tsx';
import { closeDialog } from '../grove/dialog-state.ts';
import { ActionForm } from '../parts/action-form.tsx';
import { copyText } from '../parts/copy.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { download } from '../parts/download.ts';
import { Icon } from '../parts/icon.tsx';
import { Tick } from '../parts/tick.tsx';
import { localMomentText } from '../parts/time.tsx';
import { RecoveryKeyField, recoveryParams, recoveryProblem } from './recovery-key.tsx';

const linksQuery = query<readonly PeerStatus[]>('/page/links');

/** Adds a standby, or removes it. */
export function StandbyDialog({ member: { fingerprint, label } }: { readonly member: MemberName }) {
  const [wasStandby] = useState(isStandby(fingerprint));
  if (wasStandby) {
    return (
      <ChangeDialog
        title={`${label} is no standby any more`}
        method="/grove/standby/remove"
        params={() => ({ member: fingerprint })}
        submit="Remove the standby"
        dangerous
        said={(seq) => `${label} cannot take over any more, as of version ${seq}.`}
      >
        <p>
          {label} stays a member, and cannot take over any more. If it took over meanwhile, among members that
          are not linked with this node, what it published there is lost.
        </p>
      </ChangeDialog>
    );
  }
  return (
    <ChangeDialog
      title={`${label} as a standby`}
      method="/grove/standby/add"
      params={() => ({ member: fingerprint })}
      submit="Add the standby"
      said={(seq) => `${label} may take over, as of version ${seq}.`}
    >
      <p>
        If this machine is lost, {label} can lead the grove: with “Take over…” on its page, or with{' '}
        <code>seedling-ctl take-over</code> there. It reads every secret from now on. A grove without a
        recovery key gets one.
      </p>
    </ChangeDialog>
  );
}

export function NoStandbyDialog() {
  return (
    <ChangeDialog
      title="Have no standby"
      method="/grove/standby/none"
      submit="Have no standby"
      dangerous
      said={(seq) => `The grove has no standby, as of version ${seq}.`}
    >
      <p>
        Every standby is removed. If this machine is lost, nothing can be published without the recovery key
        or a backup. A standby can be added again while this node leads.
      </p>
    </ChangeDialog>
  );
}

export function HandOverDialog({ member: { fingerprint, label } }: { readonly member: MemberName }) {
  const [key, setKey] = useState('');
  return (
    <ChangeDialog
      title={`Hand the grove over to ${label}`}
      method="/grove/hand-over"
      params={() => ({ member: fingerprint, ...recoveryParams(key, fingerprint) })}
      submit={`Hand over to ${label}`}
      dangerous
      disabled={recoveryProblem(key) !== null}
      said={(seq) => `${label} leads as soon as it has version ${seq}.`}
    >
      <p>
        {label} leads as soon as it has heard of this, and this node becomes an ordinary member: changes are
        made on the page of {label} from then on. This node can take the grove back.
      </p>
      <details>
        <summary>The key of this node may have been stolen</summary>
        <p>
          With the recovery key, this node and all leaders before it lose the right to take the grove back.
          That cannot be undone.
        </p>
        <RecoveryKeyField value={key} change={setKey} />
      </details>
    </ChangeDialog>
  );
}

export function TakeBackDialog() {
  return (
    <ChangeDialog
      title="Take back the hand-over"
      method="/grove/take-over"
      submit="Keep the grove here"
      dangerous
      expects={false}
      said={(seq) => `This node leads the grove again, as of version ${seq}.`}
    >
      <p>
        A minute after the hand-over, this node can lead and publish again. If the other member has begun to
        lead meanwhile, without a link to this node, it obeys this node when it is back, and what only it had
        published is set aside.
      </p>
    </ChangeDialog>
  );
}

export function TakeOverDialog() {
  const [althoughRemoved, setAlthoughRemoved] = useState(false);
  const [key, setKey] = useState('');
  const known = status.value;
  if (known?.is_member !== true) return null;
  const leader = nameOf(known.leader_fp);
  const links = linksQuery.value.value;
  if (links === null) return null;
  const leads = known.role === 'leader';
  const peer = links.find(({ fingerprint }) => fingerprint === known.leader_fp);
  const seen = peer?.last_seen_at ?? null;
  // A node that stops does not note the end of its links.
  const heard = seen === peer?.last_connected_at ? 'their last link began' : 'was last heard';
  const isNext = isStandby(known.own_fp);
  return (
    <ChangeDialog
      title="Take over"
      method="/grove/take-over"
      params={() => ({
        ...recoveryParams(key, known.own_fp),
        ...(althoughRemoved ? { although_removed: true } : {}),
      })}
      submit="Take over"
      dangerous
      expects={false}
      disabled={recoveryProblem(key) !== null || (leads && key.trim() === '')}
      said={(seq) => `This node leads the grove, as of version ${seq}. Choose a standby for it next.`}
    >
      <p hidden={leads}>
        This node first asks the reachable members for their versions, for 30 seconds at most, and then leads
        the grove. Members that are linked accept that at once, the others when they hear of it. When {leader}{' '}
        comes back, it obeys this node too, and what only it had published is set aside.
      </p>
      {(known.state === 'revoked' || known.state === 'suspected-revoked') && (
        <>
          <p class="warning">This node was revoked. A takeover discards that, and every change since.</p>
          <Tick
            text="Take over although this node was revoked"
            value={althoughRemoved}
            change={setAlthoughRemoved}
          />
        </>
      )}
      {leads ? null : peer?.connected === true ? (
        <p class="warning">
          {leader} counts as linked with this node, as a machine does for half a minute after it lost its
          power. If it runs, use “Hand over…” on its page instead.
        </p>
      ) : (
        <p>
          {leader} is not linked with this node
          {seen === null ? '.' : `, and ${heard} at ${localMomentText(seen)}.`}
        </p>
      )}
      {!isNext && !leads && (
        <p class="warning">
          This node is no standby. Unless it led the grove before, it can take over with the recovery key
          only.
        </p>
      )}
      <details open={!isNext}>
        <summary>With the recovery key</summary>
        <p>
          All leaders before lose the right to take the grove back, also if a key of theirs was stolen. That
          cannot be undone.
        </p>
        <RecoveryKeyField value={key} change={setKey} />
      </details>
    </ChangeDialog>
  );
}

type Founded = ResultOf<'/grove/found-again'>;

export function FoundAgainDialog() {
  const [founded, setFounded] = useState<Founded | null>(null);
  if (founded !== null) return <FoundedDialog {...founded} />;
  return (
    <Dialog title="Found the grove again">
      <ActionForm
        method="/grove/found-again"
        params={() => ({})}
        submit="Found the grove again"
        dangerous
        cancel={closeDialog}
        done={setFounded}
      >
        <p>
          For a grove whose leader is lost, without a standby, a recovery key or a backup. This node leaves it
          and leads a new grove with the same params and secrets, and all members but the lost leader.
        </p>
        <p class="warning">
          This cannot be undone: the history begins anew, and every other member has to join the new grove.
        </p>
      </ActionForm>
    </Dialog>
  );
}

function FoundedDialog({
  members_count: count,
  invite,
  left_out: leftOut,
  members_back: back,
  secrets_to_set: secrets,
  dropped_trial: tried,
}: Founded) {
  const command = `seedling-ctl join --instead ${invite}`;
  return (
    <Dialog title="This node leads the new grove">
      <p>It has {count} members and all params. The other members have to join it.</p>
      {leftOut.length > 0 && <p>Left out: {leftOut.map(({ label }) => label).join(', ')}.</p>}
      {back.length > 0 && (
        <p class="warning">
          Revoked in a later version, and members again: {back.map(({ label }) => label).join(', ')}. Unless a
          thief revoked them, revoke them again before you set a secret.
        </p>
      )}
      {tried.length > 0 && (
        <p>The trial of {tried.join(', ')} has ended, and its members go back to the values before it.</p>
      )}
      {secrets.length > 0 && (
        <p class="warning">
          When they have, set these secrets anew, because this node could not pass them on to all of their
          readers: {secrets.map(({ name }) => name).join(', ')}.
        </p>
      )}
      {invite === null ? (
        <p class="warning">
          No address of this node can be reached from elsewhere, so there is no invite. Start the node with{' '}
          <code>--listen ADDR:PORT</code>; “Show the invite…” in a member's row then shows it.
        </p>
      ) : (
        <>
          <p>
            Run this line on each of them, or paste it on its page under “This node”, “Join another grove
            instead…”. “Show the invite…” in a member's row shows the invite again.
          </p>
          <textarea
            class="invite mono"
            readOnly
            rows={5}
            value={command}
            aria-label="Command for the others"
          />
          <div class="form-actions">
            <button type="button" class="primary" onClick={() => copyText(command, 'the command')}>
              <Icon name="copy" /> Copy the command
            </button>
          </div>
        </>
      )}
    </Dialog>
  );
}

/**
 * Creates the recovery key, or moves out the one that this node made.
 * A new key is saved before the grove names it: a named key that nobody has could never be replaced.
 */
export function RecoveryKeyDialog() {
  // The status can show a key that was just made before `succession` has it.
  const isOnNode = status.value?.problems.some(({ code }) => code === 'recovery-key-on-node') === true;
  const [isNew] = useState(!isOnNode && succession.value?.recovery_key === null);
  const [seed, setSeed] = useState(() => (isNew ? randomHex(32) : null));
  useEffect(() => {
    if (isNew) return;
    void request('/grove/recovery-key/read').then((answer) => {
      if (answer.ok && answer.value.seed !== null) return setSeed(answer.value.seed);
      notify(answer.ok ? 'The recovery key is not on this node.' : answer.refusal.message, 'bad');
      closeDialog();
    });
  }, []);
  return seed === null ? null : <SaveKeyDialog seed={seed} isNew={isNew} />;
}

/** The message that the last dialog left when it was cancelled. It is untrue once the grove has a key. */
let noKeyNotice = 0;

function SaveKeyDialog({ seed, isNew }: { readonly seed: string; readonly isNew: boolean }) {
  const [isSaved, setSaved] = useState(false);
  const [isKept, setKept] = useState(false);
  const leftOver = useRef(false);
  useEffect(
    () => () => {
      if (!leftOver.current) return;
      dismissNotice(noKeyNotice);
      noKeyNotice = notify(
        'The grove has no recovery key. Delete the file that was saved: it opens nothing.',
      );
    },
    [],
  );
  const steps = (
    <>
      <p>
        With this key any member can take over, whatever happened to the leader, also when its machine was
        stolen. Whoever finds the key can do the same.
      </p>
      <p class="warning">A grove has one recovery key for good: it cannot be replaced or withdrawn.</p>
      <ol class="numbered">
        <li>
          <button
            type="button"
            onClick={() => {
              download(recoveryKeyFileText(seed), 'grove.key', 'text/plain');
              leftOver.current = isNew;
              setSaved(true);
            }}
          >
            <Icon name="save" /> Save the key as a file
          </button>
        </li>
        <li>
          Move the file to a stick, or print it, and put that in a safe place. Delete it on this computer.
        </li>
      </ol>
      <Tick text="The key is kept on no machine of the grove" value={isKept} change={setKept} />
    </>
  );
  if (!isNew)
    return (
      <ChangeDialog
        title="Move the recovery key out"
        method="/grove/recovery-key/forget"
        params={() => ({ seed })}
        submit="Delete it on this node"
        expects={false}
        disabled={!isSaved || !isKept}
        said={() => 'The recovery key is no longer on this node.'}
      >
        {steps}
      </ChangeDialog>
    );
  return (
    <ChangeDialog
      title="Create a recovery key"
      method="/grove/recovery-key/create"
      params={() => {
        leftOver.current = false;
        return { recovery_key: signerOfSeed(seed).publicKey };
      }}
      submit="Create the recovery key"
      done={() => dismissNotice(noKeyNotice)}
      disabled={!isSaved || !isKept}
      said={(seq) =>
        `The grove has a recovery key, as of version ${seq}. Keep it off the machines of the grove.`
      }
    >
      {steps}
    </ChangeDialog>
  );
}
