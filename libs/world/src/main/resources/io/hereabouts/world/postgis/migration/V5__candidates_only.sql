-- The database proposes candidates by their boxes; it decides no relations any more.
SET LOCAL client_min_messages = warning;
ALTER TABLE hereabouts.entity DROP COLUMN undecided, DROP COLUMN puntal;
DROP FUNCTION hereabouts.is_undecided(geometry);
DROP FUNCTION IF EXISTS hereabouts.near_boxes(geometry, double precision);
