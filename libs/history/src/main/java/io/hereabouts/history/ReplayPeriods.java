package io.hereabouts.history;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.google.common.base.Joiner;
import com.google.common.base.Splitter;
import com.google.common.collect.Lists;
import com.google.common.collect.Range;
import io.hereabouts.history.Change.Period;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.ReplayPeriod.TestedAlarm;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The periods for which replays have evaluated one entity, from the table {@code replay_periods}. The rows without an
 * id have no period, and count as older than all others. Immutable.
 */
final class ReplayPeriods {

    private static final int PERIODS_PER_QUERY = 500;

    private static final String COLUMNS = "replay, first_time, last_time, first_fix, untested, undetected,"
            + " CASE WHEN messages = 0 THEN gaps ELSE '' END, tested";

    private static final TypeReference<Map<String, TestedAlarm>> TESTED = new TypeReference<>() {};

    /**
     * The stored form of a {@link ReplayPeriod}. Both of its ends are inclusive.
     *
     * @param gaps empty unless the entity is a place that has only results of aggregates
     */
    record Evaluated(
            long replay,
            Instant first,
            Instant last,
            List<Long> gaps,
            @Nullable Instant firstFix,
            Set<String> untested,
            Map<String, TestedAlarm> tested,
            Set<String> undetected) {

        /** Returns a period for the rows without an id. */
        static Evaluated withoutId(Instant first, Instant last) {
            return new Evaluated(ReplayTable.NO_ID, first, last, List.of(), first, Set.of(), Map.of(), Set.of());
        }

        Evaluated during(Instant from, Instant to) {
            return new Evaluated(replay, from, to, List.of(), firstFix, untested, tested, undetected);
        }

        /**
         * Splits the period at the gaps in which other replays have events. Any other gap is only the time between two
         * sparse rows, through which the tracker has kept the alarm.
         */
        List<Evaluated> around(List<StoredEvent> events) {
            List<Evaluated> parts = new ArrayList<>();
            Instant start = first;
            for (List<Instant> gap : Lists.partition(Lists.transform(gaps, Instant::ofEpochMilli), 2)) {
                if (events.stream()
                        .anyMatch(event -> event.replay() != replay
                                && event.time().isAfter(gap.getFirst())
                                && event.time().isBefore(gap.getLast()))) {
                    parts.add(during(start, gap.getFirst()));
                    start = gap.getLast();
                }
            }
            parts.add(during(start, last));
            return parts;
        }

        boolean contains(Instant time) {
            return !time.isBefore(first) && !time.isAfter(last);
        }
    }

    /** The periods in the order in which their replays began. */
    private final List<Evaluated> all;

    private final Map<Long, Integer> indexes = new HashMap<>();

    /** The periods with positions in the same order, each from its first fix, after the visits without an id. */
    private final List<Evaluated> withFixes = new ArrayList<>();

    private ReplayPeriods(List<Evaluated> all, @Nullable Range<Instant> withoutId) {
        this.all = all;
        all.forEach(period -> indexes.put(period.replay, indexes.size()));
        if (withoutId != null) {
            withFixes.add(Evaluated.withoutId(withoutId.lowerEndpoint(), withoutId.upperEndpoint()));
        }
        for (Evaluated period : all) {
            if (period.firstFix != null) {
                withFixes.add(period.during(period.firstFix, period.last));
            }
        }
    }

    static ReplayPeriods of(Sql sql, String entity) throws SQLException {
        Select periods = new Select(COLUMNS, "replay_periods")
                .where("entity = ?", entity)
                .then("ORDER BY began, arrived");
        return new ReplayPeriods(sql.list(periods, row -> read(sql, row)), FoundVisits.timesWithoutId(sql, entity));
    }

    private static Evaluated read(Sql sql, ResultSet row) throws SQLException {
        return new Evaluated(
                row.getLong(1),
                sql.time(row, 2),
                sql.time(row, 3),
                gapsOf(row.getString(7)),
                sql.optionalTime(row, 4),
                Set.copyOf(row.getString(5).lines().toList()),
                testedOf(row.getString(8)),
                Set.copyOf(row.getString(6).lines().toList()));
    }

