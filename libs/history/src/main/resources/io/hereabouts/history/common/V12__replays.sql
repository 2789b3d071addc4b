-- A column named replay has the hash of a replay's id, or 0 for the replayed rows without an id and for live events.

-- Only the segments of replays that are created from now on have the column replay.
ALTER TABLE segments ADD COLUMN has_replay_ids boolean NOT NULL DEFAULT false;

-- The replays that have rows in segments, with the range of their event times, and the replays that were undone.
CREATE TABLE replays (
    replay       bigint NOT NULL PRIMARY KEY,
    first_time   ${time},
    last_time    ${time},
    last_arrived ${time} NOT NULL,
    undone       ${time},
    is_pending   boolean NOT NULL DEFAULT false
);

-- The event times for which each replay has evaluated an entity. The untested alarms are separated by line feeds.
CREATE TABLE replay_periods (
    entity     ${entity} NOT NULL,
    replay     bigint NOT NULL,
    replay_id  text NOT NULL,
    first_time ${time} NOT NULL,
    last_time  ${time} NOT NULL,
    began      ${time} NOT NULL,
    messages   bigint NOT NULL,
    has_fixes  boolean NOT NULL,
    untested   text NOT NULL,
    arrived    ${time} NOT NULL,
    PRIMARY KEY (entity, replay)
);
CREATE INDEX replay_periods_by_replay ON replay_periods (replay);

-- The visits as each replay has found them. The replayed rows of visits are what later replays leave of these.
CREATE TABLE replayed_visits (
    entity     ${entity} NOT NULL,
    replay     bigint NOT NULL,
    entered    ${time} NOT NULL,
    geofence   ${entity} NOT NULL,
    collection text NOT NULL,
    exited     ${time},
    arrived    ${time} NOT NULL,
    PRIMARY KEY (entity, replay, entered, geofence, collection)
);
CREATE INDEX replayed_visits_by_arrival ON replayed_visits (arrived);
INSERT INTO replayed_visits SELECT entity, 0, entered, geofence, collection, exited, arrived FROM visits WHERE replayed;

ALTER TABLE events ADD COLUMN replay bigint NOT NULL DEFAULT 0;

-- The replayed events that a later replay has replaced, until that replay is undone.
CREATE TABLE replaced_events (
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
    late           boolean NOT NULL,
    arrived        ${time} NOT NULL,
    excerpt        text,
    payload        text NOT NULL,
    replay         bigint NOT NULL,
    PRIMARY KEY (entity, time, hash)
);
CREATE INDEX replaced_events_by_arrival ON replaced_events (arrived);

-- The range of event times that a request erases, without its end. Both are null if it erases all times.
ALTER TABLE erasures ADD COLUMN first_time ${time};
ALTER TABLE erasures ADD COLUMN end_time ${time};

-- The partitions in which the recorders have reached a request to undo or to erase, for those who wait for it.
CREATE TABLE corrections (
    request         text NOT NULL,
    in_events       boolean NOT NULL,
    topic_partition integer NOT NULL,
    partitions      integer NOT NULL,
    arrived         ${time} NOT NULL,
    PRIMARY KEY (request, in_events, topic_partition)
);
