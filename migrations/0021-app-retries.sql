-- is_retry_due: the leader has asked for another try of this app, and the try has not begun.
ALTER TABLE apps ADD COLUMN is_retry_due INTEGER NOT NULL DEFAULT 0;
CREATE INDEX apps_retry_due ON apps (name) WHERE is_retry_due;
