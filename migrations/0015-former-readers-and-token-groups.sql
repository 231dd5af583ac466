-- The secrets that a member could read until it left a group, as JSON. The newest rows are kept.
CREATE TABLE grove_former_readers (
  id INTEGER PRIMARY KEY,
  exposure TEXT NOT NULL
) STRICT;

-- Names of groups, separated by commas, which no name contains. NULL: none.
-- group_names: the groups that a machine with this token joins.
-- groups_left_out: those of them that the machine could not join when it came.
ALTER TABLE enrolment_tokens ADD COLUMN group_names TEXT;
ALTER TABLE enrolments ADD COLUMN groups_left_out TEXT;
