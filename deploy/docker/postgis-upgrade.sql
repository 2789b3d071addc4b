-- Adapts the database to a new image. Compose runs this script with psql at every start, before the servers.

-- Another version of the C library can sort text differently, which would corrupt the indexes on text.
SELECT format('REINDEX DATABASE %I', datname)
FROM pg_database
WHERE datname = current_database() AND datcollversion <> pg_database_collation_actual_version(oid) \gexec

-- The other databases are those that the image has created. They are unused, but would fill the log with warnings.
SELECT format('ALTER DATABASE %I REFRESH COLLATION VERSION', datname)
FROM pg_database
WHERE datcollversion <> pg_database_collation_actual_version(oid) \gexec

SELECT 'ALTER EXTENSION postgis UPDATE'
FROM pg_available_extensions
WHERE name = 'postgis' AND installed_version <> default_version \gexec
