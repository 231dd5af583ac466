/**
 * A value that is set on the grove or a group does not reach members that have a value on a more specific
 * level. These pure functions work out which members get the value, and which keep their own.
 */

import { naturalOrder } from '../../../support/text/index.ts';
import { ctlStep, isFingerprint, isSealed } from '../../protocol/index.ts';
import type { Payload, Place, Value } from '../../protocol/types.ts';
import { namedMember } from './views.ts';

/** The fields of a version that determine which member gets which value. */
export type Assignments = Pick<Payload, 'members' | 'groups' | 'values'>;

const notesMax = 10;

/**
 * Suppose that the param `name` is set on the level `on`. Returns the fingerprints of the members that get
 * that value. For the grove's level, `on` is undefined.
 */
export function membersGetting(grove: Assignments, name: string, on: string | undefined): readonly string[] {
  const keeping = new Set(narrowerValues(grove, name, on).flatMap((value) => membersOf(grove, value.on)));
  return membersOf(grove, on).filter((fp) => !keeping.has(fp));
}

/**
 * When a param is set on the level `on`, some members or groups may keep a value of their own that overrides
 * it. This returns a note for each of them.
 *
 * For a signed app, the note warns that they stay on another release. An empty value means that they do not
 * get the app at all, so it needs no note.
 */
export function keptValueNotes(grove: Assignments, name: string, on: string | undefined): readonly string[] {
  const notes = narrowerValues(grove, name, on)
    .filter((value) => value.kind !== 'app' || isSealed(value) || value.value !== '')
    .map(({ kind, on: level = '' }) => {
      const member = isFingerprint(level) ? namedMember(grove, level) : null;
      const unset = ctlStep('grove param unset', name, '--on', member ?? level).text;
      return `${member?.label ?? `The group ${level}`} keeps its own ${kind === 'app' ? 'release' : 'value'}: ${unset} ends that.`;
    })
    .sort(naturalOrder);
  const rest = `So do ${notes.length - notesMax + 1} more: see \`seedling-ctl params --all\`.`;
  return notes.length <= notesMax ? notes : [...notes.slice(0, notesMax - 1), rest];
}

/**
 * After a param was changed on some level, adds notes to the answer about the members and groups that
 * override the new value.
 */
export function withKeptValues<Published extends { readonly notes?: readonly string[] }>(
  published: Published,
  grove: Assignments,
  { name, on }: Place,
): Published {
  const kept = keptValueNotes(grove, name, on);
  return kept.length === 0
    ? published
    : { ...published, notes: [...(published.notes ?? []), ...kept], warnings: kept };
}

function narrowerValues(grove: Assignments, name: string, on: string | undefined): readonly Value[] {
  const members = new Set(membersOf(grove, on));
  return (grove.values ?? []).filter(
    (value) => value.name === name && value.on !== on && (on === undefined || members.has(value.on ?? '')),
  );
}

function membersOf({ members, groups = [] }: Assignments, on: string | undefined): readonly string[] {
  if (on === undefined) return members.map(({ fp }) => fp);
  return groups.find(({ name }) => name === on)?.members ?? [on];
}
