/** Which dialog is open: one at a time. */
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import type { Json, MemberRow } from '../../contract.ts';
import type { App, Mapping, Member, Param } from '../data/node.ts';
import type { AppParamShown } from './app-fields.ts';

/** What a parameter was once. */
export interface OldValue {
  readonly name: string;
  readonly kind: string;
  readonly value: string;
  /** The version that replaced it. */
  readonly seq: number;
}

/** The dialogs of `dialogs-succession.tsx`. */
export type SuccessionDialog =
  | {
      readonly kind:
        | 'choose-standby'
        | 'no-standby'
        | 'take-back'
        | 'take-over'
        | 'found-again'
        | 'recovery-key';
    }
  | { readonly kind: 'standby' | 'hand-over' | 'revoke'; readonly member: Member };

export type OpenDialog =
  | SuccessionDialog
  | { readonly kind: 'given'; readonly dialog: JSX.Element }
  | { readonly kind: 'add-machines' }
  | { readonly kind: 'undo'; readonly seq: number }
  | { readonly kind: 'groups'; readonly members: readonly MemberRow[]; readonly done?: () => void }
  /** One request that publishes nothing, after a question. */
  | {
      readonly kind: 'confirm';
      readonly title: string;
      readonly effect: string;
      readonly method: string;
      readonly params: { readonly [name: string]: Json };
    }
  | {
      readonly kind:
        | 'init'
        | 'join'
        | 'join-instead'
        | 'leave'
        | 'accept-jump'
        | 'create-app'
        | 'create-app-from'
        | 'invite'
        | 'several';
    }
  | { readonly kind: 'rename' | 'invitation' | 'add-address'; readonly member: Member }
  | { readonly kind: 'set'; readonly param: Param | null }
  | { readonly kind: 'put-back'; readonly old: OldValue }
  | { readonly kind: 'unset'; readonly param: Param }
  | { readonly kind: 'map'; readonly app: string | null }
  | { readonly kind: 'unmap'; readonly mapping: Mapping }
  | { readonly kind: 'set-app-param'; readonly app: string; readonly param: AppParamShown }
  | { readonly kind: 'remove-app'; readonly app: App };

export const openDialog = signal<OpenDialog | null>(null);

export function showDialog(dialog: JSX.Element): void {
  openDialog.value = { kind: 'given', dialog };
}

// A link in a dialog leads to a view, which the dialog would cover.
addEventListener('hashchange', closeDialog);

export function closeDialog(): void {
  openDialog.value = null;
}
