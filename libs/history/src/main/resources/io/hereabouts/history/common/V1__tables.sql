-- The tables that PostgreSQL and SQLite have in common. Each Dialect supplies the types in the placeholders.

-- Each topic filter that has ever been recorded. The rule is null after it was removed.
CREATE TABLE recordings (
    topic_filter   text PRIMARY KEY,
    rule           text,
    keep_days      integer NOT NULL,
    expired_before ${time} NOT NULL
);

-- How far each topic filter is recorded in each partition. A Kafka topic that is created again has a new id.
CREATE TABLE checkpoints (
    topic_id        text NOT NULL,
    topic_partition integer NOT NULL,
    topic_filter    text NOT NULL,
    partitions      integer NOT NULL,
    next_offset     bigint NOT NULL,
    began           ${time} NOT NULL,
    watermark       ${time} NOT NULL,
    PRIMARY KEY (topic_id, topic_partition, topic_filter)
);

-- The periods of which Kafka has deleted records before they were recorded.
CREATE TABLE gaps (
    topic_filter text NOT NULL,
    began        ${time} NOT NULL,
    ended        ${time} NOT NULL
);

-- The requests to erase the history of an entity, or of all entities with a prefix. They expire with the events.
CREATE TABLE erasures (
    requested ${time} NOT NULL,
    entity    ${entity} NOT NULL,
    is_prefix boolean NOT NULL,
    PRIMARY KEY (requested, entity, is_prefix)
);

-- One row for each table messages_<id>. The topic filters are separated by line feeds.
CREATE TABLE segments (
    id            ${serial},
    topic_filters text NOT NULL,
    replayed      boolean NOT NULL,
    name          text NOT NULL UNIQUE,
    first_time    ${time} NOT NULL,
    last_time     ${time} NOT NULL,
    last_arrived  ${time} NOT NULL
);

CREATE TABLE events (
    id             ${serial},
    entity         ${entity} NOT NULL,
    time           ${time} NOT NULL,
    hash           bigint NOT NULL,
    publication_id text NOT NULL,
    event          text NOT NULL,
    rule           text NOT NULL,
    geofence       ${entity},
    since          ${time},
    lon            double precision,
    lat            double precision,
    distance       double precision,
    reason         text,
    replayed       boolean NOT NULL,
    arrived        ${time} NOT NULL,
    excerpt        text,
    payload        text NOT NULL,
    UNIQUE (entity, time, hash)
);
CREATE INDEX events_by_time ON events (time, id);
CREATE INDEX events_by_geofence ON events (geofence, time);
CREATE INDEX events_by_rule ON events (rule, event, time);
CREATE INDEX events_by_arrival ON events (arrived);
CREATE INDEX replayed_events ON events (time) WHERE replayed;

CREATE TABLE visits (
    id         ${serial},
    entity     ${entity} NOT NULL,
    entered    ${time} NOT NULL,
    geofence   ${entity} NOT NULL,
    collection text NOT NULL,
    replayed   boolean NOT NULL,
    exited     ${time},
    arrived    ${time} NOT NULL,
    UNIQUE (entity, entered, geofence, collection, replayed)
);
CREATE INDEX visits_by_geofence ON visits (geofence, entered);
CREATE INDEX visits_by_arrival ON visits (arrived);
