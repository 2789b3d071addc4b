package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The request of one subscription for retained messages. Compared by identity: each SUBSCRIBE makes new requests. */
final class RetainedRequest {

    final Subscription subscription;

    /** Whether the subscription replaces another one, whose live messages must not be interrupted. */
    final boolean replaces;

    /**
     * The sequence number of the search for this request, assigned by the {@link RetainedReader}'s thread. It is
     * {@link Long#MAX_VALUE} while the request waits for its search, and 0 if no search was needed because nothing was
     * retained.
     */
    volatile long searchNumber = Long.MAX_VALUE;

    /** The keys of the only messages to test; null for all messages. */
    final @Nullable List<RetainedKey> among;

    /** What a restored subscription may have missed; null for a request that asks for all matching messages. */
    final @Nullable RetainedGap gap;

    /** The ends of {@code publications} during the lookup, when the routers had the subscription; null before. */
    volatile @Nullable Watermarks publicationEnds;

    /** The records of the Kafka topic {@code retained} that had been read before the search. */
    volatile Watermarks searchedRecords = new Watermarks();

    /** Whether some matches wait for the routing watermark, and are therefore missing in the snapshot. */
    volatile boolean hasWaitingMatches;

    RetainedRequest(Subscription subscription, boolean replaces) {
        this(subscription, replaces, /* among= */ null, /* gap= */ null);
    }

    RetainedRequest(Subscription subscription, @Nullable List<RetainedKey> among) {
        this(subscription, /* replaces= */ false, among, /* gap= */ null);
    }

    RetainedRequest(Subscription subscription, RetainedGap gap) {
        this(subscription, /* replaces= */ false, /* among= */ null, gap);
    }

    private RetainedRequest(
            Subscription subscription, boolean replaces, @Nullable List<RetainedKey> among, @Nullable RetainedGap gap) {
        this.gap = gap;
        this.among = among;
        this.subscription = subscription;
        this.replaces = replaces;
    }
}
