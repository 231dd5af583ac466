-- Values that secret params of an app had before, sealed as in app_params. A command may still print one, and the
-- node can hide only what it knows.
CREATE TABLE app_replaced_secrets (
  id INTEGER PRIMARY KEY,
  app_name TEXT NOT NULL REFERENCES apps (name) ON DELETE CASCADE,
  name TEXT NOT NULL,
  value TEXT NOT NULL
) STRICT;

CREATE INDEX app_replaced_secrets_by_app ON app_replaced_secrets (app_name, id);
