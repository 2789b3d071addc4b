-- The entities that have ever been a moving geofence. A reader who may not read such an entity sees no event or visit
-- at it. The current rules cannot tell that, because a collection may have been changed since.
CREATE TABLE moving_geofences (
    moving_entity ${entity} NOT NULL PRIMARY KEY
);

INSERT INTO moving_geofences SELECT DISTINCT geofence FROM events WHERE distance IS NOT NULL;
