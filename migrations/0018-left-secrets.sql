-- Secret values of an app at the time it gave up files, sealed as in app_params. The files stay on the disk, and the next
-- app that renders one must hide what it finds there. `targets` is a JSON array of paths.
CREATE TABLE app_left_secrets (
  id INTEGER PRIMARY KEY,
  targets TEXT NOT NULL,
  app_name TEXT NOT NULL,
  name TEXT NOT NULL,
  value TEXT NOT NULL
) STRICT;
