package io.hereabouts.bridge.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.schemas.kafka.SessionKey;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

class UploadDeduplicatorTest {
    private static final SessionKey EPOCH = SessionKey.upload("fleet", 7);

    private final StoredSessions registry = new StoredSessions();
    private final UploadDeduplicator uploads =
            new UploadDeduplicator(registry, InstantSource.fixed(Instant.EPOCH), () -> {});
    private final List<CompletableFuture<Void>> writes = new ArrayList<>();

    private CompletableFuture<Void> upload(
            UploadDeduplicator at,
            Map<SessionKey, UploadDeduplicator.Chain> connection,
            SessionKey epoch,
            long sequence) {
        return at.write(connection, epoch, sequence, false, this::write);
    }

    private CompletableFuture<Void> write() {
        writes.add(new CompletableFuture<>());
        return writes.getLast();
    }

    @Test
    void shouldWriteARetainedUploadAgainThatHasOvertakenAFailedOne() {
        Runnable uploadBoth = () -> {
            Map<SessionKey, UploadDeduplicator.Chain> connection = new HashMap<>();
            for (long sequence = 1; sequence <= 2; sequence++) {
                var _ = uploads.write(connection, EPOCH, sequence, true, this::write);
            }
        };
        uploadBoth.run();
        writes.get(1).complete(null);
        writes.get(0).completeExceptionally(new TimeoutException());
        writes.clear();

        uploadBoth.run();

        assertThat(writes).hasSize(2);
    }

    @Test
    void shouldAcknowledgeADuplicateWhenTheFirstIsWritten() {
        var _ = upload(uploads, new HashMap<>(), EPOCH, 1);

        CompletableFuture<Void> duplicate = upload(uploads, new HashMap<>(), EPOCH, 1);

        assertThat(duplicate).isNotDone();
        assertThat(writes).singleElement().satisfies(write -> write.complete(null));
        assertThat(duplicate).isCompleted();
    }

    @Test
    void shouldNotLetTheWatermarkPassAWriteThatFailed() {
        Map<SessionKey, UploadDeduplicator.Chain> first = new HashMap<>();
        List<CompletableFuture<Void>> acks = LongStream.rangeClosed(1, 3)
                .mapToObj(sequence -> upload(uploads, first, EPOCH, sequence))
                .toList();
        writes.get(2).complete(null);
        writes.get(0).complete(null);
        writes.get(1).completeExceptionally(new TimeoutException());
        assertThat(acks.get(2)).isCompletedExceptionally();
        assertThat(upload(uploads, first, EPOCH, 4)).isCompletedExceptionally();
        writes.clear();

        Map<SessionKey, UploadDeduplicator.Chain> second = new HashMap<>();
        assertThat(upload(uploads, second, EPOCH, 1)).isCompleted();
        assertThat(upload(uploads, second, EPOCH, 2)).isNotDone();
        assertThat(upload(uploads, second, EPOCH, 3)).isNotDone();
        assertThat(writes).as("only the one that failed").hasSize(1);
    }

    @Test
    void shouldShareWatermarksWithOtherEdgesButNotWithOtherUsers() {
        var _ = upload(uploads, new HashMap<>(), EPOCH, 5);
        writes.get(0).complete(null);
        uploads.store((key, value) -> registry.apply(new ConsumerRecord<>("sessions", 0, 0, key.bytes(), value)));
        UploadDeduplicator other = new UploadDeduplicator(registry, InstantSource.system(), () -> {});

        assertThat(upload(other, new HashMap<>(), EPOCH, 5)).isCompleted();
        assertThat(upload(other, new HashMap<>(), SessionKey.upload("intruder", 7), 5))
                .isNotDone();
        other.store((key, value) -> registry.apply(new ConsumerRecord<>("sessions", 0, 0, key.bytes(), value)));
        assertThat(registry.uploaded(EPOCH)).as("after 30 days").isZero();
    }

    @Test
    void shouldBoundTheWatermarksOfAUserWhoInventsEpochs() {
        Map<SessionKey, UploadDeduplicator.Chain> connection = new HashMap<>();
        List<SessionKey> invented = LongStream.range(0, 100_050)
                .mapToObj(epoch -> SessionKey.upload("intruder", epoch))
                .toList();
        var _ = uploads.write(new HashMap<>(), EPOCH, 5, false, () -> CompletableFuture.completedFuture(null));
        invented.forEach(
                epoch -> uploads.write(connection, epoch, 1, false, () -> CompletableFuture.completedFuture(null))
                        .join());

        uploads.store((key, value) -> registry.apply(new ConsumerRecord<>("sessions", 0, 0, key.bytes(), value)));

        assertThat(invented.stream().mapToLong(registry::uploaded).sum()).isEqualTo(100_000);
        assertThat(connection.size()).isLessThan(2_000);
        assertThat(registry.uploaded(EPOCH)).isEqualTo(5);
    }
}
