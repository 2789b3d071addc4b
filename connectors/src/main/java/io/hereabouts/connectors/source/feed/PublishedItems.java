package io.hereabouts.connectors.source.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.ClearedContent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The items that one source has published. This class decides what a listing changes, and does no I/O. Times are
 * milliseconds since 1970. Not thread-safe.
 */
final class PublishedItems {

    /** The time after which an unchanged item is published again, so that it is neither silent nor too old. */
    static final Duration REFRESH = Duration.ofMinutes(5);

    /**
     * What is known about a published item. Its place and its payload are kept so that its removal reaches the same
     * subscribers.
     *
     * @param fingerprint the fingerprint of the last publication; null while a write is under way, so that the item
     *     counts as changed after a failure
     * @param payload null if it is unknown, is too large for {@link ClearedContent}, or is not retained
     */
    record Entry(
            @Nullable Long fingerprint,
            long publishedAt,
            @Nullable Double lon,
            @Nullable Double lat,
            @Nullable String geofence,
            @Nullable String payload) {

        static Entry of(FeedItem item, long now) {
            ReportedLocation at = item.metadata().location();
            return new Entry(
                    item.fingerprint(),
                    now,
                    at == null ? null : at.location().lon(),
                    at == null ? null : at.location().lat(),
                    item.metadata().geofence(),
                    /* payload= */ null);
        }

        Entry withPayload(String json) {
            return json.length() > ClearedContent.MAX_BYTES
                    ? this
                    : new Entry(fingerprint, publishedAt, lon, lat, geofence, json);
        }

        ClearedContent content() {
            return payload == null ? ClearedContent.UNKNOWN : ClearedContent.of(List.of(), UTF_8.encode(payload));
        }

        Entry inDoubt() {
            return new Entry(null, publishedAt, lon, lat, geofence, payload);
        }
    }

    /**
     * What must be written to make the published items equal to a listing.
     *
     * @param changed the items that are new or have changed
     * @param refreshed the unchanged items that are due again
     * @param removed the items that are no longer listed, or have ended
     * @param forgotten the entities that have no item left
     */
    record Changes(
            List<FeedItem> changed, List<FeedItem> refreshed, Map<RetainedKey, Entry> removed, Set<String> forgotten) {

        List<FeedItem> toPublish() {
            return Stream.concat(changed.stream(), refreshed.stream()).toList();
        }
    }

    private final Map<RetainedKey, Entry> entries = new HashMap<>();

    /** @param entry null if the item has been removed */
    void put(RetainedKey key, @Nullable Entry entry) {
        entries.compute(key, (same, before) -> entry);
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Compares a listing with the published items. A bad item is still listed, so its entity's items remain. */
    Changes changesTo(FeedListing listing, long now) {
        Changes changes = new Changes(new ArrayList<>(), new ArrayList<>(), new HashMap<>(entries), new HashSet<>());
        Set<String> listed = new HashSet<>(listing.badEntities());
        for (FeedItem item : listing.items().values()) {
            if (!hasEnded(item, now)) {
                listed.add(item.key().entity());
                Entry last = changes.removed.remove(item.key());
                if (last == null || !Objects.equals(last.fingerprint, item.fingerprint())) {
                    changes.changed.add(item);
                } else if (dueAt(last, now) <= now) {
                    changes.refreshed.add(item);
                }
            }
        }
        changes.removed.keySet().removeIf(key -> listing.badEntities().contains(key.entity()));
        changes.removed.keySet().stream()
                .map(RetainedKey::entity)
                .filter(entity -> !listed.contains(entity))
                .forEach(changes.forgotten::add);
        return changes;
    }

    /** Returns when the first item of a listing that has been applied is due again. */
    long nextRefresh(FeedListing listing, long now) {
        return listing.items().values().stream()
                .filter(item -> !hasEnded(item, now))
                .map(FeedItem::key)
                .map(entries::get)
                .filter(Objects::nonNull)
                .mapToLong(entry -> dueAt(entry, now))
                .min()
                .orElse(now + REFRESH.toMillis());
    }

    private static boolean hasEnded(FeedItem item, long now) {
        return item.metadata().expires().orElse(Long.MAX_VALUE) <= now;
    }

    /** A time in the future means that the clock has been set back, so the item's age is unknown. */
    private static long dueAt(Entry entry, long now) {
        return entry.publishedAt > now ? now : entry.publishedAt + REFRESH.toMillis();
    }
}
