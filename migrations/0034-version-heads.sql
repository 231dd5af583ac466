-- A row of grove_versions has these columns after its payload. Without the index, listing the versions reads every payload.
CREATE INDEX grove_version_heads ON grove_versions (seq, signature, received_at);
