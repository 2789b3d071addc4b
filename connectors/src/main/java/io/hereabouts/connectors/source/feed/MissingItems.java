package io.hereabouts.connectors.source.feed;

import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.connectors.replay.FeedListing.UnusableException;
import io.hereabouts.runtime.fetch.PagedFetch.Answer;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which published items stay although a poll lacks them. Items can slip between pages, and servers glitch. So
 * after a paged answer, or one that lacks more than half of the items, an item is removed only if the next poll lacks
 * it too. An incomplete answer removes nothing.
 *
 * <p>An item that has evidently been replaced does not wait. Otherwise a feed whose ids change with each poll would
 * always have each of its vehicles twice.
 *
 * <p>Nothing is stored, so after a restart an item waits for one more poll. Does no I/O. Not thread-safe.
 */
final class MissingItems {

    /** Incomplete answers with ever new ids would otherwise fill the memory of the source and of all edges. */
    private static final int MAX_KEPT = 50_000;

    /** How much of a feed an answer covers. */
    enum Extent {
        ONE_PAGE,
        SEVERAL_PAGES,
        INCOMPLETE;

        static Extent of(Answer answer) {
            return answer.whyIncomplete() != null ? INCOMPLETE : answer.pages() > 1 ? SEVERAL_PAGES : ONE_PAGE;
        }
    }

    /** The items that the last complete answer has lacked, and that no answer has listed since. */
    private Set<RetainedKey> lackedBefore = new HashSet<>();

    /** When the published items expire, as far as an answer has said so. An expired item does not wait. */
    private final Map<RetainedKey, Long> ends = new HashMap<>();

    /**
     * Returns the published items that the listing lacks, and that must stay. Call this method once for each successful
     * poll, also if the server has answered 304.
     *
     * @param now in milliseconds since 1970
     * @throws UnusableException if the answer is incomplete, and lacks too many published items
     */
    Set<RetainedKey> onPoll(Set<RetainedKey> published, FeedListing listing, Extent extent, long now)
            throws UnusableException {
        ends.keySet()
                .removeIf(key -> !published.contains(key) || listing.items().containsKey(key));
        listing.items().forEach((key, item) -> item.metadata().expires().ifPresent(end -> ends.put(key, end)));
        Set<RetainedKey> kept = doubtful(published, listing, extent, now).stream()
                .filter(key -> ends.getOrDefault(key, Long.MAX_VALUE) > now)
                .collect(Collectors.toSet());
        if (extent == Extent.INCOMPLETE && kept.size() > MAX_KEPT) {
            throw new UnusableException(
                    "it is incomplete, and lacks more than " + MAX_KEPT
                            + " published items; ask for a whole answer, or give the mapping 'expires'",
                    /* hasList= */ true);
        }
        return kept;
    }

    private Set<RetainedKey> doubtful(Set<RetainedKey> published, FeedListing listing, Extent extent, long now) {
        Set<RetainedKey> lacked = published.stream()
                .filter(key -> !listing.items().containsKey(key))
                .filter(key -> !listing.keptEntities().contains(key.entity()))
                .collect(Collectors.toCollection(HashSet::new));
        if (extent == Extent.INCOMPLETE || lacked.isEmpty()) {
            lackedBefore.retainAll(lacked);
            return lacked;
        }
        Set<RetainedKey> newlyLacked = new HashSet<>(lacked);
        newlyLacked.removeAll(lackedBefore);
        lackedBefore = lacked;
        List<RetainedKey> added = listing.items().values().stream()
                .filter(item -> !published.contains(item.key()) && !PublishedItems.hasEnded(item, now))
                .map(FeedItem::key)
                .toList();
        int stillListed = published.size() - lacked.size();
        boolean areMostReplaced = 2 * added.size() > newlyLacked.size();
        boolean isTrusted = extent == Extent.ONE_PAGE
                ? newlyLacked.size() <= stillListed || areMostReplaced
                : stillListed == 0 && areMostReplaced;
        if (isTrusted) {
            return Set.of();
        }
        // An entity with a new item has moved to another topic name, as a bus does that changes its route.
        Set<String> moved = added.stream().map(RetainedKey::entity).collect(Collectors.toSet());
        newlyLacked.removeIf(key -> moved.contains(key.entity()));
        return newlyLacked;
    }
}
