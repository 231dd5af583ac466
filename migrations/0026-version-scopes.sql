-- Which values and members each of the last versions touched, if this node published it.
CREATE TABLE grove_version_scopes (
  seq INTEGER PRIMARY KEY,
  signature TEXT NOT NULL,
  scope_json TEXT NOT NULL
) STRICT;
