-- What reports say of an app. runs_seq is the version whose values the app was last given, and good_seq the version of its last
-- good values. health_json is the result of its regular health checks, and null before the first one.
ALTER TABLE apps ADD COLUMN runs_seq INTEGER;
ALTER TABLE apps ADD COLUMN good_seq INTEGER;
ALTER TABLE apps ADD COLUMN health_json TEXT;

UPDATE apps SET runs_seq = (SELECT max(applied_seq) FROM grove_mapping_progress WHERE app_name = apps.name)
WHERE told_generation >= generation;
UPDATE apps SET good_seq = runs_seq WHERE last_good_json IS NULL;
