package io.hereabouts.tracker;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.schemas.avro.StateGeofence;
import java.util.List;

/** Computes from the live speeds of one van which alarms of {@link TrackerSimulationTest} must be raised. */
final class ExpectedAlarms {

    private static final int FOR_SECONDS = 300;

    private long lastTime;
    private long lastUptime;
    private boolean isFast;

    /** Whether a late message may have shown that the van has been fast for longer. */
    private boolean mayBeBackdated;

    private boolean isBandRaised;
    private long fastSinceTime;
    private long fastSinceUptime;

    /** The latest time from which the van counts as fast. A late message can show that it was slow in between. */
    private long surelyFastSinceTime;

    /**
     * Returns the rules of the alarms.
     *
     * @param version a part of all names, so that a new version removes all alarms and adds new ones
     * @param hasCollection whether the collection {@code a} exists
     */
    static String rules(int version, boolean hasCollection) {
        return """
                alarms:
                  fast-%1$d: {topic: 'fleet/#', raise: 'payload.speed > 50'}
                  band-%1$d: {topic: 'fleet/#', raise: 'payload.speed > 70', clear: 'payload.speed < 30'}
                  long-%1$d: {topic: 'fleet/#', raise: 'payload.speed > 50', for: %2$d}
                  %3$szone-%1$d: {topic: 'fleet/#', collection: a, raise: 'payload.speed > 50 && has(geofence.tier)'}
                """.formatted(version, FOR_SECONDS, hasCollection ? "" : "# ");
    }

    /**
     * Applies a live message on the topic filter of the alarms.
     *
     * @param time the event time in milliseconds
     * @param uptime the uptime in seconds at its arrival
     */
    void onSpeed(int speed, long time, long uptime) {
        if (time < lastTime) {
            mayBeBackdated |= isFast && speed > 50;
            if (speed <= 50 && time >= fastSinceTime) {
                surelyFastSinceTime = lastTime;
            }
            return;
        }
        // A second message with the same time also ends the last gap, and so continues the late messages in that gap.
        mayBeBackdated = speed > 50 && (mayBeBackdated || time == lastTime);
        if (speed > 50 && !isFast) {
            fastSinceTime = time;
            surelyFastSinceTime = time;
            fastSinceUptime = uptime;
        }
        lastTime = time;
        lastUptime = uptime;
        isFast = speed > 50;
        isBandRaised = isBandRaised ? speed >= 30 : speed > 70;
    }

    /**
     * Checks the alarms in the latest state.
     *
     * @param haveTimersCaughtUp whether the time to reconnect after the last outage has passed
     */
    void check(EntityState state, int version, long uptime, boolean haveTimersCaughtUp) {
        List<String> raised =
                state.getAlarms().stream().map(StateAlarm::getRule).toList();
        assertThat(raised).allMatch(rule -> rule.endsWith("-" + version));
        assertThat(raised.contains("fast-" + version)).as("fast in %s", state).isEqualTo(isFast);
        assertThat(raised.contains("band-" + version)).as("band in %s", state).isEqualTo(isBandRaised);

        long reported = (lastTime - fastSinceTime) / 1_000;
        long sure = (lastTime - surelyFastSinceTime) / 1_000;
        if (!isFast || (!mayBeBackdated && reported + uptime - fastSinceUptime < FOR_SECONDS)) {
            assertThat(raised).doesNotContain("long-" + version);
        } else if (sure >= FOR_SECONDS || (haveTimersCaughtUp && sure + uptime - lastUptime >= FOR_SECONDS)) {
            assertThat(raised).contains("long-" + version);
        }

        assertThat(state.getGeofences().stream()
                        .filter(visit -> visit.getCollection().equals("a"))
                        .map(StateGeofence::getGeofence))
                .containsAll(state.getAlarms().stream()
                        .filter(alarm -> alarm.getRule().startsWith("zone"))
                        .map(StateAlarm::getGeofence)
                        .toList());
    }
}
