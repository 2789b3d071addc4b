package io.hereabouts.bridge.relay;

import io.hereabouts.cluster.session.StoredSessions;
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
 * Deduplicates the publications that field edges upload.
 *
 * <p>A field edge begins a new <em>epoch</em> at each start, and numbers the publications within it. It uploads them in
 * the order of these sequence numbers, and resends from the first unacknowledged one. It is therefore enough to keep
 * one <em>upload watermark</em> for each epoch: the highest sequence number that has reached Kafka.
 *
 * <p>The watermarks are stored every second in the Kafka topic {@code sessions}, where all edges read them. They are
 * kept per user, so that no user can suppress another user's publications. Thread-safe.
 */
final class UploadDeduplicator {
    private static final Duration IN_MEMORY = Duration.ofHours(1);
    private static final Duration IN_KAFKA = Duration.ofDays(30);

    // A field edge chooses its own epochs (one for each start), so their number must be limited. Discarding the state
    // of an epoch can only cause duplicates, never a loss.
    private static final int MAX_WATERMARKS_PER_USER = 100_000;
    private static final int MAX_CHAINS_PER_USER = 10_000;
    private static final int CHAINS_PER_CLEANUP = 1_024;

    /** The ordered writes to Kafka for one epoch of a field edge. When a write fails, a new chain replaces this one. */
    static final class Chain {
        private long accepted;
        private long written;
        private long usedAt;
        private boolean failed;

        /**
         * A future that completes when Kafka has acknowledged all publications up to the sequence number
         * {@link #accepted}.
         */
        private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

        /**
         * The writes with a sequence number above {@link #written}. After a failure, the next chain reuses the writes
         * that did not fail, so that a resent publication is not written twice.
         */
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

    /**
     * Creates the deduplication state of an edge.
     *
     * @param registry provides the watermarks that are stored in Kafka
     * @param duplicate is called for each duplicate upload
     */
    UploadDeduplicator(StoredSessions registry, InstantSource clock, Runnable duplicate) {
        this.registry = registry;
        this.clock = clock;
        this.duplicate = duplicate;
    }

    /**
     * Writes a publication unless it is a duplicate. The result completes when Kafka has acknowledged this publication
     * and all earlier ones of its epoch.
     *
     * <p>After a failure, all later writes of the epoch on the same connection fail too. Otherwise the watermark would
     * pass the missing publication.
     *
     * @param ofConnection the state of one connection. Pass an empty map at first, and then always the same map.
     * @param isRetained true to write the publication again if it has overtaken a failed write. Otherwise the older
     *     publication would be written last, and stay the retained message.
     */
    synchronized CompletableFuture<Void> write(
            Map<SessionKey, Chain> ofConnection,
            SessionKey epoch,
            long sequence,
            boolean isRetained,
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
        if (!isRetained) {
            chain.writes.put(sequence, written);
        }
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

    /**
     * Passes each watermark that has advanced to {@code store}, and passes a null value for each expired watermark that
     * is to be deleted. Also evicts idle epochs from memory.
     */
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

    /**
     * Returns the epochs that were last used before the given time, and the oldest epochs of each user who has more
     * than {@code perUser}.
     */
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
