/** Shows the open dialog by its kind. The page loads this module when the first one is opened. */

import type { ComponentType } from 'preact';
import { succession } from '../data/node.ts';
import { RollbackDialog } from '../fleet/rollback-dialog.tsx';
import { DiagnoseDialog, RestartDialog, RetryDialog } from '../fleet/site-dialogs.tsx';
import { RevertDialog, RevertOneDialog, UndoDialog } from '../history/going-back.tsx';
import { AddMachinesDialog } from '../members/add-machines.tsx';
import { ChooseStandbyDialog } from '../members/choose-standby.tsx';
import { RevokeDialog } from '../members/dialog-revoke.tsx';
import { AddAddressDialog, InitDialog, LeaveDialog, RenameDialog } from '../members/dialogs-members.tsx';
import { GroupsDialog } from '../members/groups-dialog.tsx';
import { InvitationDialog, InviteDialog } from '../members/invite-dialog.tsx';
import { AcceptJumpDialog } from '../node/dialog-accept-jump.tsx';
import { JoinDialog } from '../node/dialog-join.tsx';
import * as leaders from '../node/dialogs-succession.tsx';
import { ChangeDialog } from './change-dialog.tsx';
import { type DialogOf, type OpenDialog, openDialog } from './dialog-state.ts';

/** What these dialogs offer depends on the standbys, so they wait for those. */
const aboutStandbys = {
  'choose-standby': ChooseStandbyDialog,
  'take-back': leaders.TakeBackDialog,
  standby: leaders.StandbyDialog,
  'no-standby': leaders.NoStandbyDialog,
  'hand-over': leaders.HandOverDialog,
  revoke: RevokeDialog,
  'take-over': leaders.TakeOverDialog,
  'recovery-key': leaders.RecoveryKeyDialog,
};

/** These are drawn anew for another target. */
const goingBack = {
  undo: UndoDialog,
  revert: RevertDialog,
  'revert-one': RevertOneDialog,
  rollback: RollbackDialog,
};

const dialogs: { readonly [Kind in Exclude<OpenDialog['kind'], 'given'>]: ComponentType<DialogOf<Kind>> } = {
  ...aboutStandbys,
  ...goingBack,
  'add-machines': AddMachinesDialog,
  groups: GroupsDialog,
  restart: RestartDialog,
  diagnose: DiagnoseDialog,
  retry: RetryDialog,
  confirm: ConfirmDialog,
  init: InitDialog,
  join: JoinDialog,
  'join-instead': JoinDialog,
  leave: LeaveDialog,
  'accept-jump': AcceptJumpDialog,
  'found-again': leaders.FoundAgainDialog,
  invite: InviteDialog,
  invitation: InvitationDialog,
  'add-address': AddAddressDialog,
  rename: RenameDialog,
};

export function Dialogs() {
  const open = openDialog.value;
  if (open === null || open.kind === 'given') return null;
  if (open.kind in aboutStandbys && succession.value === null) return null;
  const Shown = dialogs[open.kind] as ComponentType<OpenDialog>;
  return <Shown key={open.kind in goingBack ? JSON.stringify(open) : undefined} {...open} />;
}

function ConfirmDialog({ title, method, params, effect }: DialogOf<'confirm'>) {
  return (
    <ChangeDialog
      title={title}
      method={method}
      params={() => params}
      submit={title}
      expects={false}
      said={() => `${title}: done.`}
    >
      <p>{effect}</p>
    </ChangeDialog>
  );
}
