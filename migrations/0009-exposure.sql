-- The label of a removed member and the secrets that it could read, as JSON. NULL: not recorded.
ALTER TABLE grove_former_members ADD COLUMN exposure TEXT;
