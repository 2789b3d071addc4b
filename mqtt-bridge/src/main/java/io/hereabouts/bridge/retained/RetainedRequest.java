package io.hereabouts.bridge.retained;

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

    RetainedRequest(Subscription subscription, boolean replaces) {
        this(subscription, replaces, /* among= */ null);
    }

    RetainedRequest(Subscription subscription, boolean replaces, @Nullable List<RetainedKey> among) {
        this.among = among;
        this.subscription = subscription;
        this.replaces = replaces;
    }
}
