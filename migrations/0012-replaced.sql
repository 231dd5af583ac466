-- Payloads that the grove may have gone on without. A member keeps a row until its leader has settled it, a leader until
-- the lost changes were made again or dismissed. The payloads themselves are in grove_versions or grove_set_aside.
CREATE TABLE grove_replaced (
  sequence INTEGER PRIMARY KEY,
  seq INTEGER NOT NULL,
  hash TEXT NOT NULL UNIQUE,
  state TEXT NOT NULL CHECK (state IN ('doubted', 'left-out', 'claimed', 'undone', 'closed')),
  noticed_at TEXT NOT NULL,
  heard_from TEXT,
  undone_json TEXT
) STRICT;

-- Read after every payload, and mostly empty.
CREATE INDEX grove_replaced_open ON grove_replaced (sequence) WHERE state <> 'closed';
