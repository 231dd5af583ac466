-- Changes of apps are judged and undone.

-- safety_json: {trial, undone, hold}, or NULL when there is none of them: the change that waits for its verdict, the change that
-- was undone and is not tried again, and an operator's hold. It names generations and holds no value.
ALTER TABLE apps ADD COLUMN safety_json TEXT;
-- The step and the exit code that last_error is about; NULL where they are unknown.
ALTER TABLE apps ADD COLUMN failed_step TEXT;
ALTER TABLE apps ADD COLUMN failed_exit_code INTEGER;
-- has_good_values: an operation has succeeded, so the told values are the last good ones.
ALTER TABLE apps ADD COLUMN has_good_values INTEGER NOT NULL DEFAULT 0 CHECK (has_good_values IN (0, 1));
-- inherited: the differences that the app's files had when this program first saw them, one a line. They are reported and not
-- repaired. Empty until the first comparison; NULL when there are none.
ALTER TABLE apps ADD COLUMN inherited TEXT;

-- g[impl apps.upgrade]
UPDATE apps SET inherited = '', has_good_values = installed = 1 AND (told_generation > 1 OR EXISTS (
  SELECT 1 FROM app_operations WHERE app_name = apps.name AND state = 'succeeded'));
