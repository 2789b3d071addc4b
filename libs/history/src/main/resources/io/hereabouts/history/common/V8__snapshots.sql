-- Only the segments that are created from now on have the column shape. They also have other names, so that
-- a recorder of version 4.0.0 never writes to them.
ALTER TABLE segments ADD COLUMN has_shapes boolean NOT NULL DEFAULT false;

-- These indexes find the last event of each alarm and silence rule, and the last visit to a geofence, before a time.
-- SnapshotSearch repeats their expressions.
CREATE INDEX alert_events
ON events (entity, (rule || CASE WHEN replayed THEN '+' ELSE '#' END || coalesce(geofence, '')), time, id)
WHERE event IN ('raised', 'cleared', 'silent', 'resumed');

CREATE INDEX visits_by_entity_and_geofence ON visits (entity, geofence, entered);
DROP INDEX live_visits;

-- When the tracker has forgotten an entity, or all entities with a prefix, because a user or a feed has removed them.
CREATE TABLE removals (
    is_prefix boolean NOT NULL,
    entity    ${entity} NOT NULL,
    arrived   ${time} NOT NULL,
    PRIMARY KEY (is_prefix, entity, arrived)
);
CREATE INDEX removals_by_arrival ON removals (arrived);
