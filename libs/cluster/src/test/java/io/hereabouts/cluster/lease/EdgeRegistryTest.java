package io.hereabouts.cluster.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cluster.lease.EdgeRegistry.Lease;
import io.hereabouts.cluster.lease.EdgeRegistry.Removal;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.EdgeLease;
import io.hereabouts.schemas.avro.EdgeRemoval;
import io.hereabouts.schemas.avro.Owner;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class EdgeRegistryTest {

    private static final EdgeId EDGE = EdgeId.of("x");
    private static final EdgeId OTHER = EdgeId.of("x.other");

    private final EdgeRegistry registry = new EdgeRegistry();
    private long offset;

    @Test
    void shouldKnowWhoHasTheLease() {
        heartbeat(EDGE, "one", 100);
        heartbeat(EDGE, "two", 120);
        heartbeat(OTHER, "one", 130);

        assertThat(registry.lease(EDGE)).isEqualTo(new Lease("two", "host-two", "h:1", 2, 3, 0, "", false, 1, 120));
        assertThat(read(150, Keys.lease(EDGE), null)).contains(new EdgeEvent(EDGE, EdgeEvent.Kind.LEASE_DELETED));
        assertThat(registry.lease(EDGE)).isNull();
        assertThat(registry.lease(OTHER)).isEqualTo(new Lease("one", "host-one", "h:1", 2, 3, 0, "", false, 2, 130));
        assertThat(registry.end()).isEqualTo(4);
    }

    @Test
    void shouldCompareTimesOfKafkaOnly() {
        heartbeat(EDGE, "one", 1_000);
        heartbeat(OTHER, "one", 5_050);

        assertThat(registry.expired(Duration.ofMillis(4_051))).isEmpty();
        assertThat(registry.expired(Duration.ofMillis(4_050))).containsExactly(EDGE);
        read(9_100, Keys.probe(), null);
        assertThat(registry.expired(Duration.ofMillis(4_050))).containsExactlyInAnyOrder(EDGE, OTHER);
        heartbeat(EDGE, "one", 9_500);
        assertThat(registry.expired(Duration.ofMillis(4_050))).containsExactly(OTHER);
    }

    @Test
    void shouldKnowWhichRemovalsAreUnderWay() {
        assertThat(remove(EDGE, "WITHDRAWING")).contains(new EdgeEvent(EDGE, EdgeEvent.Kind.REMOVAL));
        assertThat(registry.removal(EDGE)).isEqualTo(new Removal(RemovalPhase.WITHDRAWING, "h", 0, 7));
        remove(EDGE, "DELETING");
        assertThat(registry.removals()).containsExactly(EDGE);
        read(8, Keys.edgeRemoval(EDGE), null);

        assertThat(registry.removals()).isEmpty();
        assertThat(registry.lease(EDGE)).isNull();
    }

    @Test
    void shouldDistinguishPingsFromHeartbeatsAndSkipWhatIsNeither() {
        assertThat(read(1, Keys.leasePing(OTHER), null)).contains(new EdgeEvent(OTHER, EdgeEvent.Kind.PING));
        assertThat(read(1, Keys.probe(), null)).isEmpty();
        assertThat(read(1, Keys.lease(EDGE), new byte[] {1, 2})).isEmpty();
        assertThat(read(1, Keys.lease(EDGE), Framing.encode(new Owner("o")))).isEmpty();
        assertThat(remove(EDGE, "UNHEARD_OF")).isEmpty();
        assertThat(read(1, "no edge id!".getBytes(StandardCharsets.UTF_8), null))
                .isEmpty();
        assertThat(registry.hasLeases()).isFalse();
        assertThat(registry.removals()).isEmpty();
    }

    private Optional<EdgeEvent> remove(EdgeId edge, String phase) {
        return read(7, Keys.edgeRemoval(edge), Framing.encode(new EdgeRemoval(phase, "h")));
    }

    private void heartbeat(EdgeId edge, String run, long at) {
        assertThat(read(
                        at,
                        Keys.lease(edge),
                        Framing.encode(new EdgeLease("host-" + run, 2, 3, run, "h:1", 0L, "", false))))
                .contains(new EdgeEvent(edge, EdgeEvent.Kind.HEARTBEAT));
    }

    private Optional<EdgeEvent> read(long at, byte[] key, byte @Nullable [] value) {
        return registry.read(offset++, at, key, value);
    }
}
