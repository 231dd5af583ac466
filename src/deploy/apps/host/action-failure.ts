/** Builds the error results of built-in actions. */

import { printable } from '../../../node/protocol/index.ts';
import { errorCode, fileReason } from '../../../support/files/index.ts';
import type { ActionFailure, ActionOutcome, Done } from '../../ports.ts';

const shownCharactersMax = 512;

export type Failed = Extract<ActionOutcome<never>, { readonly ok: false }>;

export const succeeded = { ok: true, result: null } as const;

export function failed(kind: ActionFailure['kind'], message: string): Failed {
  return { ok: false, failure: { kind, message: printable(message, shownCharactersMax) } };
}

/** A failure that a user with more rights may not have. */
export function denied(kind: ActionFailure['kind'], message: string): Failed {
  return { ok: false, failure: { ...failed(kind, message).failure, mayLackRights: true } };
}

/** An error of the file system while a file was to be `done`: read, written and so on. */
export function failedFile(error: unknown, done: string, path: string): Failed {
  const code = errorCode(error);
  const message = `${path} cannot be ${done}: ${reasons[code] ?? fileReason(error)}`;
  if (code === 'EACCES' || code === 'EPERM') return denied('not_permitted', message);
  // A sandbox of systemd mounts the machine's directories read-only.
  return code === 'EROFS' ? denied('file', message) : failed('file', message);
}

/** Reasons that read differently for a file that the node writes for an app. */
const reasons: { readonly [code: string]: string | undefined } = {
  ENOENT: 'it, or its directory, does not exist',
  EACCES: 'permission denied: check the owner and mode',
  EPERM: 'permission denied: check the owner and mode',
  ELOOP: 'it is a symbolic link: name the file it leads to',
};

/** Runs `act`, and gives its outcome to `done`, unless cancelled before. Returns the cancel function. */
export function deliver<Result>(act: () => Promise<ActionOutcome<Result>>, done: Done<Result>): () => void {
  let isCancelled = false;
  void act().then((outcome) => {
    if (!isCancelled) done(outcome);
  });
  return () => {
    isCancelled = true;
  };
}
