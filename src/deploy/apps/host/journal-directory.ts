/**
 * Changes of apps on this machine, with all their state in one directory: `journal/APP.json` with the earlier
 * and the last good files, `ledger/APP.json` with the files that a signed app has written, `copies/APP/` with the blocks
 * of its sources, `packages/APP.json` with the earlier packages, `candidates/` while a check runs, and `overwritten/` for the copies of what people wrote.
 */

import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import * as z from 'zod';
import { fileReason, hashOf, orElse, replaceFileDurably, syncDirectory } from '../../../files/index.ts';
import { openSecretBox } from '../../../keys/secret-box/index.ts';
import type { SecretBox } from '../../../ports/index.ts';
import type {
  AppFileRow,
  AppJournal,
  FileLedger,
  FileSeals,
  JournalEntry,
  LedgerFile,
  PackageNote,
  PackageNotes,
} from '../../ports.ts';
import { type ClosableChanges, createAppChanges } from '../changes/app-changes.ts';
import type { AppChangesParts } from '../changes/task-run.ts';
import { pathsOfCommand } from '../definitions/command-paths.ts';
import { failed, failedFile } from './action-failure.ts';
import { type AppActionsOptions, createAppActions } from './app-actions.ts';
import { type CopiesOptions, openCopies } from './copies-directory.ts';
import { ownCopies } from './copy-file.ts';
import { ownFiles } from './replace-file.ts';

