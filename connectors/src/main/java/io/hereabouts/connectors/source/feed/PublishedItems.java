package io.hereabouts.connectors.source.feed;

import com.google.common.base.Suppliers;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Lists;
import com.google.common.collect.Multiset;
import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.FeedMark;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The items that one source has published. This class decides what a listing changes, and does no I/O. Times are
 * milliseconds since 1970. Not thread-safe.
 */
final class PublishedItems {

    /** The most fields of other items that an item of version 4.1.0 is assumed to have lost. */
    private static final int MAX_ASSUMED_FIELDS = 64;

    private final Map<RetainedKey, PublishedItem> entries = new HashMap<>();
    private final FeedClock clock = new FeedClock();
    private FeedClock.Verdict feed = FeedClock.Verdict.CURRENT;

    /** @param entry null if the item has been removed */
    void put(RetainedKey key, @Nullable PublishedItem entry) {
        entries.compute(key, (same, before) -> entry);
        if (entry != null) {
            clock.restore(entry.feedPause());
        }
    }

    /** Returns what the last listing says about the whole feed. */
    FeedClock.Verdict feed() {
        return feed;
    }

    Set<RetainedKey> keys() {
        return Collections.unmodifiableSet(entries.keySet());
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /**
     * Compares a listing with the published items. A bad item is still listed, so its entity's items remain.
     *
     * @param polledAt when the feed has last confirmed the listing
     */
    FeedChanges changesTo(FeedListing listing, Freshness freshness, long polledAt, long now) {
        feed = clock.onPoll(listing, polledAt);
        List<ItemUpdate> updates = new ArrayList<>();
        Map<RetainedKey, PublishedItem> removed = new HashMap<>(entries);
        List<FeedItem> items = listing.items().values().stream()
                .filter(item -> !hasEnded(item, now))
                .toList();
        Multiset<String> listed =
                HashMultiset.create(Lists.transform(items, item -> item.key().entity()));
        Supplier<List<String>> assumedFields = Suppliers.memoize(() -> fieldsIn(listing));
        int goneBack = 0;
        for (FeedItem item : items) {
            boolean isOnlyItem = listed.count(item.key().entity()) == 1;
            PublishedItem last = removed.remove(item.key());
            ItemTimes times = new ItemTimes(item, last, polledAt, feed, freshness.periodOf(item));
            if (last == null) {
                updates.add(ItemUpdate.of(times, FeedMark.CHANGE, List.of(), isOnlyItem));
                continue;
            }
            boolean hasChanged = !Objects.equals(last.fingerprint(), item.fingerprint());
            FeedMark mark =
                    hasChanged ? FeedMark.CHANGE : times.isCorrectionDue() ? FeedMark.CORRECTION : FeedMark.REFRESH;
            if (mark != FeedMark.REFRESH || times.refreshAt(now) <= now) {
                List<String> earlier =
                        Objects.requireNonNullElseGet(last.fields(), isOnlyItem ? assumedFields : List::of);
                updates.add(ItemUpdate.of(times, mark, earlier, isOnlyItem));
            }
            goneBack += item.metadata().time().orElse(Long.MAX_VALUE) < last.newestRead() ? 1 : 0;
        }
        removed.keySet().removeIf(key -> listing.keptEntities().contains(key.entity()));
        Set<String> forgotten = removed.keySet().stream()
                .map(RetainedKey::entity)
                .filter(entity -> !listed.contains(entity))
                .collect(Collectors.toSet());
        return new FeedChanges(updates, removed, forgotten, goneBack);
    }

    /** Returns the fields that an item may have had, if version 4.1.0 has published it without storing their names. */
    private static List<String> fieldsIn(FeedListing listing) {
        return listing.items().values().stream()
                .flatMap(item -> Stream.concat(item.missingFields().stream(), item.fieldNames().stream()))
                .distinct()
                .limit(MAX_ASSUMED_FIELDS)
                .toList();
    }

    /** Returns when the first item of a listing that has been applied is due again; {@link Long#MAX_VALUE} if none. */
    long nextRefresh(FeedListing listing, Freshness freshness, long polledAt, long now) {
        long next = Long.MAX_VALUE;
        for (FeedItem item : listing.items().values()) {
            PublishedItem last = entries.get(item.key());
            if (last != null && !hasEnded(item, now)) {
                ItemTimes times = new ItemTimes(item, last, polledAt, feed, freshness.periodOf(item));
                next = Math.min(next, times.refreshAt(now));
            }
        }
        return next;
    }

    static boolean hasEnded(FeedItem item, long now) {
        return item.metadata().expires().orElse(Long.MAX_VALUE) <= now;
    }
}
