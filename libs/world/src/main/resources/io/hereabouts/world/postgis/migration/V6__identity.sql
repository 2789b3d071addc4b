-- Identifies this world model, under any address of the database and in its backups.
ALTER TABLE hereabouts.world ADD COLUMN identity uuid NOT NULL DEFAULT gen_random_uuid();