    static List<Long> gapsOf(String text) {
        return Lists.transform(Splitter.on(' ').omitEmptyStrings().splitToList(text), Long::valueOf);
    }

    private static Map<String, TestedAlarm> testedOf(String json) {
        try {
            return json.equals("{}") ? Map.of() : JsonMappers.TOLERANT.readValue(json, TESTED);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("The tested alarms of a stored period are invalid: " + json, e);
        }
    }

    /** Returns the times with positions of the replays that began after a given one, the oldest first. */
    List<Evaluated> laterThan(long replay) {
        int index = indexes.getOrDefault(replay, -1);
        return withFixes.stream()
                .filter(each -> indexes.getOrDefault(each.replay, -1) > index)
                .toList();
    }

    /** Returns the time of a replay's first position; {@link Instant#MIN} if it has no period. */
    Instant startOf(long replay) {
        Integer index = indexes.get(replay);
        return index == null ? Instant.MIN : requireNonNullElse(all.get(index).firstFix, all.get(index).first);
    }

    /** Returns whether the positions of a later replay replace an event that is not of an alarm. */
    boolean isReplaced(StoredEvent event) {
        return laterThan(event.replay()).stream().anyMatch(each -> each.contains(event.time()));
    }

    /** Returns the periods that have tested an alarm or have some of its events, the oldest replay first. */
    List<Evaluated> testing(String rule, List<StoredEvent> events) {
        return all.stream()
                .filter(each -> !each.untested.contains(rule)
                        || events.stream().anyMatch(event -> event.replay() == each.replay))
                .flatMap(each -> each.around(events).stream())
                .toList();
    }

    /** Returns whether any period begins within some times. */
    boolean beginsDuring(Range<Instant> times) {
        return all.stream().anyMatch(each -> times.contains(each.first));
    }

    /**
     * Returns the time at which the positions of another replay follow the last position of a replay. That is the end
     * of its period, unless a gap follows. Returns null if nothing follows, or the replay has no positions.
     */
    @Nullable
    Instant reachOf(long replay) {
        Integer index = indexes.get(replay);
        if (index == null || all.get(index).firstFix == null) {
            return null;
        }
        Instant last = all.get(index).last;
        boolean isCovered = withFixes.stream().anyMatch(each -> each.contains(last) && each.last.isAfter(last))
                || laterThan(replay).stream().anyMatch(each -> each.contains(last));
        return isCovered ? last : nextStartAfter(last);
    }

    /** Returns where the positions of the next period with positions begin; null if there is none. */
    @Nullable
    Instant nextStartAfter(Instant time) {
        return withFixes.stream()
                .map(Evaluated::first)
                .filter(time::isBefore)
                .min(Comparator.naturalOrder())
                .orElse(null);
    }

    /** Returns whether a collection has detected a kind of event during a replay, or else during the next one. */
    boolean detects(long replay, String collection, String event) {
        return !all.isEmpty()
                && !all.get(indexes.getOrDefault(replay, 0)).undetected.contains(collection + "/" + event);
    }

