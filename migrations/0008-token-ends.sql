-- A token that has ended stays ended, a copied key does not enrol twice, and a restore revives no operator key in silence.

-- left_ms: how long the token had left when the node last noted it; 0 once it has expired, whatever the clock says later.
-- withdrawn_because: NULL when an operator withdrew it.
ALTER TABLE enrolment_tokens ADD COLUMN left_ms INTEGER CHECK (left_ms >= 0);
ALTER TABLE enrolment_tokens ADD COLUMN withdrawn_because TEXT CHECK (withdrawn_because IN ('restored', 'not-leading'));

-- Tokens end in the transaction that ends the leadership, so that no crash and no later return to the lead revives them.
-- g[impl enrolment.leader-only]
CREATE TRIGGER tokens_end_with_role AFTER UPDATE OF role ON grove_membership
WHEN OLD.role = 'leader' AND NEW.role <> 'leader'
BEGIN
  UPDATE enrolment_tokens SET withdrawn_at = strftime('%Y-%m-%dT%H:%M:%SZ'), withdrawn_because = 'not-leading'
  WHERE withdrawn_at IS NULL;
END;

CREATE TRIGGER tokens_end_with_membership AFTER DELETE ON grove_membership
BEGIN
  UPDATE enrolment_tokens SET withdrawn_at = strftime('%Y-%m-%dT%H:%M:%SZ'), withdrawn_because = 'not-leading'
  WHERE withdrawn_at IS NULL;
END;

UPDATE enrolment_tokens SET withdrawn_at = strftime('%Y-%m-%dT%H:%M:%SZ'), withdrawn_because = 'not-leading'
WHERE withdrawn_at IS NULL AND NOT EXISTS (
  SELECT 1 FROM grove_membership WHERE role = 'leader' AND lower(hex(grove_id)) = replace(enrolment_tokens.grove_id, '-', '')
);

-- The random id of the machine that first came to enrol with a key. It outlives the token.
CREATE TABLE enrolled_machines (
  grove_id TEXT NOT NULL,
  fingerprint TEXT NOT NULL CHECK (length(fingerprint) = 64),
  machine_id TEXT NOT NULL,
  PRIMARY KEY (grove_id, fingerprint)
) STRICT;

-- The id that this machine shows when it enrols. It is made for the first request, so an image taken earlier does not contain it.
CREATE TABLE own_machine (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  machine_id TEXT NOT NULL
) STRICT;

-- Operator keys that a restore brought back, until an operator confirms the list.
CREATE TABLE unconfirmed_keys (
  fingerprint TEXT PRIMARY KEY
) STRICT, WITHOUT ROWID;
