package io.hereabouts.connectors.source.feed;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.mqtt.ClearedContent;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.NewPlace;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The next publication of a listed item. Times are milliseconds since 1970.
 *
 * @param payload the item's JSON, with {@code null} for each field that the item has lost
 * @param fields the fields that the item has, followed by those that it has lost
 * @param outdatedFields the fields that only this outdated version of the item has
 */
record ItemUpdate(ItemTimes times, FeedMark mark, String payload, List<String> fields, List<String> outdatedFields) {

    /**
     * The number of lost fields for which later publications repeat {@code null}. One {@code null} is not enough,
     * because a tracker ignores it if the item's time has gone back.
     */
    private static final int MAX_REPEATED_NULLS = 32;

    /** Most items of a feed have the same fields. */
    private static final Interner<List<String>> FIELD_LISTS = Interners.newWeakInterner();

    /**
     * Decides the payload of a publication.
     *
     * @param earlierFields the fields that earlier publications of the item may have set
     * @param isOnlyItem whether the entity has no other item. Otherwise no {@code null} is repeated, because it would
     *     keep hiding a field of the same name in another item.
     */
    static ItemUpdate of(ItemTimes times, FeedMark mark, Collection<String> earlierFields, boolean isOnlyItem) {
        FeedItem item = times.item();
        Set<String> fields = new LinkedHashSet<>(item.fieldNames());
        int present = fields.size();
        fields.addAll(earlierFields);
        List<String> all = List.copyOf(fields);
        int remembered = Math.min(all.size(), present + (isOnlyItem ? MAX_REPEATED_NULLS : 0));
        return new ItemUpdate(
                times,
                mark,
                item.payloadWithNulls(all.subList(present, all.size())),
                FIELD_LISTS.intern(List.copyOf(all.subList(0, remembered))),
                times.outdatedSince(mark) != 0 && isOnlyItem
                        ? all.subList(0, present).stream()
                                .filter(name -> !earlierFields.contains(name))
                                .toList()
                        : List.of());
    }

    FeedItem item() {
        return times.item();
    }

    /** Returns the previous publication; null for a new item. */
    @Nullable
    PublishedItem last() {
        return times.last();
    }

    /** Returns the event time. */
    long time() {
        return times.eventTime(mark);
    }

    /** Returns whether the item's geofence may have left a part of the area that it has covered. */
    boolean mayVacateArea() {
        PublishedItem last = last();
        return last != null
                && last.geofence() != null
                && !place().equals(new NewPlace(last.location(), last.geofence()));
    }

    NewPlace place() {
        return new NewPlace(location(), item().metadata().geofence());
    }

    private @Nullable Location location() {
        ReportedLocation at = item().metadata().location();
        return at == null ? null : at.location();
    }

    /** Returns what the source must remember when Kafka has stored the publication. */
    PublishedItem toPublished(boolean isRetained, long now) {
        Location at = location();
        return new PublishedItem(
                item().fingerprint(),
                now,
                times.newestTime(mark, now),
                times.newestRead(),
                times.outdatedSince(mark),
                times.feed().longestPause(),
                fields,
                at == null ? null : at.lon(),
                at == null ? null : at.lat(),
                item().metadata().geofence(),
                isRetained && payload.length() <= ClearedContent.MAX_BYTES ? payload : null);
    }
}
