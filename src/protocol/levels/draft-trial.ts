/** Drafts the steps of a trial: its beginning, the question after the bake time, a new start, the promotion and the abort. */
import { assert } from '../assert.ts';
import { bakeSecondsMax } from '../limits.ts';
import { type Refused, refuse } from '../payload/refusal.ts';
import type { Payload, SecretEdit, SettingsEdit, Trial, TrialChange, TrialPlan, Value } from '../types.ts';
import { type Drafting, draftSettings, type EditVerdict, strangerAmong } from './draft-settings.ts';
import { describePlace } from './level-rules.ts';
import { openValue, sealValue } from './level-secrets.ts';
import { concernedMembers } from './member-values.ts';
import { allValues, byPlace, differenceOf, isSealed, placeKey, placeOf } from './places.ts';

// g[impl levels.trial-begins]
/** The edit is drafted in full first, so that a trial never holds a change that would be refused. */
export function beginTrial(
  current: Payload,
  edit: SettingsEdit,
  plan: TrialPlan,
  drafting: Drafting,
): EditVerdict {
  const members = [...new Set(plan.members)].sort();
  const problem = strangerAmong(current, members) ?? bakeProblem(plan.bakeSeconds);
  if (problem !== null) return problem;
  const edited = draftSettings(current, edit, drafting);
  if (!edited.ok || edited.value === null) return edited;
  const promoted = edited.value;
  if (current.trial !== undefined) {
    const message =
      'another trial is running: end it first with `grove trial promote` or `grove trial abort`';
    return refuse('operation_in_progress', message, { trial: current.trial.id });
  }
  if (promoted.groups !== current.groups)
    return refuse(
      'requirements_invalid',
      'a trial changes values only: publish the change of groups first, without --try-on',
    );
  const concerned = new Set(concernedMembers(current, promoted));
  if (!members.some((fp) => concerned.has(fp)))
    return refuse(
      'requirements_invalid',
      'the change gives no member of the trial another value: try it on members that get it',
    );
  const { set, unset } = differenceOf(allValues(current), allValues(promoted));
  const trial: Trial = {
    id: drafting.seq,
    since: drafting.seq,
    members,
    bake_secs: plan.bakeSeconds,
    promotes: plan.promotes,
    set: set.map((value) => forTrial(promoted, value, drafting)),
    unset,
  };
  return { ok: true, value: { ...current, trial } };
}

/** A secret of the grove gets a key of its own, because members outside the trial have the grove key. */
function forTrial(promoted: Payload, value: Value, { sealer }: Drafting): Value {
  if (!isSealed(value) || value.on !== undefined) return value;
  assert(sealer !== undefined, 'a secret is set with a key');
  const opened = openValue(promoted, value, sealer.own);
  assert(opened.ok, 'the leader opens a secret that it just sealed');
  const { name, kind, seq } = value;
  const readers = value.for === undefined ? {} : { readers: value.for.map(({ fp }) => fp) };
  return sealValue(promoted.grove_id, { name, kind, seq, ...readers }, opened.value, sealer);
}

// g[impl levels.trial-steps]
export function stepTrial(
  current: Payload,
  { id, step, bakeSeconds }: TrialChange,
  drafting: Drafting,
): EditVerdict {
  const { trial, ...withoutTrial } = current;
  if (trial?.id !== id)
    return refuse('not_found', `trial ${id} is not running: see \`grove trial\``, { trial: id });
  switch (step) {
    case 'abort':
      return { ok: true, value: withoutTrial };
    case 'promote':
      return promote(withoutTrial, trial, drafting);
    case 'ask':
      return { ok: true, value: { ...current, trial: { ...trial, asked: drafting.seq } } };
    case 'resume': {
      if (trial.members.length === 0)
        return refuse(
          'requirements_invalid',
          'all members of the trial were revoked: run `grove trial abort`, and try the change on others',
        );
      const { asked: _asked, removed: _removed, ...kept } = trial;
      const resumed = { ...kept, since: drafting.seq, bake_secs: bakeSeconds ?? trial.bake_secs };
      return bakeProblem(resumed.bake_secs) ?? { ok: true, value: { ...current, trial: resumed } };
    }
  }
}

/** Secrets keep the number of the trial, so that its members see no new value. */
function promote(current: Payload, trial: Trial, { sealer }: Drafting): EditVerdict {
  const secrets: SecretEdit[] = [];
  const secretValues: string[] = [];
  for (const secret of trial.set.filter(isSealed)) {
    assert(sealer !== undefined, 'a grove with secrets is changed with a key');
    const opened = openValue({ ...current, trial }, secret, sealer.own);
    if (!opened.ok)
      return refuse(
        'requirements_invalid',
        `this leader cannot open ${describePlace(current, secret)}: run \`grove trial abort\`, and set the secret again`,
      );
    secrets.push({
      ...placeOf(secret),
      kind: secret.kind,
      ...(secret.on === undefined ? { for: secret.readers ?? null } : {}),
    });
    secretValues.push(opened.value);
  }
  const set = trial.set.filter((value) => !isSealed(value));
  // A plain value replaces a secret only if the same change unsets the secret.
  const sealed = byPlace(allValues(current).filter(isSealed));
  const replaced = set.filter((value) => sealed.has(placeKey(value))).map(placeOf);
  const edit = { set, secrets, unset: [...trial.unset, ...replaced] };
  const promoted = draftSettings(current, edit, { seq: trial.id, sealer, secretValues });
  return promoted.ok ? { ok: true, value: promoted.value ?? current } : promoted;
}

function bakeProblem(seconds: number): Refused | null {
  if (Number.isInteger(seconds) && seconds >= 0 && seconds <= bakeSecondsMax) return null;
  return refuse(
    'invalid_request',
    `the bake time is a whole number of seconds, at most ${bakeSecondsMax / 86_400} days`,
  );
}
