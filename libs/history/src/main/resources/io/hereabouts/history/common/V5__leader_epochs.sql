-- Kafka's leader epoch in which next_offset was valid, or -1 if it is unknown. It reveals a log truncation.
ALTER TABLE checkpoints ADD COLUMN leader_epoch integer NOT NULL DEFAULT -1;
