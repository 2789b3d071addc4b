package io.hereabouts.bridge.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.ReceivedPublish;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class ReceivedPublishesTest {

    private final Deque<Runnable> storing = new ArrayDeque<>();
    private final List<String> written = new ArrayList<>();
    private final CompletableFuture<Void> kafka = new CompletableFuture<>();
    private final ReceivedPublishes received = persistent(List.of());

    @Test
    void shouldKeepOnlyAFewPacketIdsOfAPersistentSessionWithoutMemory() {
        var full = new ReceivedPublishes(List.of(), new Session(Runnable::run, 7, false));
        full.persistent(true);
        for (int packetId = 1; packetId <= 4; packetId++) {
            assertThat(full.hasMemoryFor(packetId)).isTrue();
            full.accept(packetId, 0, "key", "id", id -> CompletableFuture.completedFuture(null))
                    .join();
        }

        assertThat(full.hasMemoryFor(5)).isFalse();
        assertThat(full.hasMemoryFor(4)).as("a resent PUBLISH").isTrue();
        full.release(1).join();
        assertThat(full.hasMemoryFor(5)).isTrue();
    }

    @Test
    void shouldStoreThePacketIdBeforeTheWriteAndItsRemovalBeforeThePubcomp() {
        CompletableFuture<Void> pubrec = accept(received, 1, "a");
        assertThat(written).isEmpty();
        assertThat(received.toList()).containsExactly(new ReceivedPublish(1, "a", false, "key", 7L, 0));
        assertThat(received.duplicate(1)).containsSame(pubrec);

        store();
        assertThat(written).containsExactly("a");
        assertThat(pubrec).isNotDone();
        assertThat(received.isSettled()).isFalse();

        kafka.complete(null);
        assertThat(pubrec).isCompleted();
        assertThat(received.isSettled()).isTrue();
        assertThat(received.toList()).containsExactly(new ReceivedPublish(1, "a", true, "", 0L, 0));

        CompletableFuture<Void> pubcomp = received.release(1);
        assertThat(received.toList()).isEmpty();
        assertThat(pubcomp).isNotDone();
        store();
        assertThat(pubcomp).isCompleted();
        assertThat(received.duplicate(1)).isEmpty();
    }

    /** Otherwise, after a crash, the next PUBLISH with that packet id would be mistaken for a duplicate. */
    @Test
    void shouldNotAnswerAResentPubrelBeforeTheRemovalIsStored() {
        ReceivedPublishes restored = persistent(List.of(new ReceivedPublish(1, "a", true, "", 0L, 0)));
        assertThat(restored.release(2)).isCompleted();
        assertThat(restored.release(1)).isNotDone();

        CompletableFuture<Void> again = restored.release(1);
        assertThat(again).isNotDone();

        store();
        assertThat(again).isCompleted();
    }

    @Test
    void shouldWriteAgainUnderTheSameIdOnlyWhatIsNotKnownToBeWritten() {
        ReceivedPublishes restored = persistent(List.of(
                new ReceivedPublish(1, "a", true, "", 0L, 0), new ReceivedPublish(2, "b", false, "key", 7L, 0)));
        assertThat(restored.duplicate(1).orElseThrow()).isCompleted();
        assertThat(restored.duplicate(2)).isEmpty();

        CompletableFuture<Void> failing = accept(restored, 2, "fresh");
        store();
        kafka.completeExceptionally(new IllegalStateException("down"));

        assertThat(written).containsExactly("b");
        assertThat(failing).isCompletedExceptionally();
        assertThat(restored.duplicate(2)).isEmpty();
        assertThat(restored.isInDoubt()).as("after a failed write").isTrue();
    }

    @Test
    void shouldLookUpEachPublicationInDoubtOnceAndStoreTheResult() {
        ReceivedPublishes restored = persistent(List.of(
                new ReceivedPublish(1, "acknowledged", true, "", 0L, 0),
                new ReceivedPublish(2, "found", false, "key", 7L, 0),
                new ReceivedPublish(3, "missing", false, "key", 7L, 0)));
        List<String> searched = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            restored.lookUp(
                    publish -> {
                        searched.add(publish.getPublicationId());
                        return kafka.thenApply(
                                read -> publish.getPublicationId().equals("found"));
                    },
                    () -> {});
        }
        assertThat(restored.isInDoubt()).isTrue();

        kafka.complete(null);

        assertThat(searched).containsExactly("found", "missing");
        assertThat(restored.duplicate(2).orElseThrow()).isCompleted();
        assertThat(restored.duplicate(3)).isEmpty();
        assertThat(persistent(restored.toList()).isInDoubt()).isFalse();
    }

    @Test
    void shouldNotWaitForStorageForASessionThatEndsWithItsConnection() {
        received.persistent(false);
        assertThat(accept(received, 2, "a")).isNotDone();
        assertThat(written).containsExactly("a");
        assertThat(received.release(2)).isCompleted();
    }

    @Test
    void shouldNeitherWriteNorReleaseOnceTheSessionIsMoving() {
        ReceivedPublishes moving = persistent(List.of(new ReceivedPublish(1, "a", true, "", 0L, 0)));
        CompletableFuture<Void> pubcomp = moving.release(1);
        CompletableFuture<Void> pubrec = accept(moving, 2, "b");

        moving.freeze();
        store();

        assertThat(List.of(pubcomp, pubrec)).allMatch(CompletableFuture::isCancelled);
        assertThat(written).isEmpty();
    }

    private ReceivedPublishes persistent(List<ReceivedPublish> stored) {
        ReceivedPublishes publishes = new ReceivedPublishes(stored, new Session(storing::add, 7, true));
        publishes.persistent(true);
        return publishes;
    }

    private CompletableFuture<Void> accept(ReceivedPublishes by, int packetId, String freshId) {
        return by.accept(packetId, 0, "key", freshId, id -> {
            written.add(id);
            return kafka;
        });
    }

    private void store() {
        while (!storing.isEmpty()) {
            storing.remove().run();
        }
    }

    private record Session(Executor storage, long kafkaTime, boolean hasMemory) implements ReceivedPublishes.Owner {
        @Override
        public void whenStored(Runnable task) {
            storage.execute(task);
        }
    }
}
