-- What reports say of an app. runs_seq is the version whose values the app was last given, and good_seq the version of its last
-- good values. health_json is the result of its regular health checks, and null before the first one.
ALTER TABLE apps ADD COLUMN runs_seq INTEGER;
ALTER TABLE apps ADD COLUMN good_seq INTEGER;
ALTER TABLE apps ADD COLUMN health_json TEXT;

-- An app that has undone, failed or refused its newest values runs those of its last run that counted.
UPDATE apps SET runs_seq = iif(
  told_generation >= generation
    AND NOT EXISTS (SELECT 1 FROM grove_mapping_progress WHERE app_name = apps.name AND misfit IS NOT NULL),
  (SELECT max(applied_seq) FROM grove_mapping_progress WHERE app_name = apps.name),
  (SELECT grove_seq FROM app_operations AS run
   WHERE app_name = apps.name AND state = 'succeeded' AND grove_seq IS NOT NULL AND run.generation <= apps.told_generation
   ORDER BY id DESC LIMIT 1));
UPDATE apps SET good_seq = runs_seq WHERE last_good_json IS NULL;
