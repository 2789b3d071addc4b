package io.hereabouts.bridge.publish;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Finds out whether a QoS 2 publication was stored, after the edge that wrote it has failed to record the result. */
public interface PublicationLookup {

    /**
     * Looks for a publication, without blocking. Thread-safe.
     *
     * @param user the user who is charged if the publication is retained; null without a security file
     * @param key the key of the publication in Kafka
     * @param notBefore a log append time from before the write began, in milliseconds since 1970
     * @return completes on any thread with whether the publication is stored, and never exceptionally
     */
    CompletableFuture<Boolean> isStored(@Nullable String user, String key, String publicationId, long notBefore);
}
