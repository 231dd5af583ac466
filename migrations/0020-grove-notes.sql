-- What this node has seen of its grove, and no payload says. src/ports/grove-notes.ts lists the names.
CREATE TABLE grove_notes (
  name TEXT PRIMARY KEY,
  json TEXT NOT NULL
) STRICT, WITHOUT ROWID;

-- Labels that members had. A token gives none of them out again.
CREATE TABLE grove_former_labels (
  id INTEGER PRIMARY KEY,
  label TEXT NOT NULL UNIQUE
) STRICT;

-- An earlier program left the labels in these places. Damaged rows are skipped.
INSERT OR IGNORE INTO grove_former_labels (label)
  SELECT label FROM enrolments
  UNION SELECT json_extract(exposure, '$.label') FROM grove_former_members WHERE json_valid(exposure)
  UNION SELECT json_extract(member.value, '$.label')
    FROM grove_versions,
      json_each(iif(json_valid(CAST(payload AS TEXT)), CAST(payload AS TEXT), '{}'), '$.members') AS member
    WHERE member.type = 'object';
