-- The runs of an app, in a row, in which the node ended. Null: there is none.
ALTER TABLE apps ADD COLUMN endings_json TEXT;

-- No verdict on an app's health outlives the node's start.
ALTER TABLE apps DROP COLUMN health_json;
