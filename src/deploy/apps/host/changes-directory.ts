/**
 * Changes of apps on this machine, with all their state in one directory: `journal/APP.json` with the earlier
 * and the last good files, `ledger/APP.json` with the files that a signed app has written, `copies/APP/` with
 * the blocks of its sources, `packages/APP.json` with the earlier packages, `candidates/` while a check runs,
 * and `overwritten/` for the copies of what people wrote.
 */

import { join, resolve } from 'node:path';
import { openSecretBox } from '../../../node/keys/secret-box/index.ts';
import { fileReason } from '../../../support/files/index.ts';
import type { FileSeals } from '../../ports.ts';
import { type ClosableChanges, createAppChanges } from '../changes/app-changes.ts';
import type { AppChangesParts } from '../changes/task-run.ts';
import { pathsOfCommand } from '../definitions/command-paths.ts';
import { type AppActionsOptions, createAppActions } from './app-actions.ts';
import { type CopiesOptions, openCopies } from './copies-directory.ts';
import { ownCopies } from './copy-file.ts';
import { openJournal } from './journal-directory.ts';
import { openLedger } from './ledger-directory.ts';
import { openPackageNotes } from './packages-directory.ts';
import { ownFiles } from './replace-file.ts';
import { openSeals } from './seals-directory.ts';

export interface OpenChangesOptions
  extends Omit<AppActionsOptions, 'candidates' | 'filesAt'>,
    Pick<AppChangesParts, 'now' | 'warn'> {
  /**
   * Exists, and only this process's user can write it. The key of secrets, `apps.key`, is made there when
   * needed.
   */
  readonly directory: string;
  /** Default: in `seals/` of the directory. */
  readonly seals?: FileSeals;
  /** For the targets of system apps. */
  readonly systemFilesAt?: AppActionsOptions['filesAt'];
  readonly systemCopiesAt?: CopiesOptions['copiesAt'];
}

export function openAppChanges({
  directory,
  seals,
  warn,
  systemFilesAt = () => ownFiles,
  systemCopiesAt = () => ownCopies,
  untrustedPath = () => null,
  ...options
}: OpenChangesOptions): ClosableChanges {
  const candidates = join(directory, 'candidates');
  try {
    options.kept.tidyAll();
  } catch (error) {
    warn('expired copies of overwritten files cannot be deleted', { directory, detail: fileReason(error) });
  }
  // A check's `{{file}}` is this process's own copy.
  const isOfMachine = (path: string) => !path.startsWith(`${resolve(candidates)}/`);
  return createAppChanges({
    runner: options.runner,
    now: options.now,
    actions: createAppActions({ ...options, candidates }),
    systemActions: createAppActions({ ...options, candidates, filesAt: systemFilesAt, untrustedPath }),
    whyUnsafe: (command) =>
      untrustedPath(pathsOfCommand(command, options.path).filter(isOfMachine), command.user),
    journal: openJournal(join(directory, 'journal'), openSecretBox(directory)),
    seals: seals ?? openSeals(join(directory, 'seals')),
    ledger: openLedger(join(directory, 'ledger')),
    packageNotes: openPackageNotes(join(directory, 'packages')),
    copiesOf: (app) =>
      openCopies({
        app,
        searched: options.path,
        directory: join(directory, 'copies', app),
        candidates: resolve(candidates, app),
        kept: options.kept,
        filesAt: systemFilesAt,
        copiesAt: systemCopiesAt,
      }),
    warn,
  });
}
