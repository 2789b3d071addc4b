-- The events that the collections did not detect during a replay, such as sites/exit, separated by line feeds.
ALTER TABLE replay_periods ADD COLUMN undetected text NOT NULL DEFAULT '';

-- Finds the visits that overlap a range of times.
CREATE INDEX replayed_visits_by_end ON replayed_visits (entity, (coalesce(exited, entered)), entered, geofence);

-- The events that the recorder adds where the period of a replay cuts a visit.
CREATE INDEX edge_events ON events (entity, time) WHERE reason = 'replaced';
