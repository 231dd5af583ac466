/**
 * The one way of a change of settings to the publisher: the choice of a trial's members, the preview, the refusals that need the
 * members' reports, and the answer. A change is drafted in advance only when one of these needs the result.
 */

import { diffPayloads, listChanges, refuseUnaskedReaders, secretsOf } from '../../protocol/index.ts';
import type { Change, Payload, Refusal, SettingsEdit, Verdict } from '../../protocol/types.ts';
import {
  type Caller,
  type ChangeOptions,
  change,
  type counted,
  namingTheLeader,
  numbered,
} from '../change.ts';
import type { MembersChanged } from '../contract/results.ts';
import { type Refused, refuse } from '../errors.ts';
import { pauseAfter } from '../member-lists.ts';
import { outdatedMembers } from '../outdated-members.ts';
import { refuseBelow } from '../roles.ts';
import { describeReaderChanges, readerNotes } from '../secret-readers.ts';
import { publishedListNotes } from '../signer-notes.ts';
import { emptyRequired, regroupedNotes, unfollowedNames } from './change-effects.ts';
import { mayAssignApps, refuseOlderApps } from './older-apps.ts';
import { mayAddLevels, olderNotes, refuseOlder } from './older-members.ts';
import { planTrial, planUntried, type TryOptions, wantedMembers } from './plan-trial.ts';
import { refuseBadApps } from './signed-values.ts';
import type { NamedMember, Published } from './types.ts';

export interface PublishOptions extends ChangeOptions {
  readonly dry_run?: boolean | undefined;
  /** The caller answers with the readers of its secret, so no note has to name them. */
  readonly showsReaders?: boolean;
}

export interface SettingsOptions extends PublishOptions, TryOptions {}

/** An edit, and the values of its `secrets` in their order. They stay apart, because the edit travels in events. */
export interface PlannedEdit {
  readonly edit: SettingsEdit;
  readonly secretValues: readonly string[];
  /** The id of the running trial, which the same version aborts. */
  readonly aborts?: number;
}

type PublishVerdict = Verdict<Published, Refusal>;

// i[impl settings.one-way]
/** `held`: the payload from which the edit was planned. */
export async function publishSettings(
  call: Caller,
  held: Payload,
  { edit, secretValues, aborts }: PlannedEdit,
  options: SettingsOptions,
): Promise<PublishVerdict> {
  const refusal =
    refuseGuesses(call, edit) ??
    refuseGroupEdits(call, edit) ??
    refuseFirstSecret(call, held, edit, options) ??
    (edit.set?.some(({ kind }) => kind === 'app') ? await refuseBadApps(held, edit) : null);
  if (refusal !== null) return refusal;
  const wanted = { kind: 'settings' as const, ...edit, ...(aborts === undefined ? {} : { aborts }) };
  const members = wantedMembers(held, options);
  if (!members.ok) return members;
  if (members.value === null && !namesFailedParam(call, edit))
    return publishChange(call, wanted, options, { secretValues });
  const after = preview(call, held, wanted, secretValues, options);
  if (!after.ok) return after;
  // A job that applies an unchanged file again has nothing to try.
  if (after.value === null) return publishChange(call, wanted, options, { secretValues });
  const previewed = { change: wanted, held, after: after.value };
  const settled =
    members.value === null
      ? planUntried(call, previewed, options)
      : planTrial(call, previewed, members.value, options);
  if (!settled.ok) return settled;
  return withNotes(
    await publishChange(call, settled.value.change, options, { secretValues }),
    settled.value.notes,
  );
}

function namesFailedParam(
  { control }: Caller,
  { set = [], secrets = [], unset = [] }: SettingsEdit,
): boolean {
  const failed = new Set(control.failedParams());
  return [...set, ...secrets, ...unset].some(({ name }) => failed.has(name));
}

export function withNotes(published: PublishVerdict, notes: readonly string[]): PublishVerdict {
  if (!published.ok || notes.length === 0) return published;
  return { ok: true, value: { ...published.value, notes: [...(published.value.notes ?? []), ...notes] } };
}

