-- The visits of a replay are searched by their start, within classes of similar length; see FoundVisits.
ALTER TABLE replayed_visits ADD COLUMN length_class integer NOT NULL DEFAULT 3;
DROP INDEX replayed_visits_by_end;
CREATE INDEX replayed_visits_by_start ON replayed_visits (entity, length_class, entered);
CREATE INDEX replayed_visits_by_geofence ON replayed_visits (entity, geofence, length_class, entered);

-- Finds the live visit that a replayed visit repeats, without passing the other replayed visits.
CREATE INDEX last_live_visit ON visits (entity, geofence, collection, entered) WHERE NOT replayed;

-- The replayed events that must agree with others, which can be far from the times that a replay changes.
CREATE INDEX replayed_dwells ON events (entity, geofence, time) WHERE replayed AND event = 'dwell';
CREATE INDEX replaced_dwells ON replaced_events (entity, geofence, time) WHERE replayed AND event = 'dwell';
CREATE INDEX replayed_alarms ON events (entity, time) WHERE replayed AND event IN ('raised', 'cleared');
CREATE INDEX replaced_alarms ON replaced_events (entity, time) WHERE replayed AND event IN ('raised', 'cleared');

-- Lets a page of visits begin at its cursor, without sorting the table. The entity lets a search for a prefix pass
-- over other visits without reading their rows.
CREATE INDEX visits_by_start ON visits (entered, id, entity);

-- Each batch with results of aggregates asks where their replay begins; see ReplayStarts.
DROP INDEX replay_periods_by_replay;
CREATE INDEX replay_periods_by_start ON replay_periods (replay, first_time);
CREATE INDEX replay_periods_by_arrival ON replay_periods (replay, began);
