package io.hereabouts.history;

import io.hereabouts.history.Change.Event;
import io.hereabouts.model.event.MessageTime;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Derives the table {@code visits} from the events {@code enter} and {@code exit}. Stateless. */
final class VisitTable {

    private static final String ENTER = "enter";
    private static final String EXIT = "exit";

    /** Selects the live visits of one entity to one geofence. */
    private static final String LIVE_VISITS = " AND entity = ? AND geofence = ? AND collection = ? AND NOT replayed";

    private VisitTable() {}

    /** Applies events, which must be in order for each entity. An exit alone is enough to store its visit. */
    static void apply(Sql sql, List<Event> events) throws SQLException {
        List<Event> inOrder = new ArrayList<>();
        for (Event event : events) {
            if (!List.of(ENTER, EXIT).contains(event.details().event())) {
                continue;
            }
            Instant until = event.until();
            if (until == null) {
                inOrder.add(event);
            } else if (event.details().time().isBefore(until)) {
                store(sql, inOrder);
                inOrder.clear();
                correct(sql, event, until);
            }
        }
        store(sql, inOrder);
    }

    private static void store(Sql sql, List<Event> events) throws SQLException {
        sql.batch("""
                INSERT INTO visits (entity, entered, geofence, collection, replayed, exited, arrived)
                VALUES (?, ?, ?, ?, ?, ?, ?)
                ON CONFLICT (entity, entered, geofence, collection, replayed)
                DO UPDATE SET exited = excluded.exited, arrived = excluded.arrived,
                enter_arrived = coalesce(visits.enter_arrived, visits.arrived), entered = CASE
                    WHEN NOT ? THEN visits.entered
                    WHEN visits.arrived < excluded.exited THEN visits.arrived
                    ELSE excluded.exited END""", events, VisitTable::row);
        List<Event> replayed =
                events.stream().filter(event -> event.details().replayed()).toList();
        FoundVisits.store(sql, replayed);
        deleteIfLive(sql, replayed, event -> row(event).subList(0, 4));
    }

    /**
     * Deletes the replayed visits that repeat a live visit, as those from a device's own log do. The live visits to
     * a geofence do not overlap, so only the last one that begins in time is tested.
     *
     * @param key returns the entity, the time of entering, the geofence and the collection of a visit
     */
    static <T> void deleteIfLive(Sql sql, List<T> visits, Function<T, List<?>> key) throws SQLException {
        sql.batch("""
                DELETE FROM visits WHERE entity = ? AND entered = ? AND geofence = ? AND collection = ? AND replayed
                AND (SELECT live.exited IS NULL OR live.exited > visits.entered FROM visits live
                    WHERE NOT live.replayed AND live.entity = visits.entity
                    AND live.geofence = visits.geofence AND live.collection = visits.collection
                    AND live.entered <= coalesce(visits.exited, visits.entered)
                    AND (live.entered <= visits.entered OR live.entered < visits.exited)
                    ORDER BY live.entered DESC LIMIT 1)""", visits, key);
    }

    private static List<?> row(Event change) {
        RecordedEvent event = change.details();
        Instant exited = event.event().equals(EXIT) ? event.time() : null;
        // If the device has set its clock during the visit, the arrival of the enter event is the better start.
        boolean hasClockJumped = !event.replayed()
                && event.since() != null
                && event.since().plusMillis(MessageTime.MAX_JUMP).isBefore(event.time());
        return Arrays.<@Nullable Object>asList(
                event.entity(),
                event.since(),
                event.geofence(),
                event.rule(),
                event.replayed(),
                exited,
                change.arrived(),
                hasClockJumped);
    }

    /**
     * Applies a late event, which says that the entity was inside or outside from the event's time until the next known
     * fix. The table is thus complete after each late fix, in whichever order these fixes arrive.
     */
    private static void correct(Sql sql, Event change, Instant until) throws SQLException {
        RecordedEvent event = change.details();
        Instant time = event.time();
        if (event.event().equals(EXIT)) {
            // The part of the visit after the gap becomes a visit of its own.
            sql.update(
                    "INSERT INTO visits (entity, entered, geofence, collection, replayed, exited, arrived)"
                            + " SELECT entity, ?, geofence, collection, replayed, exited, arrived FROM visits"
                            + " WHERE entered <= ? AND (exited IS NULL OR exited > ?)" + LIVE_VISITS
                            + " ON CONFLICT DO NOTHING",
                    parameters(event, until, time, until));
            sql.update(
                    "UPDATE visits SET exited = ? WHERE entered <= ? AND (exited IS NULL OR exited > ?)" + LIVE_VISITS,
                    parameters(event, time, time, time));
            return;
        }
        // A visit that begins after the gap now begins earlier, unless the tracker has forgotten one that begins then.
        int extended = sql.update(
                "UPDATE visits SET entered = ? WHERE NOT EXISTS (SELECT 1 FROM visits same WHERE same.entered = ?"
                        + " AND same.entity = visits.entity AND same.geofence = visits.geofence"
                        + " AND same.collection = visits.collection AND NOT same.replayed) AND entered = ?"
                        + LIVE_VISITS,
                parameters(event, time, time, until));
        if (extended == 0) {
            sql.update(
                    "INSERT INTO visits (entered, exited, arrived, entity, geofence, collection, replayed)"
                            + " VALUES (?, ?, ?, ?, ?, ?, false) ON CONFLICT DO NOTHING",
                    parameters(event, time, until, change.arrived()));
        }
    }

    /** Returns the given times, followed by the entity, the geofence and the collection of an event. */
    private static Object[] parameters(RecordedEvent event, Instant... times) {
        return Stream.concat(
                        Stream.of(times),
                        Stream.of(event.entity(), Objects.toString(event.geofence(), ""), event.rule()))
                .toArray();
    }
}
