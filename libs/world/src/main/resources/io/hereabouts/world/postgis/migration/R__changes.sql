-- Triggers that number the versions of the world model and log the entities that each version changed. The triggers
-- apply to every writer, including users who change hereabouts.entity with their own SQL.
--
-- A transaction gets its version before its first statement that writes to hereabouts.entity, by updating the only row
-- of hereabouts.world. That row stays locked until the commit, so versions are in commit order. The transaction's
-- version is stored in the setting hereabouts.version, which is reset when the transaction ends or is rolled back to an
-- earlier savepoint.
--
-- All writers acquire locks in the same order, so that they do not deadlock: the table hereabouts.entity, then the row
-- of hereabouts.world, then the rows of entities. The triggers that write to other tables run with the privileges of
-- the schema's owner, so a writer needs privileges only on hereabouts.entity.

-- Runs before an update of hereabouts.world.version. Adds the new version to the change log, stores it in the setting
-- hereabouts.version, and notifies listeners. If the version was set by hand instead of incremented by one, the log is
-- cleared, and the new version is marked as having changed everything.
CREATE OR REPLACE FUNCTION hereabouts.number_version() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT AS $$
DECLARE
    by_hand constant boolean := NEW.version <> OLD.version + 1;
BEGIN
    IF NEW.version = OLD.version THEN
        RETURN NEW;
    END IF;
    IF by_hand THEN
        DELETE FROM hereabouts.touched;
        DELETE FROM hereabouts.change;
        NEW.logged := 0;
    END IF;
    INSERT INTO hereabouts.change (version, everything) VALUES (NEW.version, by_hand);
    NEW.logged := NEW.logged + 1;
    PERFORM set_config('hereabouts.version', NEW.version::text, true);
    PERFORM pg_notify('hereabouts_world', '');
    RETURN NEW;
END
$$;

-- Runs before each statement that writes to hereabouts.entity. Increments the world version, unless this transaction
-- has already done so. The transaction's version remains the newest until the commit, because other writers wait.
CREATE OR REPLACE FUNCTION hereabouts.begin_change() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT AS $$
BEGIN
    UPDATE hereabouts.world SET version = version + 1
    WHERE version::text IS DISTINCT FROM current_setting('hereabouts.version', true);
    RETURN NULL;
END
$$;

-- Runs before a row is changed, and sets the entity's version to the version of this transaction. An inserted row gets
-- its version from the column default instead, because a row trigger would prevent COPY from inserting in batches.
CREATE OR REPLACE FUNCTION hereabouts.stamp_entity() RETURNS trigger
    LANGUAGE plpgsql AS $$
BEGIN
    NEW.version := current_setting('hereabouts.version');
    RETURN NEW;
END
$$;

-- Runs before an update that changes only the version of a row, and keeps the old version.
CREATE OR REPLACE FUNCTION hereabouts.keep_stamp() RETURNS trigger
    LANGUAGE plpgsql AS $$
BEGIN
    NEW.version := OLD.version;
    RETURN NEW;
END
$$;

CREATE OR REPLACE FUNCTION hereabouts.has_empty_part(geom geometry) RETURNS boolean
    LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE AS $$
    SELECT EXISTS (SELECT FROM ST_Dump(geom) part WHERE ST_IsEmpty(part.geom))
$$;

-- Returns whether a category is longer than 256 UTF-16 code units, which is how Java measures the length.
CREATE OR REPLACE FUNCTION hereabouts.has_long_category(categories text[]) RETURNS boolean
    LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE AS $$
    SELECT EXISTS (SELECT FROM unnest(categories) category
                   WHERE char_length(regexp_replace(category, '[\U00010000-\U0010ffff]', 'xx', 'g')) > 256)
$$;

