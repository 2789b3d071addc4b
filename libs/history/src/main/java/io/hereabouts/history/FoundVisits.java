package io.hereabouts.history;

import com.google.common.collect.Range;
import io.hereabouts.history.Change.Event;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the table {@code replayed_visits}, with the visits as each replay has found them. An index cannot find the
 * ranges that overlap a time, so each visit has a class that limits its length, and thus how early it can have begun.
 * Stateless.
 */
final class FoundVisits {

    /** The longest visit of each class. The class after these has the longer visits. */
    private static final List<Duration> LENGTHS = List.of(Duration.ofHours(1), Duration.ofDays(1), Duration.ofDays(30));

    /** The class of the visits that have not ended within their replay. */
    private static final int OPEN = -1;

    static final String IS_OPEN = "length_class = " + OPEN;

    /** The number of classes of the visits that have ended. */
    static final int CLASSES = LENGTHS.size() + 1;

    /**
     * A visit as a replay has found it.
     *
     * @param entered before the period of the replay if it has continued the visit of another replay
     * @param exited the last fix so far if the visit is open, or null until the tracker has reported that
     */
    record Found(
            long replay,
            String geofence,
            String collection,
            Instant entered,
            @Nullable Instant exited,
            Instant arrived,
            boolean isOpen) {

        Instant end() {
            return exited == null ? entered : exited;
        }
    }

    private FoundVisits() {}

    /** Stores the visits of replayed {@code enter} and {@code exit} events, apart from those of other replays. */
    static void store(Sql sql, List<Event> events) throws SQLException {
        sql.batch(
                "INSERT INTO replayed_visits VALUES (?, ?, ?, ?, ?, ?, ?, ?)"
                        + " ON CONFLICT (entity, replay, entered, geofence, collection) DO UPDATE SET"
                        + " exited = excluded.exited, arrived = excluded.arrived, length_class = excluded.length_class",
                events,
                change -> {
                    RecordedEvent event = change.details();
                    return Arrays.<@Nullable Object>asList(
                            event.entity(),
                            change.replay(),
                            event.since(),
                            event.geofence(),
                            event.rule(),
                            event.event().equals("exit") ? event.time() : null,
                            change.arrived(),
                            classOf(change));
                });
    }

    private static int classOf(Event change) {
        RecordedEvent event = change.details();
        boolean isOpen = event.event().equals("enter") || ReplayPeriod.OPEN_VISIT.equals(event.reason());
        if (isOpen && change.replay() != ReplayTable.NO_ID) {
            return OPEN;
        }
        Duration length = event.since() == null ? Duration.ZERO : Duration.between(event.since(), event.time());
        return (int) LENGTHS.stream().filter(max -> max.compareTo(length) < 0).count();
    }

    /** Returns for each class how early a visit can begin that lasts until a time. */
    static List<Instant> earliestStarts(Instant time) {
        List<Instant> starts = new ArrayList<>();
        LENGTHS.forEach(length -> starts.add(time.minus(length)));
        starts.add(TimeRange.ALL.from());
        return starts;
    }

    /** Returns the condition for the ended visits of one class that touch some times. The times are SQL expressions. */
    static String touches(int lengthClass, String earliestStart, String from, String to) {
        return "length_class = %d AND entered >= %s AND coalesce(exited, entered) >= %s AND entered <= %s"
                .formatted(lengthClass, earliestStart, from, to);
    }

    /** Returns the ended visits that touch some times, and all open visits. */
    static List<Found> during(Sql sql, String entity, @Nullable String geofence, Range<Instant> times)
            throws SQLException {
        Select open = select(entity, geofence).where(IS_OPEN);
        List<Instant> starts = earliestStarts(times.lowerEndpoint());
        List<Select> ended = IntStream.range(0, CLASSES)
                .mapToObj(each -> select(entity, geofence)
                        .where(
                                touches(each, "?", "?", "?"),
                                starts.get(each),
                                times.lowerEndpoint(),
                                times.upperEndpoint()))
                .toList();
        StringBuilder all = new StringBuilder(open.text());
        List<Object> values = new ArrayList<>(open.parameters());
        for (Select each : ended) {
            all.append(" UNION ALL ").append(each.text());
            values.addAll(each.parameters());
        }
        return read(sql, new Select("*", "(" + all + ") found", values));
    }

    /** Returns the times that the visits without a replay id cover, which have no period. Null if there are none. */
    static @Nullable Range<Instant> timesWithoutId(Sql sql, String entity) throws SQLException {
        List<Instant> times = new ArrayList<>();
        for (String order : List.of("ASC", "DESC")) {
            Select outermost = select(entity, null)
                    .where("replay = ?", ReplayTable.NO_ID)
                    .then("ORDER BY entered " + order + " LIMIT 1");
            read(sql, outermost).forEach(visit -> times.addAll(List.of(visit.entered, visit.end())));
            if (times.isEmpty()) {
                return null;
            }
        }
        return Range.encloseAll(times);
    }

    private static Select select(String entity, @Nullable String geofence) {
        return new Select("replay, geofence, collection, entered, exited, arrived, length_class", "replayed_visits")
                .where("entity = ?", entity)
                .whereGiven("geofence = ?", geofence);
    }

    private static List<Found> read(Sql sql, Select query) throws SQLException {
        return sql.list(
                query,
                row -> new Found(
                        row.getLong(1),
                        row.getString(2),
                        row.getString(3),
                        sql.time(row, 4),
                        sql.optionalTime(row, 5),
                        sql.time(row, 6),
                        row.getInt(7) == OPEN));
    }
}
