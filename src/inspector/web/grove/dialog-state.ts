/** Which dialog is open: one at a time. */

import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import type { Json, MemberName, MethodName } from '../../contract.ts';
import { membership } from '../data/node.ts';

/** The version that is taken back. */
export type UndoTarget = { readonly seq: number };

export type OpenDialog =
  | { readonly kind: 'choose-standby' | 'no-standby' | 'take-back' | 'take-over' }
  | { readonly kind: 'found-again' | 'recovery-key' }
  | { readonly kind: 'standby' | 'hand-over' | 'revoke'; readonly member: MemberName }
  | { readonly kind: 'given'; readonly dialog: JSX.Element }
  | { readonly kind: 'add-machines' }
  | { readonly kind: 'undo'; readonly target: UndoTarget }
  | { readonly kind: 'restart' | 'diagnose'; readonly app: string; readonly member: MemberName }
  /** Without `app` all apps, and without `member` all members. */
  | { readonly kind: 'retry'; readonly app?: string | undefined; readonly member?: MemberName | undefined }
  /** `advised.on`: a group, the start of a member's fingerprint, or undefined for the whole grove. */
  | {
      readonly kind: 'rollback';
      readonly app: string;
      readonly advised?: { readonly on: string | undefined } | undefined;
    }
  | ({ readonly kind: 'revert' } & RevertTarget)
  /** `version`: a number, or the beginning of the hash of a version that the grove went on without. */
  | { readonly kind: 'revert-one'; readonly version: string }
  | { readonly kind: 'groups'; readonly members: readonly MemberName[]; readonly done?: () => void }
  /** One request, after a question. */
  | {
      readonly kind: 'confirm';
      readonly title: string;
      readonly effect: string;
      readonly method: MethodName;
      readonly params: { readonly [name: string]: Json };
    }
  | {
      readonly kind: 'init' | 'join' | 'join-instead' | 'leave' | 'accept-jump';
    }
  | { readonly kind: 'invite'; readonly label?: string | undefined }
  | { readonly kind: 'rename' | 'invitation' | 'add-address'; readonly member: MemberName };

export type DialogOf<Kind extends OpenDialog['kind']> = OpenDialog & { readonly kind: Kind };

export const openDialog = signal<OpenDialog | null>(null);

/**
 * The version on the screen when the dialog opened. It is kept here, because a sign-in draws the dialog anew.
 */
export const decidedOn = signal(0);

openDialog.subscribe((open) => {
  decidedOn.value = open === null ? 0 : shownVersion();
});

export function shownVersion(): number {
  return membership.peek()?.current_seq ?? 0;
}

// A link in a dialog leads to a view, which the dialog would cover.
addEventListener('hashchange', closeDialog);

export function closeDialog(): void {
  openDialog.value = null;
}

export interface RevertTarget {
  readonly seq: number;
  /** Only these params. */
  readonly names?: readonly string[];
  /** Only the values of these levels. */
  readonly level?: { readonly on?: readonly string[]; readonly on_all?: true };
}

/** From the arguments of an advised `revert`. */
export function revertTarget([seq, ...words]: readonly string[]): RevertTarget {
  const flagAt = words.findIndex((word) => word === '--on' || word === '--on-all');
  if (flagAt === -1) return { seq: Number(seq), names: words };
  const on = words.filter((_, index) => words[index - 1] === '--on');
  return {
    seq: Number(seq),
    names: words.slice(0, flagAt),
    level: { ...(on.length > 0 && { on }), ...(words.includes('--on-all') && { on_all: true }) },
  };
}

export function revertTitle({ seq, names = [] }: RevertTarget): string {
  return `Revert ${names.length === 0 ? '' : `${names.join(', ')} `}to version ${seq}`;
}
