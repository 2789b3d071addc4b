package io.hereabouts.history;

import io.hereabouts.history.HistoryQueries.Presence;
import io.hereabouts.history.StrayFixes.EntityFix;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.geofence.Area;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the entities that had a fix in an area, in one transaction. Not thread-safe.
 *
 * <p>Judging a fix costs a lookup, so only the first and the last fixes of each entity in the area are tested for being
 * stray fixes. These decide whether the entity was there, and from when to when.
 */
final class PresenceSearch {

    /** How many fixes are tested at each end. */
    private static final int FEW = 4;

    /** How many are tested if all of those were stray fixes, as for a van that is parked near the area. */
    private static final int MANY = 1_000;

    private static final Comparator<EntityFix> ORDER = Comparator.comparingLong(EntityFix::time);

    /** The fixes of one entity in the area, which can be added in any order. */
    private static final class Stay {

        private final int perEnd;
        private final Queue<EntityFix> first = new PriorityQueue<>(ORDER.reversed());
        private final Queue<EntityFix> last = new PriorityQueue<>(ORDER);
        private final LongSummaryStatistics between = new LongSummaryStatistics();

        Stay(int perEnd) {
            this.perEnd = perEnd;
        }

        void add(EntityFix fix) {
            first.add(fix);
            if (first.size() > perEnd) {
                last.add(first.remove());
            }
            if (last.size() > perEnd) {
                between.accept(last.remove().time());
            }
        }

        Stream<EntityFix> ends() {
            return Stream.concat(first.stream(), last.stream());
        }

        boolean hasUntestedEnd(Set<EntityFix> strays) {
            return between.getCount() > 0 && (strays.containsAll(first) || strays.containsAll(last));
        }

        LongSummaryStatistics timesWithout(Set<EntityFix> strays) {
            LongSummaryStatistics times = ends().filter(fix -> !strays.contains(fix))
                    .mapToLong(EntityFix::time)
                    .summaryStatistics();
            times.combine(between);
            return times;
        }
    }

    private final Sql sql;
    private final EntityScope scope;
    private final Area area;
    private final TimeRange range;

    PresenceSearch(Sql sql, EntityScope scope, Area area, TimeRange range) {
        this.sql = sql;
        this.scope = scope;
        this.area = area;
        this.range = range;
    }

    /** See {@link HistoryQueries#entities}. */
    HistoryPage<Presence> page(@Nullable String after, int limit) throws SQLException {
        String from = after;
        while (true) {
            NavigableMap<String, Stay> stays = read(null, from, limit + 1, FEW);
            boolean hasMore = stays.size() > limit;
            if (hasMore) {
                stays.pollLastEntry();
            }
            List<Presence> found = presencesOf(stays);
            if (!found.isEmpty() || !hasMore) {
                return new HistoryPage<>(found, hasMore);
            }
            from = stays.lastKey();
        }
    }

    private List<Presence> presencesOf(NavigableMap<String, Stay> stays) throws SQLException {
        Set<EntityFix> strays = straysOf(stays.values());
        List<Presence> found = new ArrayList<>();
        for (var each : stays.entrySet()) {
            LongSummaryStatistics times = each.getValue().timesWithout(strays);
            if (each.getValue().hasUntestedEnd(strays)) {
                Stay stay = Objects.requireNonNull(
                        read(List.of(EntityId.of(each.getKey())), null, 1, MANY).get(each.getKey()));
                times = stay.timesWithout(straysOf(List.of(stay)));
            }
            if (times.getCount() > 0) {
                found.add(new Presence(
                        each.getKey(),
                        Instant.ofEpochMilli(times.getMin()),
                        Instant.ofEpochMilli(times.getMax()),
                        times.getCount()));
            }
        }
        return found;
    }

    private Set<EntityFix> straysOf(Collection<Stay> stays) throws SQLException {
        return StrayFixes.among(sql, stays.stream().flatMap(Stay::ends).toList())
                .keySet();
    }

    /** Returns the stays of the first {@code limit} entities whose ids follow {@code after}. */
    private NavigableMap<String, Stay> read(
            @Nullable List<EntityId> entities, @Nullable String after, int limit, int perEnd) throws SQLException {
        NavigableMap<String, Stay> stays = new TreeMap<>();
        MessageSelection inside = new MessageSelection(range, entities, area, null);
        inside.scan(sql, scope, segment -> true, "entity, replayed", row -> {
            String entity = row.getString(5);
            if ((after == null || entity.compareTo(after) > 0)
                    && (stays.size() < limit || entity.compareTo(stays.lastKey()) <= 0)) {
                LastFix position = new LastFix(
                        row.getDouble(2), row.getDouble(3), sql.time(row, 1).toEpochMilli());
                stays.computeIfAbsent(entity, _ -> new Stay(perEnd))
                        .add(new EntityFix(entity, row.getBoolean(6), position));
                if (stays.size() > limit) {
                    stays.pollLastEntry();
                }
            }
            return true;
        });
        return stays;
    }
}
