-- restored_json: the app comes from a backup, and has not worked since.
ALTER TABLE apps ADD COLUMN restored_json TEXT;

-- Release 0.6.0 listed such apps in the note of the restore, once a peer had greeted.
UPDATE apps SET restored_json = json_object('seq', note.json ->> 'seq', 'isOutdated', json('false'))
FROM (SELECT iif(json_valid(json), json, 'null') AS json FROM grove_notes WHERE name = 'restore') AS note
WHERE owed = 'run' AND note.json ->> 'seq' IS NOT NULL AND note.json ->> 'hasRecord' IS NULL AND note.json ->> 'isOver' IS NULL
  AND (note.json ->> 'greeting' IS NULL OR apps.name IN (SELECT value ->> 'app' FROM json_each(note.json, '$.catchUp.lagging')));