-- Returns the reason why an entity is invalid, or NULL if the entity is valid. Applies the rules of the Java classes
-- EntityId, Category and GeometryRules to rows that are written with SQL. The body is a single expression, so that the
-- planner can inline it into the calling query.
CREATE OR REPLACE FUNCTION hereabouts.problem(id text, geom geometry, categories text[]) RETURNS text
    LANGUAGE sql STABLE PARALLEL SAFE AS $$
    SELECT CASE
        WHEN octet_length(id) NOT BETWEEN 1 AND 256
            THEN 'the id has ' || octet_length(id) || ' bytes, expected 1 to 256'
        WHEN id ~ '[\u0001-\u001f\u007f-\u009f]' THEN 'the id has a control character'
        WHEN array_ndims(categories) <> 1 THEN 'the categories are an array of arrays'
        WHEN array_position(categories, NULL) IS NOT NULL THEN 'a category is NULL'
        WHEN array_to_string(categories, '') ~ '[\u0001-\u001f\u007f-\u009f+#]'
            THEN 'a category has a control character, ''+'' or ''#'''
        WHEN '#' || array_to_string(categories, '#') || '#' ~ '[#/][#/]'
            THEN 'a category is empty or has an empty level'
        WHEN octet_length(array_to_string(categories, '')) > 256 AND hereabouts.has_long_category(categories)
            THEN 'a category has more than 256 characters'
        WHEN GeometryType(geom) NOT IN ('POINT', 'LINESTRING', 'POLYGON', 'MULTIPOINT', 'MULTILINESTRING',
                                        'MULTIPOLYGON', 'GEOMETRYCOLLECTION')
            THEN 'geometry of type ' || GeometryType(geom) || ' is not supported'
        WHEN GeometryType(geom) = 'GEOMETRYCOLLECTION' AND ST_NumGeometries(geom) = 0 THEN NULL -- a moving entity
        WHEN ST_IsEmpty(geom) THEN 'geometry is EMPTY'
        WHEN NOT (ST_XMin(geom) >= -180 AND ST_XMax(geom) <= 180 AND ST_YMin(geom) >= -90 AND ST_YMax(geom) <= 90)
            THEN 'a coordinate is outside lon -180..180, lat -90..90, or not finite'
        WHEN NOT ST_IsValid(geom) THEN 'invalid geometry: ' || ST_IsValidReason(geom)
        WHEN GeometryType(geom) NOT IN ('POINT', 'LINESTRING', 'POLYGON') AND hereabouts.has_empty_part(geom)
            THEN 'geometry has an EMPTY part'
    END
$$;

-- Deletes the oldest versions from the change log, until at most hereabouts.world.remembered entries remain. If the
-- newest version alone exceeds that limit, its list of entities is deleted, and it is marked as having changed
-- everything.
CREATE OR REPLACE FUNCTION hereabouts.cut_log() RETURNS void
    LANGUAGE plpgsql AS $$
DECLARE
    newest bigint;
    most   bigint;
    last   bigint;
BEGIN
    SELECT version, remembered INTO newest, most FROM hereabouts.world;
    SELECT max(version) INTO last
    FROM (SELECT version, sum(1 + touched) OVER (ORDER BY version DESC) AS entries FROM hereabouts.change) c
    WHERE entries > most;
    DELETE FROM hereabouts.touched WHERE version <= last;
    DELETE FROM hereabouts.change WHERE version <= last AND version < newest;
    UPDATE hereabouts.change SET touched = 0, everything = true WHERE version <= last;
    UPDATE hereabouts.world SET logged = (SELECT sum(1 + touched) FROM hereabouts.change);
END
$$;

-- Runs after each statement that writes to hereabouts.entity. Rejects the statement if a row is invalid, and otherwise
-- logs the changed entities. An updated row is not logged if its geometry, categories and properties are unchanged.
CREATE OR REPLACE FUNCTION hereabouts.log_change() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT SET jit = off AS $$
DECLARE
    own      constant bigint := current_setting('hereabouts.version');
    most     constant bigint := (SELECT remembered FROM hereabouts.world);
    total    bigint := 0;
    overfull boolean;
    bad      record;
