-- The chunks of a report's attachments, as a JSON object by digest.
ALTER TABLE grove_reports ADD COLUMN chunks_json TEXT NOT NULL DEFAULT '{}';
