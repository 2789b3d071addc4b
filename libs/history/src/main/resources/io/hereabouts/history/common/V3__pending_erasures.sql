-- An erasure is pending until all of its messages are deleted, which can take many transactions.
ALTER TABLE erasures ADD COLUMN is_pending boolean NOT NULL DEFAULT false;
CREATE INDEX pending_erasures ON erasures (requested, entity) WHERE is_pending;
