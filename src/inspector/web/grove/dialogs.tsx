/** Shows the open dialog. */

import { Lazy } from '../parts/lazy.tsx';
import { AcceptJumpDialog } from './dialog-accept-jump.tsx';
import { JoinDialog } from './dialog-join.tsx';
import { type OpenDialog, openDialog } from './dialog-state.ts';
import { CreateAppDialog, RemoveAppDialog, SetAppParamDialog } from './dialogs-apps.tsx';
import { MapDialog, UnmapDialog } from './dialogs-mappings.tsx';
import { AddAddressDialog, InitDialog, LeaveDialog, RenameDialog } from './dialogs-members.tsx';
import { SetDialog, UnsetDialog } from './dialogs-params.tsx';
import { InvitationDialog, InviteDialog } from './invite-dialog.tsx';

// Seldom opened, and so no part of the first view.
const loadCreateAppFrom = async () => (await import('./dialog-app-file.tsx')).CreateAppFromDialog;
const loadSeveral = async () => (await import('./dialog-several.tsx')).SeveralDialog;
const loadSuccession = async () => (await import('./dialogs-succession.tsx')).SuccessionDialogs;

// w[impl view.dangerous]
export function Dialogs() {
  const open = openDialog.value;
  return open === null ? null : dialogOf(open);
}

function dialogOf(open: OpenDialog) {
  switch (open.kind) {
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
    case 'set':
      return <SetDialog param={open.param} old={null} />;
    case 'put-back':
      return <SetDialog param={null} old={open.old} />;
    case 'several':
      return <Lazy load={loadSeveral} />;
    case 'unset':
      return <UnsetDialog param={open.param} />;
    case 'map':
      return <MapDialog app={open.app} />;
    case 'unmap':
      return <UnmapDialog mapping={open.mapping} />;
    case 'create-app':
      return <CreateAppDialog />;
    case 'create-app-from':
      return <Lazy load={loadCreateAppFrom} />;
    case 'set-app-param':
      return <SetAppParamDialog app={open.app} param={open.param} />;
    case 'remove-app':
      return <RemoveAppDialog app={open.app} />;
    default:
      return <Lazy load={loadSuccession} />;
  }
}
