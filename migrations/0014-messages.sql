-- What an operator said of a version that this node published. A row goes after its version left grove_versions.
CREATE TABLE grove_messages (
  hash TEXT PRIMARY KEY,
  seq INTEGER NOT NULL,
  message TEXT NOT NULL
) STRICT;
