package io.hereabouts.connectors.source.feed;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.mqtt.ClearedContent;
import io.hereabouts.schemas.mqtt.FeedMark;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The next publication of a listed item. Times are milliseconds since 1970.
 *
 * @param time the event time
 * @param payload the item's JSON, with {@code null} for each field that the item has lost
 * @param fields the fields that the item has, followed by those that it has lost
 */
record ItemUpdate(FeedItem item, FeedMark mark, long time, long newestRead, String payload, List<String> fields) {

    /**
     * The number of lost fields for which later publications repeat {@code null}. One {@code null} is not enough,
     * because a tracker ignores it if the item's time has gone back.
     */
    private static final int MAX_REPEATED_NULLS = 32;

    /** Most items of a feed have the same fields. */
    private static final Interner<List<String>> FIELD_LISTS = Interners.newWeakInterner();

    /**
     * Decides the time and the payload of a publication.
     *
     * @param last null for a new item
     * @param earlierFields the fields that earlier publications of the item may have set
     * @param isOnlyItem whether the entity has no other item. Otherwise no {@code null} is repeated, because it would
     *     keep hiding a field of the same name in another item.
     * @param polledAt when the feed has last confirmed the item
     */
    static ItemUpdate of(
            FeedItem item,
            FeedMark mark,
            @Nullable PublishedItem last,
            Collection<String> earlierFields,
            boolean isOnlyItem,
            long polledAt) {
        long read = item.metadata().time().orElse(polledAt);
        long time = last == null || item.hasOwnTime() ? read : timeAfter(last, mark, read, polledAt);
        Set<String> fields = new LinkedHashSet<>(item.fieldNames());
        int present = fields.size();
        fields.addAll(earlierFields);
        List<String> all = List.copyOf(fields);
        int remembered = Math.min(all.size(), present + (isOnlyItem ? MAX_REPEATED_NULLS : 0));
        return new ItemUpdate(
                item,
                mark,
                time,
                Math.max(last == null ? 0 : last.newestRead(), Math.min(read, polledAt)),
                item.payloadWithNulls(all.subList(present, all.size())),
                FIELD_LISTS.intern(List.copyOf(all.subList(0, remembered))));
    }

    /**
     * Returns the time for an item without a time of its own. A refresh has the time of the poll, because many feeds
     * keep their own time while nothing changes. A change must not look older than that refresh, unless it comes from
     * an outdated copy of the feed.
     */
    private static long timeAfter(PublishedItem last, FeedMark mark, long read, long polledAt) {
        if (mark == FeedMark.REFRESH) {
            return polledAt;
        }
        return read < last.newestRead() ? read : Math.max(read, Math.min(last.time() + 1, polledAt));
    }

    /** Returns what the source must remember when Kafka has stored the publication. */
    PublishedItem toPublished(boolean isRetained, long now) {
        ReportedLocation at = item.metadata().location();
        return new PublishedItem(
                item.fingerprint(),
                now,
                Math.min(time, now),
                newestRead,
                fields,
                at == null ? null : at.location().lon(),
                at == null ? null : at.location().lat(),
                item.metadata().geofence(),
                isRetained && payload.length() <= ClearedContent.MAX_BYTES ? payload : null);
    }
}
