-- The estimated bytes that were written, for history.max-bytes. Existing rows are not counted, so that an upgrade
-- deletes no history.
ALTER TABLE segments ADD COLUMN bytes bigint NOT NULL DEFAULT 0;

-- New messages go to new segments, because a segment is found by its name.
UPDATE segments SET name = name || ' closed ' || id;

-- The estimated bytes of the events and visits, by their hour of arrival.
CREATE TABLE event_sizes (
    arrived ${time} NOT NULL PRIMARY KEY,
    bytes   bigint NOT NULL
);
