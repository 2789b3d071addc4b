package io.hereabouts.bridge.relay;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.neighborhood.MembershipCache;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Members;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SliceIds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Reads the entities of neighborhoods from the Kafka topic {@code filters}, to send them to field edges. Each answer
 * reflects at least all records that the Kafka topic contained when the field edge asked. Runs on its own thread; only
 * {@link #ask} is thread-safe.
 */
final class MemberReader {
    /**
     * The limit on the size of a neighborhood's encoded entity ids, beyond which the ids are not sent. They must fit
     * into the memory of a small machine, and into one frame of the overlay.
     */
    private static final int MAX_BYTES = 4 << 20;

    private static final long FOLLOW_MILLIS = 60_000;
    private static final long IDLE_MILLIS = 100;

    /**
     * A field edge's request for the entities of one neighborhood.
     *
     * @param digest a hash of the entities and the status that the field edge has stored
     */
    record Question(NeighborhoodStatus status, String digest, Consumer<Members> answer) {
        NeighborhoodId neighborhood() {
            return NeighborhoodId.of(status.getNeighborhood());
        }
    }

    private record Packed(int count, ByteBuffer ids, String digest) {}

    private final TopicReader reader;
    private final MembershipCache cache;
    private final BlockingQueue<Question> asked = new LinkedBlockingQueue<>(100_000);
    private final List<Question> open = new ArrayList<>();
    private final Map<NeighborhoodId, Long> askedAt = new HashMap<>();
    private final Map<NeighborhoodId, Packed> packed = new HashMap<>();

    MemberReader(EdgeConfig config, Supplier<Generations> generations) {
        this.reader = TopicReader.open(config.kafka().committedConsumer(config.clientId("members")));
        this.cache = new MembershipCache(reader, config.topics(), generations, /* recentBytes= */ 0);
    }

    TopicFollower follower() {
        return new TopicFollower(reader, this::poll);
    }

    /**
     * Queues a request. It is answered only if the field edge's digest is out of date. If the queue is full, the
     * request is dropped, because the field edge asks again with its next report.
     */
    void ask(Question question) {
        var _ = asked.offer(question);
    }

    private void poll() throws InterruptedException {
        if (open.isEmpty()) {
            Optional.ofNullable(asked.poll(IDLE_MILLIS, TimeUnit.MILLISECONDS)).ifPresent(open::add);
            asked.drainTo(open);
        }
        long now = MONOTONIC.millis();
        open.forEach(question -> askedAt.put(question.neighborhood(), now));
        askedAt.values().removeIf(at -> now - at > FOLLOW_MILLIS);
        packed.keySet().retainAll(askedAt.keySet());
        cache.follow(askedAt.keySet());
        if (!open.isEmpty()) {
            reader.readToEnd(this::apply);
            open.forEach(this::answer);
            open.clear();
        }
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        cache.apply(record).ifPresent(change -> packed.remove(change.neighborhood()));
    }

    private void answer(Question question) {
        Packed members = packed.computeIfAbsent(question.neighborhood(), this::pack);
        NeighborhoodStatus status = NeighborhoodStatus.newBuilder(question.status())
                .setEntityCount(members.count)
                .build();
        // The digest omits the world version, because two gateways of one group may use different uplinks, which can
        // report different versions for the same entities.
        String digest = NeighborhoodId.ofCanonical(
                        members.digest + status.getMissing() + status.getFailure() + status.getWarning())
                .value();
        if (!digest.equals(question.digest())) {
            question.answer()
                    .accept(new Members(
                            digest,
                            ByteBuffer.wrap(Framing.encode(status)),
                            members.ids.remaining() > MAX_BYTES ? null : members.ids));
        }
    }

    private Packed pack(NeighborhoodId neighborhood) {
        Set<String> ids = new TreeSet<>(cache.of(neighborhood));
        return new Packed(
                ids.size(),
                ByteBuffer.wrap(SliceIds.encode(ids)),
                NeighborhoodId.ofCanonical(String.join("\0", ids)).value());
    }
}