    /** Stores periods. Returns for each entity the times at which they can replace other rows than before. */
    static Map<String, Range<Instant>> store(Sql sql, Collection<Period> periods) throws SQLException {
        Map<String, Range<Instant>> changed = new HashMap<>();
        for (List<Period> some : Lists.partition(List.copyOf(periods), PERIODS_PER_QUERY)) {
            Map<List<Object>, Evaluated> stored = storedOf(sql, some);
            for (Period period : some) {
                changes(stored.get(keyOf(period)), period.details())
                        .forEach(times -> changed.merge(period.entity(), times, Range::span));
            }
        }
        sql.batch(
                "INSERT INTO replay_periods (entity, replay, replay_id, first_time, last_time, began, messages,"
                        + " first_fix, untested, arrived, undetected, gaps, tested) VALUES " + Sql.placeholders(13)
                        + " ON CONFLICT (entity, replay) DO UPDATE SET untested = excluded.untested,"
                        + " tested = excluded.tested, gaps = excluded.gaps, arrived = excluded.arrived, "
                        + String.join(
                                ", ",
                                ReplayTable.extend("replay_periods", "first_time", "<"),
                                ReplayTable.extend("replay_periods", "last_time", ">"),
                                ReplayTable.extend("replay_periods", "messages", ">"),
                                "first_fix = coalesce(excluded.first_fix, replay_periods.first_fix)"),
                periods,
                each -> {
                    ReplayPeriod period = each.details();
                    return Arrays.<@Nullable Object>asList(
                            each.entity(),
                            ReplayTable.keyOf(period.replay()),
                            period.replay(),
                            Instant.ofEpochMilli(period.since()),
                            Instant.ofEpochMilli(period.until()),
                            Instant.ofEpochMilli(period.began()),
                            period.messages(),
                            firstFixOf(period),
                            String.join("\n", period.untested()),
                            each.arrived(),
                            String.join("\n", period.undetected()),
                            Joiner.on(' ').join(period.gaps()),
                            JsonMappers.PLAIN.valueToTree(period.tested()).toString());
                });
        return changed;
    }

    private static @Nullable Instant firstFixOf(ReplayPeriod period) {
        return period.firstFix() == null ? null : Instant.ofEpochMilli(period.firstFix());
    }

    /** Returns the entity and the replay of a period. */
    static List<Object> keyOf(Period period) {
        return List.of(period.entity(), ReplayTable.keyOf(period.details().replay()));
    }

    private static Map<List<Object>, Evaluated> storedOf(Sql sql, List<Period> periods) throws SQLException {
        String listed = "(WITH listed (listed_id, listed_replay) AS (%s) SELECT * FROM listed) wanted %s"
                .formatted(
                        Sql.rows(periods.size(), 2),
                        sql.dialect().joinEach("replay_periods", "entity = listed_id AND replay = listed_replay"));
        List<Object> values =
                periods.stream().flatMap(each -> keyOf(each).stream()).toList();
        Map<List<Object>, Evaluated> stored = new HashMap<>();
        sql.scan(new Select(COLUMNS + ", entity", listed, values), row -> {
            stored.put(List.of(row.getString(9), row.getLong(1)), read(sql, row));
            return true;
        });
        return stored;
    }

    /** Returns whether a period says something new about the times that it has already had. */
    private static boolean differsWithin(Evaluated before, ReplayPeriod after) {
        // An alarm that has not been raised after its delay was not raised at the start either.
        boolean hasPassedDelay = after.tested().values().stream()
                .mapToLong(alarm -> alarm.since() + alarm.delay())
                .anyMatch(due -> due > before.last.toEpochMilli() && due <= after.until());
        return hasPassedDelay
                || !Objects.equals(before.firstFix, firstFixOf(after))
                || !before.gaps.equals(after.messages() == 0 ? after.gaps() : List.of())
                || !before.tested.equals(after.tested())
                || !before.untested.equals(Set.copyOf(after.untested()));
    }

    private static Stream<Range<Instant>> changes(@Nullable Evaluated before, ReplayPeriod after) {
        Instant first = Instant.ofEpochMilli(after.since());
        Instant last = Instant.ofEpochMilli(after.until());
        if (before == null) {
            return Stream.of(Range.closed(first, last));
        }
        if (differsWithin(before, after)) {
            return Stream.of(Range.encloseAll(List.of(first, last, before.first, before.last)));
        }
        return Stream.concat(
                first.isBefore(before.first) ? Stream.of(Range.closed(first, before.first)) : Stream.empty(),
                last.isAfter(before.last) ? Stream.of(Range.closed(before.last, last)) : Stream.empty());
    }
}
