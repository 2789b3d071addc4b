ALTER TABLE events ADD COLUMN late boolean NOT NULL DEFAULT false;

-- Late events correct the live visits of one entity to one geofence, and replayed visits are compared with them.
CREATE INDEX live_visits ON visits (entity, geofence, entered) WHERE NOT replayed;
