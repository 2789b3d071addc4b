-- When the last event with a distance, or the last request to erase the entity, has arrived. The time is null in the
-- rows that version 4.1.0 has written, until a recorder next deletes expired rows.
ALTER TABLE moving_geofences ADD COLUMN last_used ${time};
