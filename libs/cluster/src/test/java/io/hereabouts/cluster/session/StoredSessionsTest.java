package io.hereabouts.cluster.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StoredSessionsTest {

    private final StoredSessions registry = new StoredSessions();
    private long now;

    @Test
    void shouldLetTheLastClaimOwnTheSessionThatIsStoredUnderAnEarlierOne() {
        claim("1", "alice", false, null);
        cursor("1", Map.of());
        claim("2", "alice", false, null);
        assertThat(registry.owner("c").map(StoredClaim::id)).contains("2");
        assertThat(session("")).contains("1");

        cursor("2", Map.of());
        cursor("1", Map.of());
        assertThat(session("")).as("whatever a zombie writes").contains("2");
        assertThat(session("2")).contains("1");
        assertThat(session("1")).isEmpty();
    }

    @Test
    void shouldVoidTheClaimOfAnotherUser() {
        claim("1", "alice", false, null);
        cursor("1", Map.of());
        claim("2", "bob", true, null);
        claim("3", "bob", false, null);

        assertThat(registry.claims("c")).extracting(StoredClaim::id).containsExactly("1");
        assertThat(registry.records("c")).hasSize(3);
        assertThat(session("")).contains("1");
    }

    @Test
    void shouldVoidAnAdoptionOfASessionThatWasClaimedMeanwhile() {
        claim("1", null, false, null);
        claim("2", null, false, "1");
        claim("3", null, false, "1");
        claim("4", "alice", false, null);
        claim("5", null, false, "2");

        assertThat(registry.claims("c")).extracting(StoredClaim::id).containsExactly("1", "2", "4");
    }

    @Test
    void shouldEndTheSessionAtACleanStart() {
        claim("1", null, false, null);
        cursor("1", Map.of());
        claim("2", null, true, null);
        claim("3", null, false, null);
        assertThat(session("3")).isEmpty();
        assertThat(session("2")).as("which its wills are taken from").contains("1");

        cursor("2", Map.of());
        assertThat(session("3")).contains("2");
    }

    @Test
    void shouldIgnoreWhatAZombieWritesUnderADeletedClaim() {
        claim("1", null, false, null);
        write("1", SessionKey.WILL_PREFIX + "w", new byte[1]);
        cursor("1", Map.of());
        List<SessionKey> keys = registry.find("c", "1").orElseThrow().keys();
        assertThat(keys).extracting(SessionKey::part).containsExactly("cursor", "will:w", "claim");
        keys.forEach(key -> write(key.claim(), key.part(), null));
        assertThat(registry.clients()).isEmpty();

        cursor("1", Map.of());

        assertThat(registry.records("c")).singleElement().matches(StoredClaim::isOrphan);
        assertThat(registry.owner("c")).isEmpty();
        assertThat(session("")).isEmpty();
    }

    @Test
    void shouldFindTheLowestOffsetThatACursorNeeds() {
        cursor("1", Map.of("d", 7L));
        cursor("2", Map.of("d", 9L, "other", 1L));
        assertThat(registry.lowestNeeded("d")).hasValue(7);

        write("1", SessionKey.CURSOR, null);
        assertThat(registry.lowestNeeded("d")).hasValue(9);
        cursor("2", Map.of());
        assertThat(registry.lowestNeeded("d")).isEmpty();
    }

    @Test
    void shouldSkipWhatCannotBeRead() {
        claim("1", null, false, null);

        assertThat(write("1", SessionKey.CLAIM, new byte[1])).isEmpty();
        assertThat(write("1", SessionKey.CURSOR, new byte[1])).isEmpty();
        assertThat(write("2", SessionKey.CLAIM, new byte[1])).isEmpty();
        assertThat(apply(new byte[] {'c'}, new byte[1])).isEmpty();

        assertThat(registry.records("c")).singleElement().matches(claim -> !claim.isOrphan() && !claim.hasCursor());
    }

    @Test
    void shouldKeepTheCheckpointOfAnEdgeUntilItIsDeleted() {
        EdgeCheckpoint checkpoint = new EdgeCheckpoint(
                "run", 1L, false, 2L, List.of(), 2L, List.of(), 3L, 0, List.of(), List.of(), List.of());
        apply(SessionKey.checkpoint("e").bytes(), Framing.encode(checkpoint));
        assertThat(registry.checkpoints().values())
                .extracting(StoredSessions.Checkpoint::value)
                .containsExactly(checkpoint);
        assertThat(registry.clients()).isEmpty();

        apply(SessionKey.checkpoint("e").bytes(), null);
        assertThat(registry.checkpoints()).isEmpty();
    }

    @Test
    void shouldMeasureHowLongAnEdgeHasServedASessionSinceItsCursor() {
        claim("1", null, false, null);
        now = 1_000;
        cursor("1", Map.of());
        StoredClaim stored = registry.find("c", "1").orElseThrow();
        assertThat(registry.servedSinceCursor(stored)).isZero();

        now = 5_000;
        write("1", SessionKey.WILL_PREFIX + "w", new byte[1]);
        var checkpoint = new EdgeCheckpoint(
                "run", 1L, false, 2L, List.of(), 2L, List.of(), 3L, 0, List.of(), List.of(), List.of());
        apply(SessionKey.checkpoint("e").bytes(), Framing.encode(checkpoint));
        assertThat(registry.servedSinceCursor(stored)).isEqualTo(4_000);

        now = 2_000;
        var released =
                SessionCursor.newBuilder(stored.cursor()).setReleased(true).build();
        write("1", SessionKey.CURSOR, Framing.encode(released));
        assertThat(registry.servedSinceCursor(stored)).isZero();
    }

    private Optional<String> session(String before) {
        return registry.session("c", before).map(StoredClaim::id);
    }

    private void claim(String id, @Nullable String user, boolean cleanStart, @Nullable String adopts) {
        write(id, SessionKey.CLAIM, Framing.encode(new SessionClaim("e", user, cleanStart, adopts)));
    }

    private void cursor(String id, Map<String, Long> needs) {
        ByteBuffer none = ByteBuffer.allocate(0);
        StoredQueue queue = new StoredQueue(
                "e", 0L, List.of(), true, false, List.of(), none, 0L, 0, none, needs, 0L, false, List.of(), null);
        write(
                id,
                SessionKey.CURSOR,
                Framing.encode(new SessionCursor(60L, null, "", false, List.of(), null, queue, null)));
    }

    private Optional<SessionKey> write(String id, String part, byte @Nullable [] value) {
        return apply(new SessionKey("c", id, part).bytes(), value);
    }

    private Optional<SessionKey> apply(byte[] key, byte @Nullable [] value) {
        return registry.apply(new ConsumerRecord<>(
                "sessions",
                0,
                0,
                now,
                TimestampType.LOG_APPEND_TIME,
                0,
                0,
                key,
                value,
                new RecordHeaders(),
                Optional.empty()));
    }
}
