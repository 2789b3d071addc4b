CREATE EXTENSION IF NOT EXISTS postgis SCHEMA public;

-- This table stays empty, and each segment inherits from it. Unlike a declarative partition, an inheriting table can be
-- created and dropped without an exclusive lock on its parent, so a long query of a user cannot block the recorder.
CREATE TABLE messages (
    entity       ${entity} NOT NULL,
    time         timestamptz NOT NULL,
    hash         bigint NOT NULL,
    kafka_offset bigint NOT NULL,
    arrived      timestamptz NOT NULL,
    lon          double precision,
    lat          double precision,
    replayed     boolean NOT NULL,
    topic        text NOT NULL,
    payload      text,
    raw_payload  bytea
);

-- The views are a public interface; see docs/guides/history.md.
CREATE SCHEMA IF NOT EXISTS history;

CREATE VIEW history.messages AS
SELECT entity, time, topic, lon, lat, ST_SetSRID(ST_MakePoint(lon, lat), 4326)::geometry(Point, 4326) AS location,
       payload::jsonb, raw_payload, replayed, arrived, hash AS id
FROM messages;

CREATE VIEW history.events AS
SELECT id, time, event, rule, entity, geofence, since, lon, lat,
       ST_SetSRID(ST_MakePoint(lon, lat), 4326)::geometry(Point, 4326) AS location, replayed, arrived, payload::jsonb
FROM events;

CREATE VIEW history.visits AS
SELECT entity, geofence, collection, entered, exited AS "left",
       extract(epoch FROM exited - entered)::double precision AS seconds, replayed, id
FROM visits;
