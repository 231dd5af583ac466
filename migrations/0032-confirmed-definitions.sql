-- confirmed_json: the marks of the definitions that this machine has confirmed, oldest first.
ALTER TABLE apps ADD COLUMN confirmed_json TEXT;
-- migrates_after: 'restore' or 'retry' while `migrate` is due although the definition may be confirmed.
ALTER TABLE apps ADD COLUMN migrates_after TEXT;
