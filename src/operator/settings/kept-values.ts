/** Which members a value for the grove or a group reaches, and which keep a value of a narrower level. Pure. */
import { ctlStep, isFingerprint, isSealed } from '../../protocol/index.ts';
import type { Payload, Value } from '../../protocol/types.ts';
import { naturalOrder } from '../../text/index.ts';
import { namedMember } from './views.ts';

const notesMax = 10;

/** Their fingerprints. `on` is undefined for the grove. */
export function membersGetting(payload: Payload, name: string, on: string | undefined): readonly string[] {
  const keeping = new Set(narrowerValues(payload, name, on).flatMap((value) => membersOf(payload, value.on)));
  return membersOf(payload, on).filter((fp) => !keeping.has(fp));
}

// i[impl settings.kept-values]
/** A member that is exempt from an app has no release, and gets no note. */
export function keptValueNotes(payload: Payload, name: string, on: string | undefined): readonly string[] {
  const notes = narrowerValues(payload, name, on)
    .filter((value) => value.kind !== 'app' || isSealed(value) || value.value !== '')
    .map(({ kind, on: level = '' }) => {
      const member = isFingerprint(level) ? namedMember(payload, level) : null;
      const unset = ctlStep('grove param unset', name, '--on', member ?? level).text;
      return `${member?.label ?? `The group ${level}`} keeps its own ${kind === 'app' ? 'release' : 'value'}: ${unset} ends that.`;
    })
    .sort(naturalOrder);
  const rest = `So do ${notes.length - notesMax + 1} more: see \`seedling-ctl params --all\`.`;
  return notes.length <= notesMax ? notes : [...notes.slice(0, notesMax - 1), rest];
}

function narrowerValues(payload: Payload, name: string, on: string | undefined): readonly Value[] {
  const members = new Set(membersOf(payload, on));
  return (payload.values ?? []).filter(
    (value) => value.name === name && value.on !== on && (on === undefined || members.has(value.on ?? '')),
  );
}

function membersOf({ members, groups = [] }: Payload, on: string | undefined): readonly string[] {
  if (on === undefined) return members.map(({ fp }) => fp);
  return groups.find(({ name }) => name === on)?.members ?? [on];
}
