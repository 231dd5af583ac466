-- An app has one phase, and its last good state outlives a new definition and a trial.

-- phase_json: an object whose field `is` names the phase. It names generations and holds no value.
ALTER TABLE apps ADD COLUMN phase_json TEXT NOT NULL DEFAULT '{"is":"settled"}';
-- hold_json: {until} while an operator holds the app.
ALTER TABLE apps ADD COLUMN hold_json TEXT;
-- last_good_json: the last good definition and values, secrets sealed. NULL while they are definition_json and the told values.
ALTER TABLE apps ADD COLUMN last_good_json TEXT;
-- tried_params_json: the names of the params whose value came with a trial and was not promoted.
ALTER TABLE apps ADD COLUMN tried_params_json TEXT NOT NULL DEFAULT '[]';
-- prepared: the `prepare` that last succeeded on this machine.
ALTER TABLE apps ADD COLUMN prepared TEXT;
-- checks_json: [{name, passed, exitCode, output}] of the checks and health checks of an operation.
ALTER TABLE app_operations ADD COLUMN checks_json TEXT;

-- g[impl change.upgrade]
UPDATE apps SET hold_json = safety_json ->> 'hold';

UPDATE apps SET phase_json = json_object(
    'is', 'undone',
    'change', json_set(json_remove(safety_json -> 'undone', '$.cause', '$.isInDoubt', '$.templates'), '$.starts', 0),
    'cause', safety_json -> '$.undone.cause',
    'retry', iif(safety_json ->> '$.undone.isInDoubt', 'when-linked', 'never'),
    'templates', safety_json -> '$.undone.templates')
  WHERE safety_json ->> 'undone' IS NOT NULL;

UPDATE apps SET phase_json = json_set(
    CASE safety_json ->> '$.trial.phase'
      WHEN 'changing' THEN json_object('is', 'changing', 'isInherited', safety_json -> '$.trial.isInherited')
      WHEN 'probation' THEN json_object('is', 'probation', 'isRepair', json('false'))
      ELSE json_object('is', 'undoing', 'cause', safety_json -> '$.trial.cause', 'isBad', safety_json -> '$.trial.isBad',
        'failures', held IS NOT NULL)
    END,
    '$.change', json_remove(safety_json -> 'trial', '$.phase', '$.isInherited', '$.cause', '$.isBad'))
  WHERE safety_json ->> 'trial' IS NOT NULL;

-- Confirmed values that a repair or a restore has put on probation, or has undone, are repaired. An app that ever undid a
-- definition or a template is left as it is, because its `apps run` may have been about that.
UPDATE apps SET phase_json = json_object('is', 'repairing', 'change', phase_json -> 'change')
  WHERE phase_json ->> 'is' != 'settled' AND has_good_values = 1 AND told_generation = generation AND owed IN ('drift', 'run')
    AND NOT EXISTS (
      SELECT 1 FROM (
        SELECT reason, lead(reason) OVER (ORDER BY id) AS next_reason FROM app_operations WHERE app_name = apps.name)
      WHERE reason IN ('definition', 'template') AND next_reason = 'undo');

-- A failed undo is tried again, unless an operator cancelled it.
UPDATE apps SET phase_json = json_object('is', 'stopped', 'why', held, 'resumes', json(phase_json))
  WHERE held IS NOT NULL AND (phase_json ->> 'is' NOT IN ('undoing', 'repairing') OR held LIKE '%cancelled by an operator');

ALTER TABLE apps DROP COLUMN safety_json;
ALTER TABLE apps DROP COLUMN held;
