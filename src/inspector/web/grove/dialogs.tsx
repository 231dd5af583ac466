/** Shows the open dialog by its kind. The page loads this module when the first one is opened. */

import { DiagnoseDialog, RestartDialog } from '../fleet/site-dialogs.tsx';
import { AddAddressDialog, InitDialog, LeaveDialog, RenameDialog } from '../members/dialogs-members.tsx';
import { InvitationDialog, InviteDialog } from '../members/invite-dialog.tsx';
import { AcceptJumpDialog } from '../node/dialog-accept-jump.tsx';
import { JoinDialog } from '../node/dialog-join.tsx';
import { Lazy } from '../parts/lazy.tsx';
import { ChangeDialog } from './change-dialog.tsx';
import { type OpenDialog, openDialog } from './dialog-state.ts';
import { RetryDialog } from './retry-dialog.tsx';

const loadAddMachines = async () => (await import('../members/add-machines.tsx')).AddMachinesDialog;
const loadGroups = async () => (await import('../members/groups-dialog.tsx')).GroupsDialog;
const loadUndo = async () => (await import('../history/undo-dialog.tsx')).UndoDialog;
const loadRevert = async () => (await import('../history/revert-dialog.tsx')).RevertDialog;
const loadSuccession = async () => (await import('../node/dialogs-succession.tsx')).SuccessionDialogs;

// w[impl view.dangerous]
export function Dialogs() {
  const open = openDialog.value;
  return open === null || open.kind === 'given' ? null : dialogOf(open);
}

function dialogOf(open: OpenDialog) {
  switch (open.kind) {
    case 'add-machines':
      return <Lazy key={open.kind} load={loadAddMachines} />;
    case 'groups':
      return <Lazy key={open.kind} load={loadGroups} props={open} />;
    case 'undo':
      return <Lazy key={open.kind} load={loadUndo} props={open} />;
    case 'revert':
      return <Lazy key={open.kind} load={loadRevert} props={open} />;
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
      return <InviteDialog />;
    case 'invitation':
      return <InvitationDialog member={open.member} />;
    case 'add-address':
      return <AddAddressDialog member={open.member} />;
    case 'rename':
      return <RenameDialog member={open.member} />;
    default:
      return <Lazy load={loadSuccession} />;
  }
}
