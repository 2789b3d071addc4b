DROP INDEX replay_periods_by_arrival;

-- The other parts of a ReplayPeriod. The gaps are milliseconds separated by spaces, and the tested alarms are JSON.
ALTER TABLE replay_periods ADD COLUMN gaps text NOT NULL DEFAULT '';
ALTER TABLE replay_periods ADD COLUMN tested text NOT NULL DEFAULT '{}';
ALTER TABLE replay_periods ADD COLUMN first_fix ${time};
UPDATE replay_periods SET first_fix = first_time WHERE has_fixes;
ALTER TABLE replay_periods DROP COLUMN has_fixes;

-- The event times that the results of a replay stand for, in pairs of milliseconds; see ResultSpans.
CREATE TABLE result_spans (
    entity    ${entity} NOT NULL,
    aggregate text NOT NULL,
    replay    bigint NOT NULL,
    times     text NOT NULL,
    began     ${time} NOT NULL,
    arrived   ${time} NOT NULL,
    PRIMARY KEY (entity, aggregate, replay)
);
CREATE INDEX result_spans_by_replay ON result_spans (replay);
