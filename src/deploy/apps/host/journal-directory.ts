/**
 * The journal of each app: its earlier and its last good files, sealed, from which a change is undone also
 * after a crash.
 */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { SecretBox } from '../../../node/ports/index.ts';
import { syncDirectory } from '../../../support/files/index.ts';
import type { AppJournal, JournalEntry } from '../../ports.ts';
import { failed, failedFile } from './action-failure.ts';
import { readIfThere, writePrivately } from './state-files.ts';

export function openJournal(directory: string, secrets: SecretBox): AppJournal {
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
