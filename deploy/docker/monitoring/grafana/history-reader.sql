-- Creates the role history_reader, which can read the views of the history and no table. You can run this repeatedly:
--
--   psql -v password=SECRET -v owner=hereabouts -f history-reader.sql DATABASE
--
-- Run it as a superuser. "owner" is the user in the setting world.postgis.user.

DO $$ BEGIN CREATE ROLE history_reader; EXCEPTION WHEN duplicate_object THEN NULL; END $$;
ALTER ROLE history_reader LOGIN PASSWORD :'password' CONNECTION LIMIT 20;
ALTER ROLE history_reader SET default_transaction_read_only = on;
ALTER ROLE history_reader SET statement_timeout = '30s';
ALTER ROLE history_reader SET idle_in_transaction_session_timeout = '1min';
ALTER ROLE history_reader SET temp_file_limit = '1GB';

-- The recorder may create the views later, and an upgrade may replace them.
CREATE SCHEMA IF NOT EXISTS history AUTHORIZATION :"owner";
GRANT USAGE ON SCHEMA history TO history_reader;
ALTER DEFAULT PRIVILEGES FOR ROLE :"owner" IN SCHEMA history GRANT SELECT ON TABLES TO history_reader;
GRANT SELECT ON ALL TABLES IN SCHEMA history TO history_reader;
