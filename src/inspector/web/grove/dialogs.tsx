/** Shows the open dialog by its kind. The page loads this module when the first one is opened. */

import { RollbackDialog } from '../fleet/rollback-dialog.tsx';
import { DiagnoseDialog, RestartDialog, RetryDialog } from '../fleet/site-dialogs.tsx';
import { UndoDialog } from '../history/going-back.tsx';
import { RevertDialog } from '../history/revert-dialog.tsx';
import { AddMachinesDialog } from '../members/add-machines.tsx';
import { AddAddressDialog, InitDialog, LeaveDialog, RenameDialog } from '../members/dialogs-members.tsx';
import { GroupsDialog } from '../members/groups-dialog.tsx';
import { InvitationDialog, InviteDialog } from '../members/invite-dialog.tsx';
import { AcceptJumpDialog } from '../node/dialog-accept-jump.tsx';
import { JoinDialog } from '../node/dialog-join.tsx';
import { SuccessionDialogs } from '../node/dialogs-succession.tsx';
import { ChangeDialog } from './change-dialog.tsx';
import { type OpenDialog, openDialog } from './dialog-state.ts';

export function Dialogs() {
  const open = openDialog.value;
  return open === null || open.kind === 'given' ? null : dialogOf(open);
}

function dialogOf(open: OpenDialog) {
  switch (open.kind) {
    case 'add-machines':
      return <AddMachinesDialog />;
    case 'groups':
      return <GroupsDialog {...open} />;
    case 'undo':
      return <UndoDialog key={JSON.stringify(open)} {...open} />;
    case 'revert':
      return <RevertDialog key={JSON.stringify(open)} {...open} />;
    case 'rollback':
      return <RollbackDialog key={JSON.stringify(open)} {...open} />;
    case 'restart':
      return <RestartDialog app={open.app} member={open.member} />;
    case 'diagnose':
      return <DiagnoseDialog app={open.app} member={open.member} />;
    case 'retry':
      return <RetryDialog app={open.app} member={open.member} />;
    case 'confirm':
      return (
        <ChangeDialog
          title={open.title}
          method={open.method}
          params={() => open.params}
          submit={open.title}
          expects={false}
          said={() => `${open.title}: done.`}
        >
          <p>{open.effect}</p>
        </ChangeDialog>
      );
    case 'init':
      return <InitDialog />;
    case 'join':
      return <JoinDialog />;
    case 'join-instead':
      return <JoinDialog instead />;
    case 'leave':
      return <LeaveDialog />;
    case 'accept-jump':
      return <AcceptJumpDialog />;
    case 'invite':
      return <InviteDialog replaced={open.label} />;
    case 'invitation':
      return <InvitationDialog member={open.member} />;
    case 'add-address':
      return <AddAddressDialog member={open.member} />;
    case 'rename':
      return <RenameDialog member={open.member} />;
    default:
      return <SuccessionDialogs />;
  }
}
