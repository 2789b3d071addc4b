-- Functions that support the resolution of neighborhood descriptors.

-- Creates a partial spatial index for each of the 60 largest top-level categories that have at least 1,000 entities.
-- With such an index, a search for a few bus stops in a zone does not read all other entities in that zone. Existing
-- indexes are kept. Call this function after large changes. Writers are blocked until the calling transaction ends.
CREATE OR REPLACE FUNCTION hereabouts.index_categories() RETURNS void
    LANGUAGE plpgsql SET client_min_messages = warning AS $$
DECLARE
    category text;
BEGIN
    -- The lock serializes concurrent calls, because one of two calls that create the same index would fail.
    LOCK TABLE hereabouts.entity IN SHARE ROW EXCLUSIVE MODE;
    -- The categories are collected into an array first, because CREATE INDEX fails while a query reads the table.
    FOREACH category IN ARRAY ARRAY(
        SELECT selector FROM hereabouts.entity, unnest(selectors) selector WHERE strpos(selector, '/') = 0
        GROUP BY selector HAVING count(*) >= 1000 ORDER BY count(*) DESC LIMIT 60)
    LOOP
        EXECUTE format('CREATE INDEX IF NOT EXISTS %I ON hereabouts.entity USING gist (geom) WHERE %L = ANY (selectors)',
                       'entity_geom_' || md5(category), category);
    END LOOP;
    ANALYZE hereabouts.entity;
END
$$;
