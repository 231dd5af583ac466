-- What apps can follow besides params: the label of this member, in the form of grove_params.
CREATE TABLE grove_facts (
  name TEXT PRIMARY KEY,
  kind TEXT NOT NULL,
  value TEXT NOT NULL,
  version_seq INTEGER NOT NULL
) STRICT;