export interface OpenChangesOptions
  extends Omit<AppActionsOptions, 'candidates' | 'filesAt'>,
    Pick<AppChangesParts, 'now' | 'warn'> {
  /** Exists, and only this process's user can write it. The key of secrets, `apps.key`, is made there when needed. */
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

function entrySchema() {
  const values = z.record(z.string(), z.string().nullable());
  const rights = { mode: z.int(), uid: z.int().exactOptional(), gid: z.int().exactOptional() };
  const files = z.array(
    z.object({
      target: z.string(),
      isLost: z.boolean(),
      isForeign: z.boolean().exactOptional(),
      isCopy: z.boolean().exactOptional(),
      content: z
        .union([
          z.object({
            size: z.int(),
            blocks: z.array(z.string()),
            link: z.string().exactOptional(),
            ...rights,
          }),
          z.object({ bytes: z.string().transform((text) => Buffer.from(text, 'base64')), ...rights }),
        ])
        .nullable(),
    }),
  );
  const fileSet = z.object({ values, files, lacksCopies: z.literal(true).optional() }).optional();
  return z.object({
    phase: z.enum(['replacing', 'placed', 'undone']),
    earlier: files,
    earlierDirectories: z.array(z.object({ path: z.string(), ...rights })).optional(),
    wasUnreadable: z.boolean().optional(),
    earlierUnits: z
      .array(z.object({ unit: z.string(), enablement: z.string(), wasRunning: z.boolean() }))
      .optional(),
    tried: values.nullable(),
    placed: fileSet,
    good: fileSet,
    earlierInvocation: z.string().optional(),
    untoldStart: z.string().optional(),
    isServiceBack: z.boolean().optional(),
  });
}

function openJournal(directory: string, secrets: SecretBox): AppJournal {
  const pathOf = (app: string) => join(directory, `${app}.json`);
  // No param has this name, so an entry cannot be passed off as a value.
  const placeOf = (app: string) => ({ app, param: '.journal' });
  return {
    read(app) {
      try {
        const text = readIfThere(pathOf(app));
        if (text === null) return { ok: true, result: null };
        const opened = text.startsWith('{')
          ? ({ ok: true, value: text } as const)
          : secrets.open(text, placeOf(app));
        if (!opened.ok) return failed('file', `${pathOf(app)} cannot be read: ${opened.reason.message}`);
        return { ok: true, result: entrySchema().parse(JSON.parse(opened.value)) };
      } catch (error) {
        const isDamaged = error instanceof SyntaxError || error instanceof z.ZodError;
        return isDamaged
          ? failed('file', `${pathOf(app)} is damaged`)
          : failedFile(error, 'read', pathOf(app));
      }
    },
    write({ name, params }, entry) {
      const path = pathOf(name);
      try {
        if (entry !== null) {
          const text = encode(entry);
          // Every entry is sealed: an earlier file may hold a secret that the definition no longer has.
          const sealed = secrets.seal(text, placeOf(name));
          // A key that cannot be used stops only the apps that have a secret.
          if (!sealed.ok && params.some(({ secret }) => secret))
            return failed('file', `${path} cannot be written: ${sealed.reason.message}`);
          writePrivately(path, sealed.ok ? sealed.value : text);
        } else if (existsSync(path)) {
          rmSync(path);
          syncDirectory(directory);
        }
        return { ok: true, result: null };
      } catch (error) {
        return failedFile(error, 'written', path);
      }
    },
  };
}

function encode({ earlier, placed, good, ...entry }: JournalEntry): string {
  const encoded = (files: JournalEntry['earlier']) =>
    files.map(({ content, ...file }) => ({
      ...file,
      content:
        content === null || 'blocks' in content
          ? content
          : { ...content, bytes: Buffer.from(content.bytes).toString('base64') },
    }));
  return JSON.stringify({
    ...entry,
    earlier: encoded(earlier),
    placed: placed && { ...placed, files: encoded(placed.files) },
    good: good && { ...good, files: encoded(good.files) },
  });
}

function openPackageNotes(directory: string): PackageNotes {
  const pathOf = (app: string) => join(directory, `${app}.json`);
  return {
    apps: () => appsIn(directory),
    read(app) {
      try {
        return { ok: true, result: JSON.parse(readIfThere(pathOf(app)) ?? '{}') as PackageNote };
      } catch (error) {
        return failedFile(error, 'read', pathOf(app));
      }
    },
    write(app, note) {
      try {
        writePrivately(pathOf(app), JSON.stringify(note));
        return { ok: true, result: null };
      } catch (error) {
        return failedFile(error, 'written', pathOf(app));
      }
    },
  };
}

function openSeals(directory: string): FileSeals {
  const pathOf = (app: string) => join(directory, `${app}.json`);
  const files = (app: string) => JSON.parse(readIfThere(pathOf(app)) ?? '[]') as readonly AppFileRow[];
  return {
    files,
    saveFile(app, file) {
      const before = files(app);
      const known = before.find(({ target }) => target === file.target);
      if (known?.seal === file.seal && known.madeFrom === file.madeFrom) return;
      writePrivately(pathOf(app), JSON.stringify([...before.filter((other) => other !== known), file]));
    },
  };
}

// g[impl copies.work]
/**
 * `APP.json` has all entries as they once were, and each line of `APP.log` the changes of one later write. A line begins with the hash
 * of that `APP.json`, so the lines that a crash leaves beside a newer one do not count.
 */
export function openLedger(directory: string): FileLedger {
  const stored = (app: string) => {
    const [path, logPath] = [join(directory, `${app}.json`), join(directory, `${app}.log`)];
    const whole = existsSync(path) ? readFileSync(path) : Buffer.from('[]');
    return { path, logPath, whole, hash: hashOf(whole), log: readIfThere(logPath) ?? '' };
  };
  return {
    apps: () => appsIn(directory),
    read(app) {
      const { whole, hash, log } = stored(app);
      const changes = new Map(
        log
          .split('\n')
          .filter((line) => line.startsWith(hash))
          .flatMap((line) => listIn<[string, LedgerFile | null]>(line.slice(hash.length))),
      );
      const unchanged = listIn<LedgerFile>(whole.toString()).filter(({ target }) => !changes.has(target));
      return [...unchanged, ...changes.values()].filter((file) => file !== null);
    },
    write(app, files, changes) {
      const { path, logPath, whole, hash, log } = stored(app);
      if (
        changes === undefined ||
        changes.size > files.length * logShareMax ||
        log.length > whole.length * logShareMax
      ) {
        writePrivately(path, JSON.stringify(files));
        return rmSync(logPath, { force: true });
      }
      appendFileSync(logPath, `\n${hash}${JSON.stringify([...changes])}`, { mode: 0o600, flush: true });
      if (log === '') syncDirectory(directory);
    },
  };
}

/** Of a ledger's size. */
const logShareMax = 0.25;

function listIn<Item>(text: string): readonly Item[] {
  // An app deletes no file whose entry is damaged, which is safe.
  return orElse(() => JSON.parse(text) as readonly Item[], []);
}

function appsIn(directory: string): readonly string[] {
  const names = existsSync(directory) ? readdirSync(directory) : [];
  return names.flatMap((name) => /^(.+)\.json$/.exec(name)?.[1] ?? []);
}

export function readIfThere(path: string): string | null {
  return orElse(() => readFileSync(path, 'utf8'), null, 'ENOENT');
}

function writePrivately(path: string, text: string): void {
  const made = mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  if (made !== undefined) syncDirectory(dirname(made));
  replaceFileDurably(path, Buffer.from(text), 0o600);
}