BEGIN
    IF TG_OP IN ('INSERT', 'UPDATE') THEN
        SELECT id, coalesce(hereabouts.problem(id, geom, categories),
                            'the column version is set automatically; omit it from the INSERT') AS problem INTO bad
        FROM new_rows
        WHERE hereabouts.problem(id, geom, categories) IS NOT NULL OR (TG_OP = 'INSERT' AND version <> own)
        LIMIT 1;
        IF FOUND THEN
            RAISE check_violation USING MESSAGE = format('entity %L: %s', bad.id, bad.problem),
                SCHEMA = 'hereabouts', TABLE = 'entity';
        END IF;
    END IF;
    IF (SELECT everything FROM hereabouts.change WHERE version = own) THEN
        RETURN NULL;
    END IF;
    IF TG_OP = 'INSERT' THEN
        INSERT INTO hereabouts.touched
        SELECT own, id, NULL, NULL, categories, geom::box FROM new_rows LIMIT most + 1;
    ELSIF TG_OP = 'UPDATE' THEN
        INSERT INTO hereabouts.touched
        SELECT own, coalesce(o.id, n.id), o.categories, o.geom::box, n.categories, n.geom::box
        FROM old_rows o FULL JOIN new_rows n ON o.id = n.id
        WHERE (o.geom, o.categories, o.properties) IS DISTINCT FROM (n.geom, n.categories, n.properties) LIMIT most + 1;
    ELSIF TG_OP = 'DELETE' THEN
        INSERT INTO hereabouts.touched
        SELECT own, id, categories, geom::box, NULL, NULL FROM old_rows LIMIT most + 1;
    END IF;
    IF TG_OP <> 'TRUNCATE' THEN
        GET DIAGNOSTICS total = ROW_COUNT;
    END IF;
    UPDATE hereabouts.change
    SET touched = touched + total, everything = TG_OP = 'TRUNCATE' OR total > most
    WHERE version = own;
    UPDATE hereabouts.world SET logged = logged + total RETURNING logged > remembered + remembered / 10 INTO overfull;
    IF overfull THEN
        PERFORM hereabouts.cut_log();
    END IF;
    RETURN NULL;
END
$$;

CREATE OR REPLACE TRIGGER number_version BEFORE UPDATE OF version ON hereabouts.world
    FOR EACH ROW EXECUTE FUNCTION hereabouts.number_version();

CREATE OR REPLACE TRIGGER begin_change BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON hereabouts.entity
    FOR EACH STATEMENT EXECUTE FUNCTION hereabouts.begin_change();
-- The geometries are compared as bytes. A dump is restored with an empty search_path, where IS DISTINCT FROM would not
-- find the equality operator of PostGIS.
CREATE OR REPLACE TRIGGER stamp_update BEFORE UPDATE ON hereabouts.entity FOR EACH ROW
    WHEN ((OLD.id, OLD.geom::bytea, OLD.categories, OLD.properties)
          IS DISTINCT FROM (NEW.id, NEW.geom::bytea, NEW.categories, NEW.properties))
    EXECUTE FUNCTION hereabouts.stamp_entity();
CREATE OR REPLACE TRIGGER keep_stamp BEFORE UPDATE ON hereabouts.entity FOR EACH ROW
    WHEN (OLD.version IS DISTINCT FROM NEW.version
          AND (OLD.id, OLD.geom::bytea, OLD.categories, OLD.properties)
              IS NOT DISTINCT FROM (NEW.id, NEW.geom::bytea, NEW.categories, NEW.properties))
    EXECUTE FUNCTION hereabouts.keep_stamp();
CREATE OR REPLACE TRIGGER log_insert AFTER INSERT ON hereabouts.entity
    REFERENCING NEW TABLE AS new_rows FOR EACH STATEMENT EXECUTE FUNCTION hereabouts.log_change();
CREATE OR REPLACE TRIGGER log_update AFTER UPDATE ON hereabouts.entity
    REFERENCING OLD TABLE AS old_rows NEW TABLE AS new_rows
    FOR EACH STATEMENT EXECUTE FUNCTION hereabouts.log_change();
CREATE OR REPLACE TRIGGER log_delete AFTER DELETE ON hereabouts.entity
    REFERENCING OLD TABLE AS old_rows FOR EACH STATEMENT EXECUTE FUNCTION hereabouts.log_change();
CREATE OR REPLACE TRIGGER log_truncate AFTER TRUNCATE ON hereabouts.entity
    FOR EACH STATEMENT EXECUTE FUNCTION hereabouts.log_change();

-- The triggers must also fire in sessions with session_replication_role = replica, such as logical replication.
ALTER TABLE hereabouts.world ENABLE ALWAYS TRIGGER number_version;
ALTER TABLE hereabouts.entity
    ENABLE ALWAYS TRIGGER begin_change,
    ENABLE ALWAYS TRIGGER keep_stamp,
    ENABLE ALWAYS TRIGGER stamp_update,
    ENABLE ALWAYS TRIGGER log_insert,
    ENABLE ALWAYS TRIGGER log_update,
    ENABLE ALWAYS TRIGGER log_delete,
    ENABLE ALWAYS TRIGGER log_truncate;
