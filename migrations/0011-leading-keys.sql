-- Leaders and standbys of terms that have ended. Until a recovery some of these keys can take the grove again.
CREATE TABLE grove_leading_keys (
  fingerprint TEXT PRIMARY KEY,
  label TEXT,
  -- The best line that a grant of this key begins; NULL without a grant.
  line TEXT,
  -- The operator said that the machine with this key is destroyed.
  is_destroyed INTEGER NOT NULL CHECK (is_destroyed IN (0, 1))
) STRICT;
