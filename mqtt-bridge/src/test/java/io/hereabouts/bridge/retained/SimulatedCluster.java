package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Applied;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.OwnerEpochs;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.avro.specific.SpecificRecord;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Kafka, the resolver and the routers of {@link RetainedSimulationTest}. A router writes to each edge at its own pace,
 * and after a failover it repeats everything since its last commit.
 */
final class SimulatedCluster implements InstantSource {
    static final int PARTITIONS = 2;
    static final List<EdgeId> EDGES = List.of(EdgeId.of("east"), EdgeId.of("west"));
    static final NeighborhoodId ZONE = NeighborhoodId.of("1".repeat(32));
    static final TopicPartition RETAINED = new TopicPartition("retained", 0);

    private static final boolean IS_TRACING = Boolean.getBoolean("hereabouts.retained.trace");

    /** A publication with RETAIN. Its number is also its Content Type, and grows with the time of publishing. */
    record Version(int number, Message message, SourcePosition position) {
        RetainedKey key() {
            return new RetainedKey(message.publication().getTopic(), message.key());
        }

        boolean clears() {
            return !message.publication().getPayload().hasRemaining();
        }

        @Override
        public String toString() {
            return number + (clears() ? " clearing " : " of ") + key();
        }
    }

    /** The members of {@link #ZONE} in one partition. */
    record Slice(Set<String> members) {}

    /** One partition of {@code publications} and {@code filters}, and its router task. */
    final class Partition {
        final List<Version> publications = new ArrayList<>();

        final List<Slice> slices = new ArrayList<>(List.of(new Slice(Set.of())));

        int committed;
        private final int number;
        private final Map<EdgeId, Queue<Runnable>> unwritten = new LinkedHashMap<>();
        private int routed;
        private int applied;
        private long owner;
        private int failovers;

        Partition(int number) {
            this.number = number;
            EDGES.forEach(edge -> unwritten.put(edge, new ArrayDeque<>()));
        }

        void step() {
            switch (random.nextInt(8)) {
                case 0 -> applySlices();
                case 1 -> commit();
                case 2, 3, 4 -> route();
                default -> Optional.ofNullable(queueFor(pick(EDGES)).poll()).ifPresent(Runnable::run);
            }
        }

        void applySlices() {
            applied = slices.size() - 1;
        }

        private Queue<Runnable> queueFor(EdgeId edge) {
            return Objects.requireNonNull(unwritten.get(edge));
        }

        private void route() {
            if (routed == publications.size()) {
                return;
            }
            Version next = publications.get(routed++);
            for (EdgeId edge : EDGES) {
                List<Long> handles = interests.stream()
                        .filter(each -> each.edge().equals(edge) && matches(each, next))
                        .map(each -> each.neighborhood().handle())
                        .distinct()
                        .toList();
                if (handles.isEmpty()) {
                    continue;
                }
                ByteBuffer framed =
                        ByteBuffer.wrap(Framing.encode(next.message().publication()));
                write(
                        edge,
                        next.message().key(),
                        new Delivery(1, number, owner, 0, next.position().offset(), handles, framed));
            }
        }

        private boolean matches(Interest interest, Version version) {
            return interest.topicFilter().matches(version.key().topic())
                    && (!interest.neighborhood().hasMembers()
                            || slices.get(applied)
                                    .members()
                                    .contains(version.key().entity()));
        }

        private void write(EdgeId edge, String key, SpecificRecord value) {
            queueFor(edge).add(() -> deliver(edge, key, value));
        }

        private void flush() {
            for (Queue<Runnable> writes : unwritten.values()) {
                writes.forEach(Runnable::run);
                writes.clear();
            }
        }

        private void commit() {
            flush();
            committed = routed;
        }

        void failOver() {
            unwritten.values().forEach(Queue::clear);
            routed = committed;
            applySlices();
            owner = OwnerEpochs.of(++failovers, applied);
        }
    }

    final Random random;
    final ScriptedLog logs = new ScriptedLog();
    final List<Partition> partitions;
    final List<ConsumerRecord<byte[], byte[]>> retained = new ArrayList<>();
    long now = 1_000_000;

    private final Map<EdgeId, List<ConsumerRecord<byte[], byte[]>>> deliveries = new HashMap<>();
    private final Set<Interest> interests = new LinkedHashSet<>();

    SimulatedCluster(long seed) {
        this.random = new Random(seed);
        this.partitions =
                IntStream.range(0, PARTITIONS).mapToObj(Partition::new).toList();
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(now);
    }

    /** Prints an event if the property {@code hereabouts.retained.trace} is set. */
    void trace(String event) {
        if (IS_TRACING) {
            System.out.println(now + " " + event);
        }
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    List<ConsumerRecord<byte[], byte[]>> deliveries(EdgeId edge) {
        return deliveries.computeIfAbsent(edge, first -> new ArrayList<>());
    }

    private void deliver(EdgeId edge, String key, SpecificRecord value) {
        deliveries(edge).add(logs.append(logs.of(edge), key.getBytes(StandardCharsets.UTF_8), Framing.encode(value)));
    }

    /** Makes routers apply an interest, and tells its edge. */
    void activate(Interest interest, long requestId) {
        interests.add(interest);
        for (Partition each : partitions) {
            each.applySlices();
            each.flush();
        }
        deliver(interest.edge(), "resolved", new Applied(1, -1, 0L, requestId));
    }

    /** Writes the record of {@code retained} for a publication. */
    void store(RetainedKey key, @Nullable Publication publication, List<Header> headers) {
        boolean clears = publication == null || !publication.getPayload().hasRemaining();
        var written =
                logs.append(RETAINED, key.bytes(), publication == null ? new byte[0] : Framing.encode(publication));
        var record = clears
                ? new ConsumerRecord<byte[], byte[]>(RETAINED.topic(), 0, written.offset(), key.bytes(), null)
                : ScriptedLog.record(RETAINED, written.offset(), now, key.bytes(), written.value());
        headers.forEach(record.headers()::add);
        retained.add(record);
    }

    /** Returns the positions up to which the routers have committed. */
    Watermarks committed() {
        var committed = new Watermarks();
        partitions.forEach(each -> committed.advance(new SourcePosition(1, each.number, each.committed - 1L)));
        return committed;
    }

    /** Returns a test of whether the routers have committed everything that is published now. */
    BooleanSupplier whenRouted() {
        int[] ends =
                partitions.stream().mapToInt(each -> each.publications.size()).toArray();
        return () -> partitions.stream().allMatch(each -> each.committed >= ends[each.number]);
    }

    /** Routes and commits everything. */
    void drain() {
        for (Partition each : partitions) {
            each.applySlices();
            while (each.routed < each.publications.size()) {
                each.route();
            }
            each.commit();
        }
    }

    static int partitionOf(String key) {
        return Math.floorMod(key.hashCode(), PARTITIONS);
    }

    boolean isMember(String entity) {
        return partitions.get(partitionOf(entity)).slices.getLast().members().contains(entity);
    }
}
