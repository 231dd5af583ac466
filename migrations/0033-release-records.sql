-- On a leader: the releases that each app has had at each place. src/fleet/releases describes the JSON.
-- The row without an app says which version the records have reached. It is in this table so that damage loses both together.
CREATE TABLE grove_release_records (
  app TEXT PRIMARY KEY,
  -- Of an app that is set nowhere: the version that last changed its record.
  ended_seq INTEGER,
  json TEXT NOT NULL
) STRICT, WITHOUT ROWID;

-- The signed texts of the recorded releases, which outlive the history.
CREATE TABLE grove_release_texts (
  app TEXT NOT NULL,
  digest TEXT NOT NULL,
  value TEXT NOT NULL,
  PRIMARY KEY (app, digest)
) STRICT, WITHOUT ROWID;
