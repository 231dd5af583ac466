-- is_restart_due: the leader has asked for a restart of this app, and the restart has not begun.
ALTER TABLE apps ADD COLUMN is_restart_due INTEGER NOT NULL DEFAULT 0;
CREATE INDEX apps_restart_due ON apps (name) WHERE is_restart_due;
