/**
 * Applies a file while a trial runs. The file says where the grove should end, so it is compared with where the grove is heading.
 * A tried value that the file has too is left to the trial. Any other wish for a tried place contradicts the trial and aborts it,
 * also the wish for the value that is still in force: that is how a commit looks after it was reverted.
 */
import {
  type Accepting,
  accepts,
  allValues,
  byPlace,
  isSameValue,
  isSealed,
  placeKey,
  plainValue,
} from '../../protocol/index.ts';
import type { Payload, Place, Refusal, Result, SecretEdit, Trial, Value } from '../../protocol/types.ts';
import type { Caller } from '../change.ts';
import { placesOnHold, withLeftOut } from './left-out.ts';
import { wantedMembers } from './plan-trial.ts';
import { type PlannedEdit, withoutPlaces } from './planned-edit.ts';
import { publishSettings, refuseGuesses, type SettingsOptions, withNotes } from './publish.ts';
import { trialNotes } from './trial.ts';
import type { Published } from './types.ts';

// i[impl settings.heading]
/** `planned` may unset places that only the trial has. */
export async function publishBesideTrial(
  call: Caller,
  held: Payload,
  planned: PlannedEdit,
  given: SettingsOptions,
): Promise<Result<Published, Refusal>> {
  const { trial } = held;
  if (trial === undefined) return publishSettings(call, held, planned, given);
  const guess = refuseGuesses(call, planned.edit);
  if (guess !== null) return guess;
  const onHold = leftOutByTrial(call, held, trial, planned, given);
  const agreements = agreementsOf(call, held, trial, withoutPlaces(planned, onHold));
  const namesTried = agreements.length > 0;
  // The comparison holds for this version only.
  const options = { ...given, expect_seq: given.expect_seq ?? (namesTried ? held.seq : undefined) };
  if (agreements.includes(false))
    return publishSettings(call, held, insteadOfTrial(held, trial, planned), options);

  const rest = withoutPlaces(planned, [...trial.set, ...trial.unset]);
  const published = await publishSettings(call, held, rest, options);
  if (published.ok) {
    const awaited = namesTried && options.dry_run !== true ? { trial: trial.id } : {};
    const value = withLeftOut({ ...published.value, ...awaited }, held, onHold, []);
    return withNotes({ ok: true, value }, trialNotes(held));
  }
  const { code, details } = published.reason;
  if (code !== 'operation_in_progress' || details?.trial !== trial.id) return published;
  if (options.dry_run === true)
    return previewAfterTrial(call, held, trial, rest, { accept: options.accept, force: options.force });
  return {
    ok: false,
    reason: { ...published.reason, details: { ...details, has_tried_values: namesTried } },
  };
}

// g[impl trial.left-out]
/** The places of the edit that the trial has left out and holds, and that still nobody can try. */
function leftOutByTrial(
  call: Caller,
  held: Payload,
  trial: Trial,
  planned: PlannedEdit,
  options: SettingsOptions,
): readonly Place[] {
  const members = wantedMembers(held, options);
  if (planned.isState !== true || accepts(options, 'untried') || !members.ok || members.value === null)
    return [];
  const change = {
    kind: 'settings' as const,
    ...insteadOfTrial(held, trial, planned).edit,
    aborts: trial.id,
  };
  const after = call.control.preview(change, planned.secretValues);
  // An edit that cannot be previewed gets its refusal when it is published.
  if (!after.ok || after.value === null) return [];
  return placesOnHold(call, { change, held, after: after.value }, members.value);
}

/** For each tried place that the edit names, whether the edit wants the same there as the trial. */
function agreementsOf(
  { control }: Caller,
  held: Payload,
  trial: Trial,
  { edit, secretValues }: PlannedEdit,
): readonly boolean[] {
  const { set = [], secrets = [], unset = [] } = edit;
  const [plain, removed] = [byPlace(set), byPlace(unset)];
  const sealed = byPlace(secrets.map((secret, index) => ({ ...secret, text: secretValues[index] ?? '' })));
  const isSameSecret = (
    { kind, text, for: readers }: SecretEdit & { text: string },
    tried: Value | undefined,
  ) =>
    tried?.kind === kind &&
    isSealed(tried) &&
    control.openSecret(held, tried) === plainValue(kind, text) &&
    (readers === undefined || namedReaders(held, readers) === namedReaders(held, tried.readers));
  const agreesAt = (place: Place, tried?: Value): readonly boolean[] => {
    const [value, secret] = [plain.get(placeKey(place)), sealed.get(placeKey(place))];
    if (value !== undefined)
      return [isSameValue({ ...value, value: plainValue(value.kind, value.value) }, tried)];
    if (secret !== undefined) return [isSameSecret(secret, tried)];
    return removed.has(placeKey(place)) ? [tried === undefined] : [];
  };
  return [
    ...trial.set.flatMap((value) => agreesAt(value, value)),
    ...trial.unset.flatMap((place) => agreesAt(place)),
  ];
}

/** Without the leader and the standbys, which read every secret. Undefined for a secret of all members. */
function namedReaders(
  { leader_fp, standby = [] }: Payload,
  readers: readonly string[] | null | undefined,
): string | undefined {
  const leading = [leader_fp, ...standby.map((next) => next.leader_fp)];
  return readers
    ?.filter((fp) => !leading.includes(fp))
    .sort()
    .join();
}

/** The abort removes the places that only the trial has, so the edit does not unset them. */
function insteadOfTrial(held: Payload, trial: Trial, planned: PlannedEdit): PlannedEdit {
  const [inForce, tried] = [byPlace(allValues(held)), byPlace(trial.set)];
  const unset = (planned.edit.unset ?? []).filter(
    (place) => inForce.has(placeKey(place)) || !tried.has(placeKey(place)),
  );
  return { ...planned, edit: { ...planned.edit, unset }, aborts: trial.id };
}

/** Previews changes that have to wait for the end of the trial. They name no tried place, so its outcome does not alter them. */
async function previewAfterTrial(
  call: Caller,
  held: Payload,
  { id }: Trial,
  rest: PlannedEdit,
  accepting: Accepting,
): Promise<Result<Published, Refusal>> {
  const previewed = await publishSettings(
    call,
    held,
    { ...rest, aborts: id },
    { ...accepting, dry_run: true },
  );
  if (!previewed.ok) return previewed;
  const changes = previewed.value.changes.filter(({ change }) => change !== 'trial-aborted');
  return withNotes({ ok: true, value: { ...previewed.value, changes } }, [
    `These changes have to wait until trial ${id} has ended, which \`--wait\` does.`,
  ]);
}
