package io.hereabouts.bridge.relay;

import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.avro.UploadWatermark;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates the uploads of field edges. An epoch is one run of a field edge's process. Its publications are
 * uploaded in order, and resent from the first unacknowledged one, so one watermark for each epoch is enough. The
 * watermarks are stored every second in the Kafka topic {@code sessions}, where all edges read them. They are kept per
 * user, so that no user can suppress another user's publications. Thread-safe.
 */
final class Uploads {
    private static final Duration IN_MEMORY = Duration.ofHours(1);
    private static final Duration IN_KAFKA = Duration.ofDays(30);

    // A relay chooses its epochs, so their number needs limits. Forgetting an epoch can only cause duplicates.
    private static final int MAX_WATERMARKS_PER_USER = 100_000;
    private static final int MAX_CHAINS_PER_USER = 10_000;
    private static final int CHAINS_PER_CLEANUP = 1_024;

    /** The writes of one epoch, up to the first that fails. */
    static final class Chain {
        private long accepted;
        private long written;
        private long usedAt;
        private boolean failed;

        /** Completes when Kafka has all publications up to the sequence number {@link #accepted}. */
        private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

        /** The writes beyond {@link #written}; the chain after a failure reuses those that succeed. */
        private final Map<Long, CompletableFuture<Void>> writes;

        private Chain(long written, Map<Long, CompletableFuture<Void>> writes) {
            this.writes = writes;
            this.accepted = written;
            this.written = written;
        }
    }

    private final StoredSessions registry;
    private final InstantSource clock;
    private final Runnable duplicate;
    private final Map<SessionKey, Chain> chains = new HashMap<>();

    /** @param duplicate called for each duplicate upload */
    Uploads(StoredSessions registry, InstantSource clock, Runnable duplicate) {
        this.registry = registry;
        this.clock = clock;
        this.duplicate = duplicate;
    }

    /**
     * Writes a publication unless it is a duplicate. Completes when Kafka has this publication and all earlier ones of
     * its epoch. After a failure, all later writes of the epoch on the same connection fail too. Otherwise the
     * watermark would pass the missing publication.
     *
     * @param ofConnection the state of one connection: an empty map at first, and then always the same map
     */
    synchronized CompletableFuture<Void> write(
            Map<SessionKey, Chain> ofConnection,
            SessionKey epoch,
            long sequence,
            Supplier<CompletableFuture<Void>> write) {
        Chain before = ofConnection.get(epoch);
        if (before != null && before.failed) {
            return before.last;
        }
        if (before == null && ofConnection.size() % CHAINS_PER_CLEANUP == 0) {
            ofConnection.values().removeIf(each -> each.last.isDone() && !each.failed);
        }
        Chain chain = chains.computeIfAbsent(epoch, none -> new Chain(0, new HashMap<>()));
        ofConnection.put(epoch, chain);
        chain.usedAt = clock.millis();
        if (sequence <= Math.max(chain.accepted, registry.uploaded(epoch))) {
            duplicate.run();
            return chain.last;
        }
        CompletableFuture<Void> earlier = chain.writes.get(sequence);
        CompletableFuture<Void> written = earlier == null || earlier.isCompletedExceptionally() ? write.get() : earlier;
        chain.writes.put(sequence, written);
        chain.accepted = sequence;
        chain.last = chain.last
                .thenCompose(done -> written)
                .whenComplete((done, failure) -> finished(epoch, chain, sequence, failure == null));
        return chain.last;
    }

    private synchronized void finished(SessionKey epoch, Chain chain, long sequence, boolean success) {
        if (success) {
            chain.written = sequence;
            chain.writes.remove(sequence);
        } else if (!chain.failed) {
            chain.failed = true;
            chains.put(epoch, new Chain(chain.written, chain.writes));
        }
    }

    /** Stores the watermarks that Kafka does not have, and deletes old ones by a null value. */
    synchronized void store(BiConsumer<SessionKey, byte @Nullable []> store) {
        long now = clock.millis();
        chains.forEach((epoch, chain) -> {
            if (chain.written > registry.uploaded(epoch)) {
                store.accept(epoch, Framing.encode(new UploadWatermark(chain.written)));
            }
        });
        Stream<Map.Entry<SessionKey, Long>> idle = chains.entrySet().stream()
                .filter(each -> each.getValue().last.isDone())
                .map(each -> Map.entry(each.getKey(), each.getValue().usedAt));
        expired(idle, now - IN_MEMORY.toMillis(), MAX_CHAINS_PER_USER).forEach(chains::remove);
        expired(registry.uploadTimes(), now - IN_KAFKA.toMillis(), MAX_WATERMARKS_PER_USER)
                .forEach(epoch -> store.accept(epoch, null));
    }

    /** The epochs that were last used before a time, and the oldest epochs of each user who has too many. */
    private static List<SessionKey> expired(Stream<Map.Entry<SessionKey, Long>> lastUses, long before, int perUser) {
        List<SessionKey> expired = new ArrayList<>();
        for (var ofUser : lastUses.collect(
                        Collectors.groupingBy(each -> each.getKey().part()))
                .values()) {
            int excess = ofUser.size() - perUser;
            if (excess > 0) {
                ofUser.sort(Map.Entry.comparingByValue());
            }
            for (int i = 0; i < ofUser.size(); i++) {
                if (i < excess || ofUser.get(i).getValue() < before) {
                    expired.add(ofUser.get(i).getKey());
                }
            }
        }
        return expired;
    }
}
