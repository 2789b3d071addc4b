-- The max-speed of each current geofence collection in km/h, which is infinite for off.
CREATE TABLE max_speeds (
    topic_filter text NOT NULL,
    max_speed    double precision NOT NULL
);
