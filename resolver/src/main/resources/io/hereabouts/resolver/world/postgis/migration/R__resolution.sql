-- What resolving a neighborhood descriptor needs besides the tables.

-- Earlier versions resolved through temporary tables.
SET LOCAL client_min_messages = warning;
DROP FUNCTION IF EXISTS hereabouts.prepare_session();
DROP FUNCTION IF EXISTS hereabouts.resolve_stage(integer, jsonb, boolean, double precision, boolean);
DROP FUNCTION IF EXISTS hereabouts.collect_references(integer, jsonb);
DROP FUNCTION IF EXISTS hereabouts.predicate(jsonb);

-- An index of places for each category at the top that has a thousand entities or more, of the sixty largest: who looks for a
-- few bus stops in a zone then does not read all that is there. What exists stays. For after many changes; writers wait.
CREATE OR REPLACE FUNCTION hereabouts.index_categories() RETURNS void
    LANGUAGE plpgsql SET client_min_messages = warning AS $$
DECLARE
    category text;
BEGIN
    -- of two at a time one would fail
    LOCK TABLE hereabouts.entity IN SHARE ROW EXCLUSIVE MODE;
    -- an array, as no query may be reading the table by then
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
