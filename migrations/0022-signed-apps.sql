-- Apps whose definition comes from the grove. The assigned text is the param app-NAME in grove_params.

-- signed_value: the value of that param from which definition_json was made. NULL for a local app.
ALTER TABLE apps ADD COLUMN signed_value TEXT;
CREATE INDEX apps_signed ON apps (name) WHERE signed_value IS NOT NULL;

-- The helper's answer to an assigned text that the app has not taken: {ok, value} with the definition, or {ok, reason}.
-- seq is the version that assigned the text.
CREATE TABLE app_offers (
  app_name TEXT PRIMARY KEY,
  value TEXT NOT NULL,
  seq INTEGER NOT NULL,
  answer_json TEXT NOT NULL
) STRICT;

-- Values that were set on this machine for a signed app that has ended. The value of a secret param is sealed.
CREATE TABLE app_left_values (
  app_name TEXT NOT NULL,
  name TEXT NOT NULL,
  value TEXT NOT NULL,
  is_secret INTEGER NOT NULL,
  PRIMARY KEY (app_name, name)
) STRICT, WITHOUT ROWID;
