-- A past state has the items of HTTP feeds by their arrival, and not by their own times.

-- A constant of MessageSegment.Kind, which counts only if the segment is not replayed.
ALTER TABLE segments ADD COLUMN kind text NOT NULL DEFAULT 'LIVE';

-- Null in the segments that version 4.1.0 has created.
ALTER TABLE segments ADD COLUMN first_arrived ${time};

-- The arrival of the enter event, once a later event has replaced it in the column arrived.
ALTER TABLE visits ADD COLUMN enter_arrived ${time};

-- SnapshotSearch repeats the expression and the condition of this index.
CREATE INDEX alert_events_by_arrival
ON events (entity, (rule || CASE WHEN replayed THEN '+' ELSE '#' END || coalesce(geofence, '')), arrived, id)
WHERE event IN ('raised', 'cleared', 'silent', 'resumed') AND NOT late;
