/**
 * The users to whom an app's definitions have given its targets.
 *
 * A release may hand a directory to its `owner`, and the release before or after it may name another user, or
 * none. Judged by its own text, that other release could never use the directory. So each `owner` is noted
 * before any step runs, and only from a definition that root has installed or a trusted key has signed. A
 * note grants no rights: a user's directory is only ever used with that user's rights. Notes outlive their
 * app, as its directories do.
 */
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileReason, orElse, replaceFileDurably } from '../../support/files/index.ts';
import type { AppDefinition } from '../apps/rules/app-types.ts';

export interface NotedOwner {
  readonly target: string;
  readonly owner: string;
}

/** The limit for each app. The oldest notes are dropped first. */
const notesMax = 256;

export function ownersIn({ render, user }: AppDefinition): readonly NotedOwner[] {
  return render.flatMap(({ target, owner }) =>
    owner === undefined || owner === user ? [] : { target, owner },
  );
}

export function notesBeyond(
  notes: readonly NotedOwner[],
  known: readonly NotedOwner[],
): readonly NotedOwner[] {
  return notes.filter(
    ({ target, owner }) => !known.some((note) => note.target === target && note.owner === owner),
  );
}

export class NotedOwners {
  readonly #directory: string;

  /** Only this process's user can write `parent`. */
  constructor(parent: string) {
    this.#directory = join(parent, 'owners');
  }

  of(app: string): readonly NotedOwner[] {
    // Most apps have no notes. Damaged notes excuse no directory, and the next task writes them anew.
    return orElse(() => JSON.parse(readFileSync(this.#pathOf(app), 'utf8')) as NotedOwner[], []);
  }

  /** Returns why the owners could not be noted. */
  note(definition: AppDefinition): string | null {
    const [path, known] = [this.#pathOf(definition.name), this.of(definition.name)];
    const added = notesBeyond(ownersIn(definition), known);
    if (added.length === 0) return null;
    try {
      mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
      replaceFileDurably(path, Buffer.from(JSON.stringify([...known, ...added].slice(-notesMax))), 0o600);
      return null;
    } catch (error) {
      return `${path} cannot be written: ${fileReason(error)}`;
    }
  }

  #pathOf(app: string): string {
    return join(this.#directory, `${app}.json`);
  }
}