/** Publishes any change, and answers with what it changed. `answered`: the node's fields that the answer passes on. */
export function publishChange(
  call: Caller,
  wanted: Change,
  options: ChangeOptions,
  more: { answered: typeof counted },
): Promise<Verdict<Published & MembersChanged, Refusal>>;
export function publishChange(
  call: Caller,
  wanted: Change,
  options: PublishOptions,
  more?: { secretValues?: readonly string[]; answered?: readonly string[] },
): Promise<PublishVerdict>;
export async function publishChange(
  call: Caller,
  wanted: Change,
  options: PublishOptions,
  {
    secretValues = [],
    answered = numbered,
  }: { secretValues?: readonly string[]; answered?: readonly string[] } = {},
): Promise<PublishVerdict> {
  const { control } = call;
  const older = mayAddLevels(wanted) ? await control.olderMembers() : [];
  const withoutApps = mayAssignApps(control, wanted) ? await control.olderMembers('app-kind') : [];
  const held = control.version();
  const isGuarded = older.length + withoutApps.length > 0 && options.force !== true;
  if (options.dry_run === true || isGuarded) {
    if (!held.ok) return held;
    const after = preview(call, held.value, wanted, secretValues, options);
    if (!after.ok) return after;
    const told =
      after.value === null
        ? { changes: [] }
        : describe(call, wanted, held.value, after.value, older, options);
    const refusal =
      isGuarded && after.value !== null
        ? (refuseOlderApps(withoutApps, held.value, after.value) ??
          refuseOlder(older, after.value, told.changes))
        : null;
    if (refusal !== null) return refusal;
    if (options.dry_run === true) return { ok: true, value: { seq: held.value.seq, ...told } };
  }
  const outcome = await change(call, wanted, options, [...answered, 'unchanged'], secretValues);
  if (!outcome.ok) return outcome;
  const { unchanged, ...fields } = outcome.value;
  const seq = Number(fields.seq);
  if (unchanged === true) return { ok: true, value: { ...fields, seq, changes: [] } };
  const after = control.version(seq);
  if (!after.ok) return after;
  // Other changes may have been published while this one waited. After a jump of the number no version is in between.
  const previous = held.ok && held.value.seq === seq - 1 ? held : control.version(seq - 1);
  const before = previous.ok ? previous : held;
  if (!before.ok) return before;
  await pauseAfter(after.value.members);
  const trial = after.value.trial?.id === seq ? { trial: seq } : {};
  return {
    ok: true,
    value: { ...fields, seq, ...trial, ...describe(call, wanted, before.value, after.value, older, options) },
  };
}

// i[impl settings.dry-run]
function preview(
  call: Caller,
  held: Payload,
  wanted: Change,
  secretValues: readonly string[],
  { expect_seq }: ChangeOptions,
): Verdict<Payload | null, Refusal> {
  if (expect_seq !== undefined && expect_seq !== held.seq) {
    const message = `another change came first: the grove is at ${held.seq}, not at ${expect_seq}`;
    return refuse('requirements_invalid', message, { current_seq: held.seq });
  }
  const after = call.control.preview(wanted, secretValues);
  return after.ok ? after : { ok: false, reason: namingTheLeader(call, after.reason) };
}

function describe(
  { control }: Caller,
  wanted: Change,
  before: Payload,
  after: Payload,
  older: readonly NamedMember[],
  { showsReaders = false, dry_run = false, force = false }: PublishOptions,
): Pick<Published, 'changes' | 'unfollowed' | 'empty_required' | 'concerns' | 'notes' | 'new_readers'> {
  const refusal = dry_run ? refuseUnaskedReaders(before, after, wanted, force) : null;
  const readers = describeReaderChanges(before, after, dry_run, refusal);
  const changes = listChanges(diffPayloads(before, after));
  const notes = [
    ...regroupedNotes(control, before, after, changes),
    ...olderNotes(older, { before, after }, changes),
    ...(showsReaders ? [] : readerNotes(before, after)),
    ...(readers.notes ?? []),
    ...publishedListNotes(control, wanted),
    ...(refusal === null ? [] : [`This change would be refused: ${refusal.message}.`]),
  ];
  const concerns = control.changes.concerns(before, after, changes);
  const told = {
    changes,
    ...unfollowedNames(control, before, changes),
    ...emptyRequired(control, after, changes),
    ...(concerns.length > 0 && { concerns }),
  };
  return notes.length === 0 ? told : { ...told, ...readers, notes };
}

// i[impl roles.preview]
/** A dry run tells whether a secret is the present one, so a key that may only read could test guesses. */
export function refuseGuesses({ role = 'admin' }: Caller, { secrets = [] }: SettingsEdit): Refused | null {
  return secrets.length === 0 ? null : refuseBelow('publish', role, 'comparing a secret');
}

// i[impl settings.groups-need-admin]
/** A member that is put into a group can read the group's secrets. */
function refuseGroupEdits(
  { role = 'admin' }: Caller,
  { groups = [], dropGroups = [] }: SettingsEdit,
): Refused | null {
  const names = [...groups.map(({ name }) => name), ...dropGroups];
  return names.length === 0 ? null : refuseBelow('admin', role, `changing groups (${names.join(', ')})`);
}

function refuseFirstSecret(
  call: Caller,
  held: Payload,
  { secrets = [] }: SettingsEdit,
  { force = false }: ChangeOptions,
): Refused | null {
  const isFirst = secrets.some(({ on }) => on === undefined) && secretsOf(held).length === 0;
  return isFirst ? outdatedMembers(call, force, 'accept secrets') : null;
}
